using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Benchmarks.Pauses;

/// <summary>How long other clients wait while a command deletes a million keys or elements, during the background work after it,
/// and while its memory is returned.</summary>
internal sealed class PauseRun(NodeProcess node, NodeProcess observed, int count, TimeSpan window)
{
    private const int PerCommand = 500;
    private const int PerPipeline = 5000;
    private const double QuietShare = 0.15;

    private static readonly TimeProvider Time = TimeProvider.System;

    /// <summary>When the node returns memory, counted from the command.</summary>
    private static readonly (TimeSpan From, TimeSpan To) Release = (TimeSpan.FromSeconds(29), TimeSpan.FromSeconds(45));

    public static async Task RunAsync(Options options)
    {
        (int count, TimeSpan window) = (options.Number("count", 1_000_000), TimeSpan.FromSeconds(options.Number("seconds", 2)));
        IReadOnlyList<string> steps = options.Words("only", "flush,trim,disk,peer");
        options.RejectUnknown();
        Console.WriteLine("| Command | Its reply | Idle, before it | Until 0.1 s after it | During the background work | p99 of that | " +
            "While memory is returned | RSS before and after, MB |");
        Console.WriteLine("|---|--:|--:|--:|--:|--:|--:|--:|");
        if (steps.Contains("flush") || steps.Contains("trim"))
        {
            using var directory = new TemporaryDirectory();
            using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings { DataDirectory = directory.Path, ShowsLog = false });
            var run = new PauseRun(node, node, count, window);
            await (steps.Contains("flush") ? run.FlushAsync("") : Task.CompletedTask);
            await (steps.Contains("trim") ? run.TrimAsync("", kept: 10) : Task.CompletedTask);
        }

        if (steps.Contains("disk"))
        {
            using var directory = new TemporaryDirectory();
            using NodeProcess node = await NodeProcess.StartAsync(
                new NodeSettings { DataDirectory = directory.Path, ShowsLog = false, Arguments = ["--memory.limit", "256mb"] });
            await new PauseRun(node, node, 2 * count, window).TrimAsync(", on disk", kept: count);
        }

