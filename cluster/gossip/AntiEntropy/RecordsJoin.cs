using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Gossip.AntiEntropy;

/// <summary>Joins the chunks of one <see cref="RecordsMessage"/>, one at a time, on any thread.</summary>
internal sealed class RecordsJoin(IPartitionStore store, ushort partition, ReadOnlyMemory<byte> chunks, VersionVector theirs, Func<bool> isWanted)
{
    private ReadOnlyMemory<byte> _rest = chunks;

    public int Joined { get; private set; }

    public bool HasFailed { get; private set; }

    /// <summary>Whether the journal has refused a chunk of the partition. The others are still tried, since a full disk takes removals.</summary>
    public bool IsIncomplete { get; set; }

    /// <summary>See <see cref="IPartitionStore.JoinAdditions"/>.</summary>
    public bool AddsOnly { get; init; }

    private bool IsDone => _rest.IsEmpty || HasFailed;

    /// <summary>See <see cref="Applying.ApplyJob.Inline"/>.</summary>
    public bool Inline()
    {
        while (!IsDone)
        {
            if (!TryJoinNext(mayWait: false))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>See <see cref="Applying.ApplyJob.Step"/>.</summary>
    public bool Step() => IsDone || (TryJoinNext(mayWait: true) && IsDone);

    private bool TryJoinNext(bool mayWait)
    {
        var reader = new RecordReader(_rest.Span);
        int length = reader.ReadBytes(reader.ReadLength()).Length;
        ReadOnlyMemory<byte> chunk = _rest.Slice(reader.Position - length, length);
        ApplyOutcome? result = AddsOnly
            ? store.JoinAdditions(partition, chunk.Span, theirs, isWanted, mayWait)
            : store.JoinTogether(partition, [chunk], theirs, isWanted, mayWait);
        if (result is not { } outcome)
        {
            return false;
        }

        _rest = _rest[reader.Position..];
        IsIncomplete |= outcome == ApplyOutcome.NoRoom;
        HasFailed = outcome != ApplyOutcome.Applied && !IsIncomplete;
        Joined += outcome == ApplyOutcome.Applied ? 1 : 0;
        return true;
    }
}
