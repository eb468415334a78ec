using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;

namespace Marekvs.Storage.Engine;

/// <summary>What one call has requested from other nodes over all its runs: keys, listings, a snapshot and a lock.</summary>
/// <param name="leases">Sends the requests.</param>
/// <param name="resume">Lets the call run again.</param>
/// <param name="time">The clock.</param>
internal sealed class PeerWaits(IKeyLeases leases, Action resume, TimeProvider time)
{
    /// <summary>A script may discover other keys in each run. After this many locks it locks everything.</summary>
    private const int NarrowLocksMax = 3;

    private long? _since;
    private volatile Fence? _fence;
    private ushort[] _lockedPartitions = [];
    private HashSet<byte[]>? _lockedKeys;
    private int _locks;
    private bool _hasFetched;
    private int _snapshots;

    public Fence? Fence => _fence;

    /// <summary>The session's token with the writes that precede the lock; null until a lock is acquired.</summary>
    public CausalToken? Token { get; set; }

    /// <summary>Null while it has asked for none.</summary>
    public CallSurveys? Surveys { get; private set; }

    public IReadSnapshot? Snapshot { get; set; }

    /// <summary>The keys of the last run that failed validation. The next snapshot includes them.</summary>
    public IReadOnlyList<KeyName> ReadKeys { get; set; } = [];

    public bool HasExhaustedSnapshots => _snapshots >= Limits.SnapshotAttemptsMax && Snapshot is null;

    /// <summary>Whether it has fetched a key again only to get its write permit.</summary>
    public bool HasAskedForPermit { get; set; }

    public bool CoversEverything => _lockedKeys is null && _lockedPartitions.Length == Limits.Partitions;

    /// <summary>Whether the call's lock includes a key.</summary>
    public bool Covers(scoped in KeyIdentity key) =>
        _lockedKeys?.Contains(key.Name.ToArray()) ?? _lockedPartitions.AsSpan().BinarySearch(key.Partition) >= 0;

    /// <summary>Whether the call may wait for keys once more. Each wait is bounded, but one key may be lost again while the next is
    /// fetched. The first fetch does not count, because its duration depends on the size of the keys.</summary>
    public bool TryFetch()
    {
        bool mayFetch = !_hasFetched || time.GetElapsedTime(_since ??= time.GetTimestamp()).TotalSeconds < Limits.FetchSecondsMax;
        _hasFetched = true;
        return mayFetch;
    }

    /// <summary>Resumes the parked call when a listing is complete. Its time does not count against fetching.</summary>
    public void Survey(KeyQuery query)
    {
        CallSurveys surveys = Surveys ??= new CallSurveys();
        long began = time.GetTimestamp();
        leases.Survey(query, listing =>
        {
            surveys.Add(query, listing);
            _since += time.GetTimestamp() - began;
            resume();
        });
    }

    /// <summary>Resumes the parked call when a snapshot has received its missing writes.</summary>
    public void Repair(IReadSnapshot snapshot)
    {
        (Snapshot, _snapshots) = (snapshot, _snapshots + 1);
        snapshot.Repair(resume);
    }

    /// <summary>Requests a lock in place of the last one, and resumes the parked call when it is decided. Holding one while waiting
    /// for another could deadlock.</summary>
    /// <param name="kind">The least that the call needs.</param>
    /// <param name="partitions">The partitions of its keys.</param>
    /// <param name="keys">Its keys, or null. A call that has outgrown a lock gets whole partitions instead.</param>
    public void Lock(FenceKind kind, IEnumerable<ushort> partitions, KeyName[]? keys)
    {
        if (_fence?.Satisfies(kind) == true)
        {
            (kind, keys) = (_fence.Kind, null);
        }

        Unlock();
        (_lockedPartitions, keys) = _locks++ < NarrowLocksMax
            ? (_lockedPartitions.Union(partitions).Order().ToArray(), keys)
            : ([.. PartitionSet.All.Members], null);
        _lockedKeys = keys?.Select(static key => key.Name).ToHashSet(SuffixComparer.Instance);
        var fence = new Fence(kind, _lockedPartitions, Resume) { Keys = keys };
        (_fence, Token, Snapshot) = (fence, null, null);
        leases.RaiseFence(fence);
    }

    public void Unlock()
    {
        if (_fence is { } fence)
        {
            _fence = null;
            leases.LiftFence(fence);
        }
    }

    private void Resume(Fence decided)
    {
        if (decided == _fence)
        {
            resume();
        }
    }
}
