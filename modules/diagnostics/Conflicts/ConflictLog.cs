using Marekvs.Abstractions;

namespace Marekvs.Modules.Diagnostics.Conflicts;

/// <summary>
/// This node's conflicts, in bounded memory. Any entry may use free space. When the log is full, routine entries and the older ones of
/// keys with many are dropped first, each down to an eighth of it, and then the oldest others.
/// </summary>
/// <remarks>Merges call it, so its lock is never held during I/O. An entry is counted only once it has had time to be withdrawn.</remarks>
internal sealed class ConflictLog(long bytesMax)
{
    /// <summary>A key's entries beyond these are surplus.</summary>
    public const int EntriesPerKey = 16;

    private const int MinorShareDivisor = 8;
    private const int RoundsToSettle = 2;

    private readonly Lock _lock = new();
    private readonly Dictionary<ulong, Slot> _slots = [];
    private readonly Dictionary<byte[], List<Slot>> _mainByKey = new(BytesComparer.Instance);
    private readonly Share _main = new();
    private readonly Share _surplus = new();
    private readonly Share _routine = new();
    private readonly Dictionary<string, long> _totals = LoggedConflict.Labels.ToDictionary(static label => label, static _ => 0L);
    private long _round;
    private long _version;
    private long _dropped;
    private int _uncounted;

    /// <summary>Changes whenever the entries do.</summary>
    public long Version => Volatile.Read(ref _version);

    private long Bytes => _main.Bytes + _surplus.Bytes + _routine.Bytes;

    /// <summary>Adds an entry, or updates the one with its ID.</summary>
    /// <param name="entry">The entry.</param>
    /// <param name="isCounted">Whether an earlier run of the node has counted it.</param>
    public void Add(LoggedConflict entry, bool isCounted = false)
    {
        lock (_lock)
        {
            if (_slots.TryGetValue(entry.Id, out Slot? known))
            {
                (entry, isCounted) = (LoggedConflict.Merge(known.Entry, entry), known.IsCounted);
                Unlink(known);
            }

            Link(new Slot(entry, _round) { IsCounted = isCounted });
            while (Bytes > bytesMax)
            {
                long minor = bytesMax / MinorShareDivisor;
                Share share = _routine.Bytes > minor ? _routine : _surplus.Bytes > minor ? _surplus : _main;
                Slot oldest = share.Slots.First!.Value;
                Count(oldest);
                Unlink(oldest);
                _dropped++;
            }
        }
    }

    public void Remove(ulong id)
    {
        lock (_lock)
        {
            if (_slots.TryGetValue(id, out Slot? slot))
            {
                Unlink(slot);
            }
        }
    }

    /// <summary>Removes an entry for an operator. Unlike a withdrawn one, it counts.</summary>
    public void Clear(ulong id)
    {
        lock (_lock)
        {
            if (_slots.TryGetValue(id, out Slot? slot))
            {
                Count(slot);
                Unlink(slot);
            }
        }
    }

    public LoggedConflict? Find(ulong id)
    {
        lock (_lock)
        {
            return _slots.GetValueOrDefault(id)?.Entry;
        }
    }

    /// <summary>All entries, in an order in which adding them restores the log.</summary>
    public List<LoggedConflict> ToList()
    {
        lock (_lock)
        {
            return [.. _routine.Slots.Concat(_surplus.Slots).Concat(_main.Slots).Select(static slot => slot.Entry)];
        }
    }

    /// <summary>Ends a round, and counts the entries that have outlived the last few.</summary>
    public void Settle()
    {
        lock (_lock)
        {
            _round++;
            if (_uncounted == 0)
            {
                return;
            }

            foreach (Slot slot in _slots.Values)
            {
                if (_round - slot.Round > RoundsToSettle)
                {
                    Count(slot);
                }
            }
        }
    }

    public ConflictStatistics ReadStatistics()
    {
        lock (_lock)
        {
            return new ConflictStatistics(new Dictionary<string, long>(_totals), _slots.Count, Bytes, _dropped);
        }
    }

    private void Count(Slot slot)
    {
        if (!slot.IsCounted)
        {
            slot.IsCounted = true;
            _uncounted--;
            _totals[slot.Entry.Label]++;
        }
    }

    private void Link(Slot slot)
    {
        _slots.Add(slot.Entry.Id, slot);
        _uncounted += slot.IsCounted ? 0 : 1;
        _version++;
        if (slot.Entry.IsRoutine)
        {
            _routine.Add(slot);
            return;
        }

        _main.Add(slot);
        if (!_mainByKey.TryGetValue(slot.Entry.Key, out List<Slot>? ofKey))
        {
            _mainByKey.Add(slot.Entry.Key, ofKey = []);
        }

        ofKey.Add(slot);
        if (ofKey.Count > EntriesPerKey)
        {
            _main.Remove(ofKey[0]);
            _surplus.Add(ofKey[0]);
            ofKey.RemoveAt(0);
        }
    }

    private void Unlink(Slot slot)
    {
        _slots.Remove(slot.Entry.Id);
        _uncounted -= slot.IsCounted ? 0 : 1;
        _version++;
        if (slot.Share == _main && _mainByKey[slot.Entry.Key] is var ofKey && ofKey.Remove(slot) && ofKey.Count == 0)
        {
            _mainByKey.Remove(slot.Entry.Key);
        }

        slot.Share!.Remove(slot);
    }

    private sealed class Slot(LoggedConflict entry, long round)
    {
        public LoggedConflict Entry => entry;

        public long Round => round;

        public bool IsCounted { get; set; }

        public Share? Share { get; set; }

        public LinkedListNode<Slot>? Node { get; set; }
    }

    /// <summary>Entries in the order of their arrival.</summary>
    private sealed class Share
    {
        public LinkedList<Slot> Slots { get; } = [];

        public long Bytes { get; private set; }

        public void Add(Slot slot)
        {
            (slot.Share, slot.Node) = (this, Slots.AddLast(slot));
            Bytes += slot.Entry.Bytes;
        }

        public void Remove(Slot slot)
        {
            Slots.Remove(slot.Node!);
            Bytes -= slot.Entry.Bytes;
        }
    }
}

/// <summary>The state of a node's log.</summary>
/// <param name="Totals">The conflicts since the start, by label.</param>
/// <param name="Entries">The entries in the log.</param>
/// <param name="Bytes">Their memory.</param>
/// <param name="Dropped">The entries that were dropped because the log was full.</param>
internal sealed record ConflictStatistics(IReadOnlyDictionary<string, long> Totals, int Entries, long Bytes, long Dropped);
