using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Server;

/// <summary>INFO on the standalone port: the node's text, with the identity of a single server and the cluster's keys and traffic.</summary>
internal sealed class StandaloneInfo(INodeState state, IClusterTopology cluster, ClusterKeyCounts keys, ClusterTraffic traffic, TimeProvider time)
{
    private const string Keyspace = "# Keyspace";
    private const string Stats = "# Stats";

    /// <summary>Longer than it takes to turn from a silent replica to the next.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <param name="call">The command.</param>
    /// <param name="session">Its client.</param>
    /// <param name="text">What the node answers on its other ports.</param>
    public Reply Run(in CommandCall call, IClientSession session, string text)
    {
        List<string> lines = [.. text.Split("\r\n")];
        Replace(lines, "redis_mode", "standalone");
        Replace(lines, "cluster_enabled", "0");
        Replace(lines, "tcp_port", session.LocalAddress[(session.LocalAddress.LastIndexOf(':') + 1)..]);
        if (call.IsNested || session.InTransaction || !cluster.IsDistributed || state.IsLoading)
        {
            Write(lines, call.Writer);
            return Reply.Written;
        }

        session.ReplyLater(CompleteAsync(lines, call.Writer.ProtocolVersion));
        return Reply.None;
    }

    private static void Replace(List<string> lines, string field, string value)
    {
        if (lines.FindIndex(line => line.StartsWith($"{field}:", StringComparison.Ordinal)) is >= 0 and int index)
        {
            lines[index] = $"{field}:{value}";
        }
    }

    private static void Write(List<string> lines, RespWriter writer) => writer.Verbatim(Encoding.UTF8.GetBytes(string.Join("\r\n", lines)), "txt"u8);

    private async Task<byte[]> CompleteAsync(List<string> lines, int protocolVersion)
    {
        // The command still holds its locks.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        Task<string[]>? counting = lines.Contains(Keyspace) ? CountKeysAsync() : null;
        if (lines.Contains(Stats) || lines.Contains("# Clients"))
        {
            (Dictionary<string, long> sums, int nodes) = await traffic.SumAsync(Timeout);
            foreach ((string field, long sum) in sums)
            {
                Replace(lines, field, $"{sum}");
            }

            if (lines.IndexOf(Stats) is >= 0 and int heading)
            {
                lines.Insert(heading + 1, $"reporting_nodes:{nodes}");
            }
        }

        if (counting is not null)
        {
            int first = lines.IndexOf(Keyspace) + 1;
            lines.RemoveRange(first, lines.IndexOf("", first) - first);
            lines.InsertRange(first, await counting);
        }

        var reply = new RespWriter { ProtocolVersion = protocolVersion };
        Write(lines, reply);
        return reply.Written.ToArray();
    }

    /// <summary>Never gives a partial count, and never fails: monitoring needs the other sections most during an outage.</summary>
    private async Task<string[]> CountKeysAsync()
    {
        var text = new InfoText();
        using var timeout = new CancellationTokenSource(Timeout, time);
        try
        {
            foreach (DatabaseCount count in await keys.CountAsync(timeout.Token))
            {
                count.Write(text);
            }
        }
        catch (Exception e) when (e is QueryException or OperationCanceledException)
        {
            text.Add("keyspace_error", e is QueryException ? e.Message : "CLUSTERDOWN no node answered in time for a part of the keys");
        }

        return text.ToString().Split("\r\n", StringSplitOptions.RemoveEmptyEntries);
    }
}
