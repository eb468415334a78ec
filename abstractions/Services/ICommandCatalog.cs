using Marekvs.Abstractions.Commands;

namespace Marekvs.Abstractions.Services;

/// <summary>Looks up commands by their original names. It is empty until all modules have registered.</summary>
public interface ICommandCatalog
{
    /// <summary>The commands, sorted by name, without their subcommands.</summary>
    IReadOnlyList<IRegisteredCommand> Commands { get; }

    /// <summary>Describes a command such as <c>get</c> or <c>config|get</c>, in any case.</summary>
    IRegisteredCommand? Describe(string name);

    /// <summary>Finds a command such as <c>get</c> or <c>config|get</c>, in any case.</summary>
    CommandSpec? Find(string name);

    /// <summary>Finds the command or subcommand that arguments call.</summary>
    CommandSpec? Find(CommandArgs args);
}

/// <summary>A command or subcommand of the node.</summary>
public interface IRegisteredCommand
{
    /// <summary>Its descriptor.</summary>
    CommandSpec Spec { get; }

    /// <summary>The name of the module that registered it.</summary>
    string Module { get; }

    /// <summary>In lower case, such as <c>get</c> or <c>client|list</c>.</summary>
    string DisplayName { get; }

    /// <summary>Its ACL categories, without the leading @.</summary>
    IReadOnlyList<string> Categories { get; }

    /// <summary>Its subcommands, in the order of registration.</summary>
    IReadOnlyList<IRegisteredCommand> Subcommands { get; }
}
