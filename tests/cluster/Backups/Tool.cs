using System.Globalization;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Backups;

/// <summary>Runs <c>marekvs</c> as a user would.</summary>
internal static class Tool
{
    public static Task<NodeExit> RunAsync(params string[] arguments) => RunAsync(S3Server.Credentials, arguments);

    public static Task<NodeExit> RunAsync(Dictionary<string, string> environment, params string[] arguments) => NodeProcess.RunToExitAsync(
        new NodeSettings { DataDirectory = null, Arguments = arguments, Environment = environment, ReadyWithin = 2 * Eventually.Patience });

    public static async Task<string> SucceedAsync(params string[] arguments)
    {
        NodeExit exit = await RunAsync(arguments);
        Assert.AreEqual(0, exit.ExitCode, exit.Output);
        return exit.Output;
    }

    public static async Task FailAsync(string message, params string[] arguments)
    {
        NodeExit exit = await RunAsync(arguments);
        Assert.AreEqual(1, exit.ExitCode, exit.Output);
        Assert.Contains(message, exit.Output);
    }

    /// <summary>The present millisecond, once it has passed.</summary>
    public static async Task<string> MarkTimeAsync()
    {
        DateTimeOffset now = TimeProvider.System.GetUtcNow();
        await Eventually.HoldsAsync("the millisecond has passed", () => TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() > now.ToUnixTimeMilliseconds());
        return now.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
    }

    /// <summary>Waits until the nodes have archived what they have written so far.</summary>
    public static async Task WaitForArchiveAsync(IEnumerable<NodeProcess> nodes)
    {
        long began = TimeProvider.System.GetTimestamp();
        foreach (NodeProcess node in nodes)
        {
            using RespClient client = node.Connect();
            await Eventually.HoldsAsync("the archive has caught up", () => TimeProvider.System.GetElapsedTime(began).TotalSeconds > 1 &&
                client.Call("INFO", "backup").Text.Contains("archive_status:ok\r\narchive_lag_seconds:0\r\n", StringComparison.Ordinal));
        }
    }
}
