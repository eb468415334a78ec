using k8s.Models;

namespace Marekvs.Operator.Model;

/// <summary>What the operator tells of a cluster.</summary>
internal sealed record ClusterStatus(
    long? ObservedGeneration, string Phase, string Message, int Size, int ReadyNodes, List<V1Condition> Conditions,
    AutoscalingStatus? Autoscaling, BackupsStatus? Backups, Transfer? Restore);

/// <summary>All that autoscaling remembers.</summary>
/// <param name="Size">The size it has chosen.</param>
/// <param name="Sample">The beginning of the period that is being measured, if one is.</param>
internal sealed record AutoscalingStatus(int Size, LoadSample? Sample = null);

/// <summary>How many commands all nodes had run at a moment.</summary>
internal sealed record LoadSample(DateTime At, long Commands);

/// <summary>The backup that is under way, the last that succeeded, and one that has failed since.</summary>
internal sealed record BackupsStatus(Transfer? Running = null, Transfer? Last = null, BackupFailure? Failure = null);

/// <summary>A backup or a restore. One over the network counts as one node; a restore of node backups goes from one node to the next.</summary>
/// <param name="Name">Of the backup.</param>
/// <param name="StartedAt">When it began.</param>
/// <param name="Nodes">It takes in the nodes from 1 to this.</param>
/// <param name="Done">How many of them are done.</param>
/// <param name="Request">The request that a backup answers.</param>
/// <param name="Warning">A problem that did not fail the backup.</param>
internal sealed record Transfer(string Name, DateTime StartedAt, int Nodes, int Done = 0, string? Request = null, string? Warning = null);

/// <summary>Why a backup failed, and with which generation of the spec.</summary>
internal sealed record BackupFailure(DateTime At, string Reason, long? Generation);