        if (steps.Contains("peer"))
        {
            using ProcessCluster cluster = await ProcessCluster.StartAsync(2, showsLogs: false, isPatient: true);
            var run = new PauseRun(cluster.Nodes[0], cluster.Nodes[1], count, window);
            await run.FlushAsync(", at a peer");
            run.Fill(["ZADD", "key"], PerCommand, static i => [$"{i}", $"member{i}"]);
            await run.MeasureAsync("DEL, at a peer", "DEL", "key");
            run.Fill(["ZINCRBY", "key"], 1, static i => [$"{i + 1}", $"member{i}"]);
            await run.MeasureAsync("ZREMRANGEBYSCORE of counters, at a peer", "ZREMRANGEBYSCORE", "key", $"{count * 3 / 4}", "+inf");
        }
    }

    private async Task FlushAsync(string where)
    {
        foreach (string command in new[] { "FLUSHDB", "FLUSHALL" })
        {
            Fill(["MSET"], PerCommand, static i => [$"{{{i / PerCommand}}}{i}", "value"]);
            await MeasureAsync(command + where, command);
        }
    }

    private async Task TrimAsync(string where, int kept)
    {
        Fill(["RPUSH", "key"], PerCommand, static i => [$"element{i}"]);
        await MeasureAsync("LTRIM" + where, "LTRIM", "key", $"-{kept}", "-1");
        Fill(["XADD", "key"], 1, static i => [$"{i + 1}-0", "field", "value"]);
        await MeasureAsync("XTRIM" + where, "XTRIM", "key", "MAXLEN", $"{kept}");
        Fill(["XADD", "key"], 1, static i => [$"{i + 1}-0", "field", "value"]);
        LeavePending(count / 10);
        await MeasureAsync("XTRIM ACKED" + where, "XTRIM", "key", "MAXLEN", $"{kept}", "ACKED");
        Fill(["ZADD", "key"], PerCommand, static i => [$"{i}", $"member{i}"]);
        await MeasureAsync("ZREMRANGEBYSCORE" + where, "ZREMRANGEBYSCORE", "key", $"{kept}", "+inf");
    }

    /// <summary>Adds a group that has read the stream, but has not acknowledged its first entries.</summary>
    private void LeavePending(int entries)
    {
        using RespClient client = node.Connect();
        client.Call("XGROUP", "CREATE", "key", "group", "0");
        for (int read = 0; read < entries; read += PerCommand)
        {
            Assert.IsFalse(client.Call("XREADGROUP", "GROUP", "group", "consumer", "COUNT", $"{PerCommand}", "STREAMS", "key", ">").IsError);
        }

        client.Call("XGROUP", "SETID", "key", "group", "$");
    }

    private void Fill(string[] command, int perCommand, Func<int, string[]> arguments)
    {
        using RespClient client = node.Connect();
        client.Call("DEL", "key");
        var commands = new CommandBuffer();
        int unanswered = 0;
        foreach (int[][] pipeline in Enumerable.Range(0, count).Chunk(perCommand).Chunk(PerPipeline / perCommand))
        {
            // The node runs the previous pipeline while this one is encoded.
            commands.Clear();
            Array.ForEach(pipeline, items => commands.Add([.. command, .. items.SelectMany(arguments)]));
            ReadReplies();
            client.Send(commands.Written);
            unanswered = pipeline.Length;
        }

        ReadReplies();
        client.Call("WAIT", node == observed ? "0" : "1", "0");

        void ReadReplies()
        {
            for (; unanswered > 0; unanswered--)
            {
                Assert.IsFalse(client.Read().IsError);
            }
        }
    }

    private async Task MeasureAsync(string title, params string[] command)
    {
        using RespClient client = node.Connect();
        using RespClient other = observed.Connect();
        await Eventually.HoldsAsync("the data has arrived", () => other.Call("DBSIZE").Integer == client.Call("DBSIZE").Integer);
        client.Call("SAVE");
        other.Call("SAVE");
        using var probe = new WaitProbe(other);
        await probe.TakeAsync(UntilQuietAsync());
        List<double> idle = await probe.TakeAsync(Task.Delay(window, Time));

        long before = observed.WorkingSet;
        long sent = Time.GetTimestamp();
        RespReply reply = client.Call(command);
        double answered = Time.GetElapsedTime(sent).TotalMilliseconds;
        Assert.IsFalse(reply.IsError, reply.ToString());

        // The request that was waiting completes, and a peer gets the command.
        List<double> during = await probe.TakeAsync(Task.Delay(TimeSpan.FromMilliseconds(100), Time));
        List<double> after = await probe.TakeAsync(UntilQuietAsync());
        double p99 = after.Order().ElementAt(after.Count * 99 / 100);
        await probe.TakeAsync(Until(Release.From));
        List<double> releasing = await probe.TakeAsync(Until(Release.To));
        Console.WriteLine($"| {title} | {answered:F1} | {idle.Max():F1} | {during.Max():F1} | {after.Max():F1} | {p99:F1} | " +
            $"{releasing.Max():F1} | {before >> 20}, {observed.WorkingSet >> 20} |");

        Task Until(TimeSpan at) => Task.Delay(TimeSpan.FromTicks(Math.Max(0, (at - Time.GetElapsedTime(sent)).Ticks)), Time);
    }

    /// <summary>Completes after a second in which the node used little more CPU time than the probe costs.</summary>
    private async Task UntilQuietAsync()
    {
        TimeSpan before;
        do
        {
            before = observed.ProcessorTime;
            await Task.Delay(TimeSpan.FromSeconds(1), Time);
        }
        while ((observed.ProcessorTime - before).TotalSeconds >= QuietShare);
    }
}
