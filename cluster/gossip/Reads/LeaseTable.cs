using System.Collections.Concurrent;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>
/// The leases this node has, where the threads that run calls look them up and leave what they need. Everything else is
/// done by <see cref="LeaseHolder"/> on one thread.
/// </summary>
internal sealed class LeaseTable(ReadOptions options, long seed, LockTable locks, Action wake) : IKeyLeases
{
    private readonly LeaseIndex _keys = new(seed);
    private readonly ConcurrentQueue<BringRequest> _requests = new();
    private readonly ConcurrentQueue<(KeyQuery, Action<KeyListing?>)> _surveys = new();
    private readonly Grant?[] _wholes = new Grant?[Limits.Partitions];
    private readonly int[] _counts = new int[Limits.Partitions];
    private readonly ulong[] _seen = new ulong[Limits.Partitions];
    private long _now;

    /// <summary>Milliseconds, as of the last turn.</summary>
    public long Now
    {
        get => Volatile.Read(ref _now);
        set => Volatile.Write(ref _now, value);
    }

    /// <summary>Keys there are, or may be, copies of.</summary>
    public int Count => _keys.Count;

    /// <summary>The same, but a key with a long name counts as several.</summary>
    public long Weight { get; private set; }

    /// <summary>Whether a key that no call needs may be added. Otherwise <see cref="StrayCopies"/> finds it later.</summary>
    public bool HasRoom => Weight < options.TrackedCopiesMax;

    public long KeptMilliseconds => options.DropAfterMilliseconds;

    /// <summary>Whether calls have asked for keys, surveys or fences since the last turn.</summary>
    public bool HasRequests => !_requests.IsEmpty || !_surveys.IsEmpty || locks.HasRequests;

    public ForwardedWrites Forwarded { get; } = new();

    public IReadValidation? Validation { get; set; }

    public ILargeKeys? LargeKeys { get; set; }

    /// <summary>Null where every key is copied that is used.</summary>
    public UncachedReader? UncachedReader { get; set; }

    public BlindWrites? BlindWrites { get; set; }

    IBlindWrites? IKeyLeases.BlindWrites => BlindWrites;

    public bool Glances => UncachedReader is not null;

    public VersionVector AppliedElsewhere
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = new();

    public IEnumerable<KeyLease> All => _keys.ToArray();

    public bool IsLeased(ushort partition, ReadOnlySpan<byte> name) => Use(name) is { IsBlind: false };

    public bool IsOutOfReach(ReadOnlySpan<byte> name) => Use(name) is { IsBlind: true };

    public bool MayLackOwnPast(ReadOnlySpan<byte> name) => Find(name)?.Grant is not { HasOwnPast: true };

    public bool KeepsCopy(ushort partition, ReadOnlySpan<byte> name) => Find(name) is not null;

    public bool MayWrite(ReadOnlySpan<byte> name, Stamp stamp) => Find(name) is { } lease && MayWrite(lease, stamp);

    /// <summary>Without a reachable owner nobody can grant a permit, and blind writes are accepted anyway.</summary>
    public bool MayWrite(KeyLease lease, Stamp stamp) => lease.Grant is { } grant && (grant.Source is null || stamp <= lease.WritableThrough ||
        (lease.WritableThrough > Stamp.Zero && stamp <= ExtensionOf(lease.Key.Partition, grant)?.WritableThrough));

    public void FetchKeys(IReadOnlyList<KeyName> keys, FetchOptions options, Action done)
    {
        _requests.Enqueue(new BringRequest(keys, options, done));
        wake();
    }

    public void ReadUncached(IReadOnlyList<KeyGlance> reads, CausalToken? token, Action<bool> done) => UncachedReader!.Glance(reads, token, done);

    public void Survey(KeyQuery query, Action<KeyListing?> done)
    {
        _surveys.Enqueue((query, done));
        wake();
    }

    public long MarkWrite(ushort node, long position, ushort? partition) => Forwarded.Add(node, position, partition);

    public bool Includes(ushort partition, ReadOnlySpan<byte> name, CausalToken? token) =>
        Use(name) is { IsBlind: false } grant && (token is null || grant.Source is null || HasPushed(grant.Source, partition, token));

    /// <summary>Whether a replica has applied and pushed what a token requires in a partition.</summary>
    public bool HasPushed(LeaseSource source, ushort partition, CausalToken? token)
    {
        foreach (CausalDependency dependency in token is null ? [] : token.Dependencies)
        {
            if (!HasPushed(source, partition, dependency))
            {
                return false;
            }
        }

        return true;
    }

