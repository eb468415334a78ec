using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.RedisReplication;

/// <summary>What every node knows while a master is followed.</summary>
/// <param name="Master">As REPLICAOF named it.</param>
/// <param name="Node">The node that has the link.</param>
/// <param name="IsLoading">Whether the data is but a part of the master's.</param>
/// <param name="WasLinked">Whether that node has last said that its link is up.</param>
/// <param name="ReadLink">How the link is; null at other nodes.</param>
internal sealed record ReplicaStatus(ServerAddress Master, int Node, bool IsLoading, bool WasLinked, Func<LinkStatus>? ReadLink);

/// <summary>How the link to a master is, or those to all masters of a cluster together.</summary>
/// <param name="Phase">What it does.</param>
/// <param name="Seconds">For how long it has been up, or has not.</param>
/// <param name="Transfer">How far the file is, while one is received or loaded.</param>
/// <param name="Masters">Those that were last connected.</param>
/// <param name="LeftOut">Keys and commands of the masters that could not be taken since the last full synchronisation.</param>
/// <param name="ModuleAux">Auxiliary records of modules that the last full synchronisation skipped.</param>
/// <param name="Trouble">Why it does not go on, or null.</param>
internal sealed record LinkStatus(
    LinkPhase Phase, long Seconds, TransferProgress? Transfer, IReadOnlyList<MasterStatus> Masters, long LeftOut, long ModuleAux,
    string? Trouble)
{
    public long Offset => Masters.Sum(master => master.Offset);
}

/// <summary>One master, the id of its stream, how much of that is applied, and for how long it has been silent.</summary>
internal sealed record MasterStatus(ServerAddress Address, string History, long Offset, long SilentSeconds);

internal enum LinkPhase
{
    Connecting,
    Receiving,
    Loading,
    Following,
}

/// <summary>How far a file is.</summary>
/// <param name="DoneBytes">What is done.</param>
/// <param name="TotalBytes">All; null where that is not told ahead.</param>
/// <param name="Keys">Keys taken in.</param>
/// <param name="Elapsed">Since it began.</param>
internal sealed record TransferProgress(long DoneBytes, long? TotalBytes, long Keys, TimeSpan Elapsed)
{
    private const double Megabyte = 1 << 20;

    public long BytesPerSecond => (long)(DoneBytes / Math.Max(Elapsed.TotalSeconds, 0.001));

    public double? Percent => TotalBytes > 0 ? 100.0 * DoneBytes / TotalBytes : null;

    public long? SecondsLeft => BytesPerSecond > 0 ? (TotalBytes - DoneBytes) / BytesPerSecond : null;

    public override string ToString() =>
        (TotalBytes is null ? $"{DoneBytes / Megabyte:N1} MB" : $"{Percent:0}% of {TotalBytes / Megabyte:N1} MB") +
        (Keys > 0 ? $", {Keys:N0} keys" : "") + $", {BytesPerSecond / Megabyte:N1} MB/s" +
        (SecondsLeft is { } left ? $", {left} s left" : "");
}
