using System.Collections.Concurrent;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>The keys of the commands that run in slices. A name is reserved in all databases.</summary>
/// <remarks>Reserving takes no shard lock: a call that has missed a new reservation ends before its holder can lock the key.</remarks>
internal sealed class KeyReservations
{
    private readonly Lock _lock = new();
    private volatile Reservation[] _all = [];

    public Reservation[] All => _all;

    public bool Includes(ReadOnlySpan<byte> name)
    {
        foreach (Reservation reservation in _all)
        {
            if (reservation.Includes(name))
            {
                return true;
            }
        }

        return false;
    }

    /// <returns>The reservation that is in the way, or null on success.</returns>
    public Reservation? TryAdd(Reservation reservation)
    {
        lock (_lock)
        {
            Reservation? conflict = Array.Find(_all, reservation.Overlaps);
            _all = conflict is null ? [.. _all, reservation] : _all;
            return conflict;
        }
    }

    /// <summary>Adds a key to a transaction's reservation, or all keys if the name is null.</summary>
    /// <returns>The reservation that is in the way, or null on success.</returns>
    public Reservation? TryExtend(Reservation reservation, byte[]? name)
    {
        lock (_lock)
        {
            Reservation? conflict = Array.Find(_all, other => other != reservation && (name is null || other.Includes(name)));
            if (conflict is null)
            {
                reservation.Add(name);
            }

            return conflict;
        }
    }

    public void Remove(Reservation reservation)
    {
        lock (_lock)
        {
            _all = Array.FindAll(_all, other => other != reservation);
        }

        reservation.End();
    }
}

/// <summary>Keeps writers away from a command's keys and, once it has committed, readers from those that it writes.</summary>
/// <param name="names">The keys, as clients name them.</param>
internal sealed class Reservation(byte[][] names) : ICallObstacle
{
    private readonly List<IKeyWaiter> _waiters = [];
    private readonly ConcurrentDictionary<byte[], bool> _names =
        new(concurrencyLevel: 1, names.Distinct(BytesComparer.Instance).Select(static name => KeyValuePair.Create(name, true)), BytesComparer.Instance);

    private volatile HashSet<byte[]>? _writtenSet;
    private volatile byte[]? _refusal;
    private volatile bool _excludesAllWriters;
    private bool _hasEnded;

    /// <summary>The stored names of the keys that the command writes; empty until it commits.</summary>
    public byte[][] Written
    {
        get;
        set => (field, _writtenSet) = (value, new(value, BytesComparer.Instance));
    } = [];

    /// <summary>Whether it belongs to a transaction or script, and grows with the keys that this opens. Two of those could deadlock.</summary>
    public bool IsOfTransaction { get; init; }

    /// <summary>The distributed lock that a transaction holds on the partitions of its keys, if any.</summary>
    public Fence? Lock { get; set; }

    public int KeyCount => _names.Count;

    /// <summary>Called with an index into <see cref="Written"/> when a client deletes that key of a stalled command;
    /// null if none may.</summary>
    public Action<int>? Deleted { get; set; }

    /// <summary>The error that stalls the command, such as a full disk; null while it makes progress.</summary>
    public byte[]? Refusal
    {
        get => _refusal;
        set
        {
            _refusal = value;
            if (value is not null)
            {
                ResumeWaiters();
            }
        }
    }

    public bool Overlaps(Reservation other) =>
        other._excludesAllWriters || (IsOfTransaction && other.IsOfTransaction) || other._names.Any(pair => _names.ContainsKey(pair.Key));

    /// <param name="name">Null keeps the writers of all keys away until the commit.</param>
    public void Add(byte[]? name)
    {
        if (name is null)
        {
            _excludesAllWriters = true;
        }
        else
        {
            _names[name] = true;
        }
    }

    public bool Includes(ReadOnlySpan<byte> name) => _names.GetAlternateLookup<ReadOnlySpan<byte>>().ContainsKey(name);

    public bool Excludes(ReadOnlySpan<byte> stored, bool writes) =>
        _writtenSet is { Count: > 0 } written ? written.GetAlternateLookup<ReadOnlySpan<byte>>().Contains(stored)
            : writes && (_excludesAllWriters || Includes(StoredName.ForClients(stored)));

    public void Park(IKeyWaiter call)
    {
        lock (_waiters)
        {
            call.Park();
            if (_hasEnded || _refusal is not null)
            {
                call.Resume();
            }
            else
            {
                _waiters.Add(call);
            }
        }
    }

    public void End()
    {
        lock (_waiters)
        {
            _hasEnded = true;
        }

        ResumeWaiters();
    }

    private void ResumeWaiters()
    {
        lock (_waiters)
        {
            foreach (IKeyWaiter call in _waiters.Distinct())
            {
                call.Resume();
            }

            _waiters.Clear();
        }
    }
}