    public bool HasPushed(LeaseSource source, ushort partition, in CausalDependency dependency) =>
        source.HasPushed(dependency.Node, Forwarded.PositionFor(partition, dependency)) || options.Fault == ReadFault.IgnoreMarks;

    public void NoteWritten(ushort partition, long position) => locks.NoteWritten(partition, position);

    public bool IsFenced(ushort partition) => locks.IsBlocked(partition) && options.Fault != ReadFault.WriteThroughFence;

    public void RaiseFence(Fence fence) => locks.Request(fence, isReleased: false);

    public void LiftFence(Fence fence) => locks.Request(fence, isReleased: true);

    public Stamp SeenThrough(ushort partition) => new(Volatile.Read(ref _seen[partition]));

    public void SetSeen(ushort partition, Stamp seen) => Volatile.Write(ref _seen[partition], seen.Value);

    public bool TryTakeRequest(out BringRequest? request) => _requests.TryDequeue(out request);

    public bool TryTakeSurvey(out (KeyQuery Query, Action<KeyListing?> Done) survey) => _surveys.TryDequeue(out survey);

    public KeyLease? Find(ReadOnlySpan<byte> name) => _keys.Find(name);

    public KeyLease? Find(ReadOnlySpan<byte> name, int hash) => _keys.Find(name, hash);

    public int HashOf(ReadOnlySpan<byte> name) => _keys.HashOf(name);

    public void Fetch(ReadOnlySpan<int> hashes) => _keys.Fetch(hashes);

    public KeyLease GetOrAdd(KeyName key)
    {
        if (Find(key.Name) is not { } lease)
        {
            lease = new KeyLease(key, Now);
            BlindWrites?.Restore(lease);
            _keys.Add(lease);
            _counts[key.Partition]++;
            Weight += WeightOf(key);
        }

        return lease;
    }

    public void Remove(KeyLease lease)
    {
        if (_keys.Remove(lease))
        {
            _counts[lease.Key.Partition]--;
            Weight -= WeightOf(lease.Key);
        }
    }

    /// <summary>Copies of a partition.</summary>
    public int CountOf(ushort partition) => _counts[partition];

    /// <summary>The lease on a whole partition, or null.</summary>
    public Grant? WholeOf(ushort partition) => Volatile.Read(ref _wholes[partition]);

    public void SetWhole(ushort partition, Grant? grant) => Volatile.Write(ref _wholes[partition], grant);

    /// <summary>Whether a key may be answered from here.</summary>
    public bool IsValid(KeyLease lease, long now) => ValidGrantOf(lease, now) is not null;

    /// <summary>When a lease ends: as it was given, or with that on the whole partition, if it lasted until that began.
    /// </summary>
    public long EndOf(ushort partition, Grant grant) => Math.Max(grant.Until, ExtensionOf(partition, grant)?.Until ?? 0);

    private static int WeightOf(KeyName key) => 1 + (key.Name.Length / ReadOptions.LeaseBytes);

    private Grant? ExtensionOf(ushort partition, Grant grant) =>
        WholeOf(partition) is { } whole && whole.Source == grant.Source && whole.Epoch == grant.Epoch && grant.Until >= whole.Since
            ? whole
            : null;

    private Grant? ValidGrantOf(KeyLease lease, long now) =>
        lease.Grant is { } grant && grant.IsKept(now, options.SilenceMilliseconds) && (!lease.HasBlindWrite || grant.Source is null) &&
        (now < grant.Until || now < EndOf(lease.Key.Partition, grant))
            ? grant
            : null;

    /// <summary>What is granted of a key now, or null; that it is used is noted.</summary>
    private Grant? Use(ReadOnlySpan<byte> name)
    {
        long now = Now;
        if (Find(name) is not { } lease || ValidGrantOf(lease, now) is not { } grant)
        {
            return null;
        }

        lease.Use(now);
        return grant;
    }
}

/// <summary>Keys that a call waits for.</summary>
internal sealed class BringRequest(IReadOnlyList<KeyName> keys, FetchOptions options, Action done)
{
    private readonly List<KeyLease> _leases = [];
    private int _left = keys.Count;

    public IReadOnlyList<KeyName> Keys => keys;

    public FetchOptions Options => options;

    /// <summary>Keeps a key leased until the others have arrived too.</summary>
    public void Retain(KeyLease lease)
    {
        _leases.Add(lease);
        lease.Requests++;
    }

    /// <summary>One of the keys can be answered from here.</summary>
    public void Brought()
    {
        if (--_left == 0)
        {
            _leases.ForEach(static lease => lease.Requests--);
            done();
        }
    }
}
