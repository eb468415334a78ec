using System.IO.Hashing;
using System.Runtime.InteropServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Gossip.AntiEntropy;

/// <summary>
/// Chooses which partitions are compared with a peer's, and which of them closer. While many are written all the time,
/// nearly all differ, for what is on its way and comes with the streams: then only those are compared that stood still since
/// the last round. Should there be more to the others, they are looked at when their turn comes, a few in each round; or at
/// once while this node lacks what no stream brings.
/// </summary>
internal sealed class RepairCandidates(IPartitionStore partitions, ReplicationOptions options)
{
    /// <summary>So many rounds a hand-over has to end by vectors alone, as nearly all do.</summary>
    private const int HandOverRounds = 5;

    /// <summary>A turn lasts so many rounds, to tell writes in flight from differences that stay.</summary>
    private const int TurnRounds = 2;

    private readonly Dictionary<ushort, (long Since, long LookAt)> _givenUp = [];
    private readonly long _stillMilliseconds = options.CompareMilliseconds / 4;
    private readonly Dictionary<ushort, (long Version, long Since)> _found = [];
    private readonly Dictionary<ushort, (long Version, ulong OfPeer, byte[]? Differing)> _inspected = [];
    private readonly long[] _seen = new long[Limits.Partitions];
    private PartitionSet _changed = PartitionSet.None;
    private int _turn;
    private bool _isBehind;
    private bool _isFlooded;
    private bool _isBusy;

    /// <summary>Partitions that were found to differ.</summary>
    public int Count => _found.Count;

    /// <summary>A partition differs.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="version">The version of its digest then.</param>
    /// <param name="now">Milliseconds.</param>
    public void Add(ushort partition, long version, long now)
    {
        if (!_found.TryGetValue(partition, out (long Version, long Since) before) || before.Version != version)
        {
            _found[partition] = (version, now);
        }
    }

    /// <summary>A partition equals the peer's.</summary>
    public void Remove(ushort partition)
    {
        _found.Remove(partition);
        _inspected.Remove(partition);
    }

    /// <summary>Notes the peer's bucket sums of a partition that differs, and the buckets in which it does, as bits.</summary>
    /// <returns>Whether either side has changed since the last time, so that the difference may still end by itself: the peer may lag, or be
    /// sweeping a trim. In the partition's turn that is so only if each differing bucket was equal the last time.</returns>
    public bool IsChanging(ushort partition, ReadOnlySpan<ulong> sumsOfPeer, byte[] differing)
    {
        (long version, ulong ofPeer, byte[]? before) = _inspected.GetValueOrDefault(partition);
        (long Version, ulong OfPeer) current = (partitions.VersionOf(partition), XxHash3.HashToUInt64(MemoryMarshal.AsBytes(sumsOfPeer)));
        _inspected[partition] = (current.Version, current.OfPeer, differing);
        return current != (version, ofPeer) && (!HasTurn(partition) || (differing.ContainsAnyExcept((byte)0) && !Overlap(differing, before ?? [])));
    }

    /// <summary>The next partitions have their turn.</summary>
    /// <param name="isBehind">Whether the peer has applied what no stream will bring here.</param>
    /// <param name="isFlooded">Whether so much is on its way in streams that any partition may differ for it.</param>
    /// <param name="here">The partitions of this node.</param>
    public void BeginRound(bool isBehind, bool isFlooded, PartitionSet here)
    {
        _isFlooded = isFlooded;
        _isBehind = isBehind;
        _turn = (_turn + options.RestlessPartitions) % Limits.Partitions;
        _changed = here.Filter(partition => _seen[partition] != (_seen[partition] = partitions.VersionOf(partition)));
        _isBusy = _changed.Count > options.CloserPartitions;
    }

    /// <summary>The partitions that this round may ask about, of those that are compared only for a change or a suspicion.</summary>
    /// <param name="settled">Those partitions.</param>
    /// <param name="agreed">By partition, the version that last equalled the peer's.</param>
    public PartitionSet Select(PartitionSet settled, long[] agreed)
    {
        List<ushort> suspects = [.. _found.Keys];
        for (int i = 0; _isBusy && i < Math.Min(TurnRounds * options.RestlessPartitions, Limits.Partitions); i++)
        {
            suspects.Add((ushort)((_turn + i) % Limits.Partitions));
        }

        return PartitionSet.Of(suspects).Intersect(settled).Union(settled.Filter(partition => _seen[partition] != agreed[partition]));
    }

    /// <summary>Whether it makes sense in this round to compare a partition that has changed.</summary>
    public bool IsWorthAsking(ushort partition) =>
        _isBehind || (!_isFlooded && (!_isBusy || !_changed.Contains(partition) || HasTurn(partition)));

    /// <summary>Whether a partition is to be looked at closer in this round, if it differs.</summary>
    public bool IsWorthALook(ushort partition, long now)
    {
        bool isFound = _found.TryGetValue(partition, out (long Version, long Since) found);
        if (_isBehind || _isFlooded)
        {
            return isFound && _isBehind;
        }

        if (partitions.IsSweeping(partition))
        {
            return false;
        }

        return HasTurn(partition) ? isFound || _isBusy
            : isFound && found.Version == partitions.VersionOf(partition) && (!_isBusy || now - found.Since >= _stillMilliseconds);
    }

    /// <summary>Whether it is time to look closer at a partition that the peer gives up, however much it is written here: the peer
    /// keeps it until then. The pauses double, for it may be waiting for another owner.</summary>
    public bool TakeHandOverTurn(ushort partition, long now)
    {
        if (!_givenUp.TryGetValue(partition, out (long Since, long LookAt) given))
        {
            _givenUp[partition] = given = (now, now + (HandOverRounds * options.CompareMilliseconds));
        }

        if (now < given.LookAt)
        {
            return false;
        }

        _givenUp[partition] = given with { LookAt = now + (now - given.Since) };
        return true;
    }

    /// <summary>The peer does not give a partition up, or no longer.</summary>
    public void EndHandOver(ushort partition) => _givenUp.Remove(partition);

    private static bool Overlap(ReadOnlySpan<byte> bits, ReadOnlySpan<byte> others)
    {
        int common = 0;
        for (int i = 0; i < others.Length; i++)
        {
            common |= bits[i] & others[i];
        }

        return common != 0;
    }

    private bool HasTurn(ushort partition) =>
        (partition - _turn + Limits.Partitions) % Limits.Partitions < TurnRounds * options.RestlessPartitions;
}
