using System.Globalization;
using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Server;

/// <summary>Adds up the client and traffic figures of the region's nodes. A lookup's key is a node ID, and only that node answers, in lines of INFO.</summary>
internal sealed class ClusterTraffic
{
    private static readonly string[] Summed =
    [
        "connected_clients", "blocked_clients", "total_connections_received", "rejected_connections", "total_commands_processed",
        "instantaneous_ops_per_sec", "total_net_input_bytes", "total_net_output_bytes", "keyspace_hits", "keyspace_misses", "total_error_replies",
    ];

    private readonly IClusterTopology _cluster;
    private readonly INodeStatistics _statistics;
    private readonly InfoSection _stats;
    private readonly IPeerLookup _peers;
    private readonly TimeProvider _time;

    public ClusterTraffic(IClusterTopology cluster, INodeStatistics statistics, InfoSection stats, IPeerLookups lookups, TimeProvider time)
    {
        (_cluster, _statistics, _stats, _time) = (cluster, statistics, stats, time);
        _peers = lookups.Open("server-traffic", key => key.AsSpan().SequenceEqual(KeyOf(cluster.View.Self)) ? ReadOwn() : null);
    }

    /// <summary>The sums by field, and the number of nodes that have answered in time.</summary>
    public async Task<(Dictionary<string, long> Sums, int Nodes)> SumAsync(TimeSpan timeout)
    {
        Task<byte[]?>[] asked =
        [
            .. _cluster.View.RegionMembers.Where(static member => member is { IsSelf: false, State: not (MemberState.Left or MemberState.Down) })
                .Select(member => _peers.FindAsync(KeyOf(member))),
        ];
        await ((Task)Task.WhenAll(asked)).WaitAsync(timeout, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        byte[][] answers = [ReadOwn(), .. (await Task.WhenAll(asked.Where(static answer => answer.IsCompleted))).OfType<byte[]>()];
        Dictionary<string, long> sums = Summed.ToDictionary(static name => name, static _ => 0L);
        foreach (string line in answers.SelectMany(static answer => Encoding.UTF8.GetString(answer).Split("\r\n")))
        {
            if (line.Split(':') is [string name, string value] && sums.TryGetValue(name, out long sum))
            {
                sums[name] = sum + long.Parse(value, CultureInfo.InvariantCulture);
            }
        }

        return (sums, answers.Length);
    }

    private static byte[] KeyOf(ClusterMember member) => [(byte)member.Origin.Node, (byte)(member.Origin.Node >> 8)];

    /// <summary>Does not write the whole clients section, which locks shards.</summary>
    private byte[] ReadOwn()
    {
        var text = new InfoText();
        text.Add("connected_clients", _statistics.Read("clients"));
        text.Add("blocked_clients", _statistics.Read("blocked_clients"));
        _stats.Write(text);
        return Encoding.UTF8.GetBytes(text.ToString());
    }
}
