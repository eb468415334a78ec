using System.Runtime.InteropServices;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Simulation.Tests;

/// <summary>The messages of one kind from one node to another.</summary>
internal readonly record struct Flow(ushort From, ushort To, MessageKind Kind);

/// <summary>Messages and bytes sent, by link and kind.</summary>
internal sealed class TrafficCounts
{
    private readonly Dictionary<Flow, (long Messages, long Bytes)> _counts = [];

    public void Add(ushort from, Outgoing message)
    {
        ref (long Messages, long Bytes) count = ref CollectionsMarshal.GetValueRefOrAddDefault(
            _counts, new Flow(from, message.Node, (MessageKind)message.Bytes[0]), out _);
        count = (count.Messages + 1, count.Bytes + message.Bytes.Length);
    }

    public void Clear() => _counts.Clear();

    public long Messages(Func<Flow, bool>? filter = null) => _counts.Where(of => filter?.Invoke(of.Key) ?? true).Sum(of => of.Value.Messages);

    public long Bytes(Func<Flow, bool>? filter = null) => _counts.Where(of => filter?.Invoke(of.Key) ?? true).Sum(of => of.Value.Bytes);

    public override string ToString() => string.Join(", ", _counts.Keys.Select(flow => flow.Kind).Distinct().Order()
        .Select(kind => $"{kind} {Messages(flow => flow.Kind == kind)} ({Bytes(flow => flow.Kind == kind)} B)"));
}
