using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Services;

namespace Marekvs.Abstractions.Hosting;

/// <summary>Subcommands of a built-in feature. Unlike an <see cref="ICommandLineVerb"/> they need no valid configuration, and
/// <c>--help</c>, the man page and shell completion describe them. The constructor can ask only for <see cref="TimeProvider"/>.</summary>
public interface ICommandLineTools
{
    /// <summary>The subcommands.</summary>
    IReadOnlyList<CommandLineTool> Tools { get; }
}

/// <summary>A subcommand with one or more operands.</summary>
/// <param name="Name">The first argument of the program.</param>
/// <param name="Description">One sentence.</param>
/// <param name="Operands">The name and the description of the operands.</param>
/// <param name="Options">Its options.</param>
/// <param name="Run">Runs it, and returns the exit code.</param>
public sealed record CommandLineTool(string Name, string Description, ToolParameter Operands, IReadOnlyList<ToolParameter> Options, Func<IToolCall, int> Run);

/// <summary>An option or the operands of a <see cref="CommandLineTool"/>.</summary>
/// <param name="Name">With the dashes, for an option.</param>
/// <param name="Description">One sentence.</param>
/// <param name="Default">An option's default value; null for an option without a value.</param>
public sealed record ToolParameter(string Name, string Description, string? Default = null);

/// <summary>One run of a <see cref="CommandLineTool"/>.</summary>
public interface IToolCall
{
    /// <summary>The operands.</summary>
    IReadOnlyList<string> Operands { get; }

    /// <summary>The environment variables.</summary>
    IReadOnlyDictionary<string, string> Environment { get; }

    /// <summary>The value of an option that has one.</summary>
    string ValueOf(ToolParameter parameter);

    /// <summary>Whether an option without a value was given.</summary>
    bool IsSet(ToolParameter parameter);

    /// <summary>Loads the certificates that a node would use, with <c>tls.replication</c> on.</summary>
    /// <exception cref="InvalidDataException">The settings or the files are invalid.</exception>
    INodeTls LoadTls();

    /// <summary>Opens a store with the provider and the modules that a node would use.</summary>
    /// <param name="directory">An empty directory, which the caller deletes afterwards.</param>
    /// <param name="partitions">The partitions of the snapshot.</param>
    /// <exception cref="InvalidDataException">The settings are invalid.</exception>
    IScratchStore OpenScratchStore(string directory, PartitionSet partitions);

    /// <summary>Runs another tool in this process, and returns its exit code.</summary>
    /// <param name="arguments">Its name and its arguments.</param>
    int RunTool(params string[] arguments);
}
