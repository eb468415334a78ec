using Marekvs.Abstractions.Commands;

namespace Marekvs.Abstractions.Services;

/// <summary>Looks up commands by their original names. It is empty until all modules have registered.</summary>
public interface ICommandCatalog
{
    /// <summary>Finds a command such as <c>get</c> or <c>config|get</c>, in any case.</summary>
    CommandSpec? Find(string name);

    /// <summary>Finds the command or subcommand that arguments call.</summary>
    CommandSpec? Find(CommandArgs args);
}
