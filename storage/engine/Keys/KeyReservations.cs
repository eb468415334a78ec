using Marekvs.Abstractions;

namespace Marekvs.Storage.Engine;

/// <summary>The keys of the commands that build a large result. A name is reserved in all databases.</summary>
/// <remarks>Reserving takes no shard lock: a call that has missed a new reservation ends before its holder can lock the key.</remarks>
internal sealed class KeyReservations
{
    private readonly Lock _lock = new();
    private volatile Reservation[] _all = [];

    public bool IsEmpty => _all.Length == 0;

    public bool Includes(ReadOnlySpan<byte> name) => Find(name, isWrite: true, own: null) is not null;

    /// <summary>The reservation that a call has to wait for before it uses a key, or null.</summary>
    /// <param name="name">The key, as clients name it.</param>
    /// <param name="isWrite">Whether the call may write.</param>
    /// <param name="own">The call's own.</param>
    public Reservation? Find(ReadOnlySpan<byte> name, bool isWrite, Reservation? own)
    {
        foreach (Reservation reservation in _all)
        {
            if (reservation != own && (isWrite || reservation.ExcludesReaders) && reservation.Includes(name))
            {
                return reservation;
            }
        }

        return null;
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

    public void Remove(Reservation reservation)
    {
        lock (_lock)
        {
            _all = Array.FindAll(_all, other => other != reservation);
        }

        reservation.End();
    }
}

/// <summary>Makes this node's other writers of some keys wait. It does not hold up peers or flushes.</summary>
/// <param name="names">The keys, as clients name them.</param>
internal sealed class Reservation(IEnumerable<byte[]> names) : ICallObstacle
{
    private readonly HashSet<byte[]> _names = new(names, BytesComparer.Instance);
    private readonly List<IKeyWaiter> _waiters = [];
    private bool _hasEnded;

    /// <summary>Whether readers wait too.</summary>
    public bool ExcludesReaders { get; init; }

    public byte[]? Refusal => null;

    public bool Overlaps(Reservation other) => _names.Overlaps(other._names);

    public bool Includes(ReadOnlySpan<byte> name) => _names.GetAlternateLookup<ReadOnlySpan<byte>>().Contains(name);

    public void Park(IKeyWaiter call)
    {
        lock (_waiters)
        {
            call.Park();
            if (_hasEnded)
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
            foreach (IKeyWaiter call in _waiters.Distinct())
            {
                call.Resume();
            }

            _waiters.Clear();
        }
    }
}
