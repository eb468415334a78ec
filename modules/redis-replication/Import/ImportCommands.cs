using Marekvs.Abstractions.Hosting;

namespace Marekvs.Modules.RedisReplication.Import;

/// <summary>The command lines of <c>marekvs import</c> and <c>marekvs check</c>.</summary>
public sealed class ImportCommands(TimeProvider time) : ICommandLineTools
{
    internal static readonly ToolParameter Target = new(
        "--to", $"The target node, as host:port or a URL (or set its password in {ServerUrls.TargetPassword}).", "127.0.0.1:6379");

    internal static readonly ToolParameter Resume = new("--resume", "Resume an interrupted import of the same data.");

    internal static readonly ToolParameter State = new("--state", "File that records progress until the import is complete.", "marekvs-import.json");

    private static readonly ToolParameter Sources = new(
        "sources",
        "RDB files, - for standard input, or redis[s]://[[user]:password@]host[:port] of a running server " +
        $"(or set its password in {ServerUrls.SourcePassword}).");

    public IReadOnlyList<CommandLineTool> Tools =>
    [
        new("import", "Import keys and functions from RDB files into a running node, replacing keys of the same name.",
            Sources, [Target, Resume, State], call => new ImportTools(call, Terminal).Import()),
        new("check", "Report the contents of RDB files, and what would differ after an import.",
            Sources, [], call => new ImportTools(call, Terminal).Check()),
    ];

    /// <summary>By default that of the process, which a node never opens.</summary>
    internal Terminal Terminal
    {
        get => field ??= Terminal.OfProcess(time);
        init;
    }
}
