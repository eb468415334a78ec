namespace Marekvs.Operator.Model;

/// <summary>What the operator needs of a node's <c>GET /status</c>.</summary>
/// <remarks>Nodes of cluster protocol 13 report no <c>protocol</c>, <c>node.open</c> or
/// <c>cluster.absent</c>.</remarks>
internal sealed record NodeReport(
    NodeFacts Node, ClusterFacts Cluster, DrainFacts Drain, JournalFacts Journal, MemoryFacts Memory, StoreFacts Store,
    ClientFacts Clients, int Protocol = 13);

internal sealed record NodeFacts(int Id, string State, long UptimeSeconds, string? Refusal = null, string? WriteRefusal = null, bool Open = false);

internal sealed record ClusterFacts(
    int UnderreplicatedPartitions, int EffectiveReplicasMin, IReadOnlyList<MemberFacts> Members,
    IReadOnlyList<int>? Absent = null);

internal sealed record MemberFacts(int Node, string State, int Connected = 0, long LagBytes = 0, string Region = "");

internal sealed record DrainFacts(string Checkpoint, bool Confirmed);

internal sealed record JournalFacts(int Writable);

internal sealed record MemoryFacts(long ResidentBytes, long MaxBytes);

internal sealed record StoreFacts(long Bytes);

internal sealed record ClientFacts(long Commands);
