using System.Globalization;
using Marekvs.Abstractions.Hosting;

namespace Marekvs.Modules.RedisCluster.Tool;

/// <summary>The command line of <c>marekvs cluster</c>, which starts no node.</summary>
public sealed class ClusterTool(TimeProvider time) : ICommandLineTools
{
    private static readonly ToolParameter Operands = new("task", "status, remove NODE_ID, remove region NAME, or repair.");

    private static readonly ToolParameter Target = new(
        "--to", $"Any node of the cluster, as host:port or a URL (or set its password in {ServerLogin.PasswordVariable}).", "127.0.0.1:6379");

    private static readonly ToolParameter Json = new("--json", "Print the result as JSON.");

    private static readonly ToolParameter Force = new(
        "--force", "With remove: also if the node's whole region is unreachable, or it may have the last replica of a partition.");

    private static readonly ToolParameter DryRun = new("--dry-run", "With remove: only print what would be lost.");

    private static readonly ToolParameter BackupHours = new(
        "--max-backup-hours", "With status: warn if the last backup is older than this; 0 never warns.", "26");

    public IReadOnlyList<CommandLineTool> Tools =>
    [
        new("cluster", "Show the health of a running cluster, remove a dead node or region, or compare and repair all replicas.",
            Operands, [Target, Json, Force, DryRun, BackupHours], call => RunAsync(call).GetAwaiter().GetResult()),
    ];

    private static ushort NumberIn(string text, string meaning) =>
        ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out ushort number)
            ? number
            : throw new InvalidDataException($"\"{text}\" is not {meaning}");

    private async Task<int> RunAsync(IToolCall call)
    {
        try
        {
            var client = new NodeClient(ServerLogin.Parse(call.ValueOf(Target), call), time);
            var removal = new NodeRemoval(client, time, Console.Error) { IsForced = call.IsSet(Force), IsDryRun = call.IsSet(DryRun) };
            ToolResult result = await (call.Operands switch
            {
                ["status"] => StatusReport.CreateAsync(client, TimeSpan.FromHours(NumberIn(call.ValueOf(BackupHours), "a number of hours"))),
                ["remove", string node] => removal.RemoveNodeAsync(NumberIn(node, "a node ID")),
                ["remove", "region", string region] => removal.RemoveRegionAsync(region),
                ["repair"] when call.IsSet(DryRun) => throw new InvalidDataException("repair has no --dry-run"),
                ["repair"] => new ClusterRepair(client, time, Console.Error).RunAsync(),
                _ => throw new InvalidDataException($"expected {Operands.Description}"),
            });
            Console.WriteLine(result.Format(call.IsSet(Json)));
            return (int)result.Code;
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            await Console.Error.WriteLineAsync($"marekvs cluster: {e.Message}");
            return (int)ExitCode.Failed;
        }
    }
}
