using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Probabilistic.Common;

namespace Marekvs.Modules.Probabilistic.Cuckoo;

/// <summary>A cuckoo filter (Fan et al., 2014), opened for one command.</summary>
internal sealed class CuckooFilter(List<CuckooPart> parts)
{
    private readonly PageBuffer _pages = new(Pages);
    private CuckooPart? _own;

    public static RecordKind Pages { get; } =
        SketchRecords.Pages(42, "cuckoo page", static (_, page) => page.Length is > 0 and <= CuckooSlot.PageBytes, CuckooSlot.JoinPages);

    public static RecordKind Parts { get; } = SketchRecords.Parts(43, "cuckoo part", CuckooPart.Read);

    public static PageArrays Arrays { get; } = new(Pages, CuckooSlot.PerPage);

    public bool Exists => parts.Count > 0;

    /// <summary>The part whose parameters govern new inserts: the largest, if nodes have created the key differently.</summary>
    public CuckooPart Model => parts.Count == 1 ? parts[0] : parts.MaxBy(static part => part.Settings.Slots)!;

    public long Items => Math.Max(0, parts.Sum(static part => part.Balance));

    public long Deletes => parts.Sum(static part => part.Deletes);

    /// <summary>Whether it certainly has no item. With several parts the count does not tell: two nodes may have deleted the same one.</summary>
    public bool IsEmpty => parts is [{ Balance: 0 }] || !HasTables;

    /// <summary>The sub-filters that Redis gets: at least one, and by size, which its compaction relies on.</summary>
    public CuckooTable[] Layout => HasTables || !Exists
        ? [.. parts.SelectMany(static part => part.Tables).OrderBy(static table => table.Buckets)]
        : [new CuckooTable(Model.Id, 1L << Model.Settings.Power, Model.Settings.BucketSize)];

    public FilterImage Image => new(Array.ConvertAll(Layout, static table => (Arrays, table.Array, table.Slots)));

    private bool HasTables => parts.Exists(static part => part.Powers.Count > 0);

    public static CuckooFilter Open(Key key) => new(SketchRecords.ReadParts(key, Parts, CuckooPart.Read));

    public void Create(Key key, CuckooSettings settings)
    {
        parts.Add(_own = new CuckooPart { Settings = settings });
        _own.Claim(key);
    }

    public long Count(Key key, ReadOnlySpan<byte> item)
    {
        (CuckooSlot entry, ulong hash) = CuckooSlot.Of(item);
        return Search(key, entry, hash).Count;
    }

    /// <summary>Removes one occurrence. One that is known to be of this item goes before a mere fingerprint.</summary>
    public bool Delete(Key key, ReadOnlySpan<byte> item)
    {
        (CuckooSlot entry, ulong hash) = CuckooSlot.Of(item);
        if (Search(key, entry, hash) is not ( > 0, CuckooTable table, long slot))
        {
            return false;
        }

        Set(key, table, slot, Get(key, table, slot).Deleted);
        CuckooPart own = Own(key);
        (own.Balance, own.Deletes) = (own.Balance - 1, own.Deletes + 1);
        return true;
    }

    public CuckooOutcome Insert(Key key, ReadOnlySpan<byte> item)
    {
        (CuckooSlot entry, ulong hash) = CuckooSlot.Of(item);
        CuckooPart own = Own(key);
        while (!TryPlace(key, own, entry, hash) && !TryRelocate(key, own, entry, hash))
        {
            // What a Redis master has accepted must fit, although its slots are filled differently.
            bool isForced = key.Call.IsOfMaster || own.Powers.Count == 0;
            if (!isForced && own.Settings.Expansion == 0)
            {
                return CuckooOutcome.Full;
            }

            if ((!isForced && own.Powers.Count >= Limits.CuckooExpansionsMax) ||
                !own.TryAddTable(own.Powers.Count == 0 ? own.Settings.Power : own.Powers[^1] + own.Settings.Growth))
            {
                return CuckooOutcome.TooLarge;
            }
        }

        own.Balance++;
        return CuckooOutcome.Added;
    }

    /// <summary>Overwrites slots of a sub-filter in the <see cref="Layout"/> with Redis's fingerprints.</summary>
    public void Load(Key key, int subFilter, long first, ReadOnlySpan<byte> fingerprints)
    {
        if (!HasTables)
        {
            Own(key).TryAddTable(Model.Settings.Power);
            Own(key).Save(key);
        }

        CuckooTable table = Layout[subFilter];
        for (int at = 0, length; at < fingerprints.Length; at += length)
        {
            (long index, long start) = Math.DivRem(first + at, CuckooSlot.PerPage);
            length = (int)Math.Min(fingerprints.Length - at, CuckooSlot.PerPage - start);
            byte[] page = _pages.Read(key, table.Array, index).ToArray();
            for (int i = 0; i < length; i++)
            {
                (var old, var loaded) = (CuckooSlot.Read(page, (int)start + i), new CuckooSlot(fingerprints[at + i]));
                if (old.Fingerprint != loaded.Fingerprint)
                {
                    Set(key, table, first + at + i, old.Value == 0 ? loaded : loaded.After(old.Revision));
                }
            }

            _pages.Flush(key);
        }
    }

    public void Save(Key key)
    {
        _pages.Flush(key);
        _own?.Save(key);
    }

    private CuckooPart Own(Key key) => _own ??= OwnedPart.Own(key, parts, Model);

    /// <returns>The number of slots that match an item, and the best of them.</returns>
    private (long Count, CuckooTable Table, long Slot) Search(Key key, CuckooSlot entry, ulong hash)
    {
        (long count, CuckooTable bestTable, long bestSlot, bool isExact) = (0, default, 0, false);
        foreach (CuckooPart part in parts)
        {
            for (int index = part.Powers.Count - 1; index >= 0; index--)
            {
                CuckooTable table = part.Table(index);
                (long first, long second) = (table.FirstSlotOf(hash), table.FirstSlotOf(entry.Alternate(hash)));
                for (int i = 0; i < (first == second ? 1 : 2) * table.BucketSize; i++)
                {
                    long slot = i < table.BucketSize ? first + i : second + i - table.BucketSize;
                    CuckooSlot found = Get(key, table, slot);
                    if (found.Fingerprint != entry.Fingerprint || (found.Check != 0 && found.Check != entry.Check))
                    {
                        continue;
                    }

                    if (count++ == 0 || (!isExact && found.Check != 0))
                    {
                        (bestTable, bestSlot, isExact) = (table, slot, found.Check != 0);
                    }
                }
            }
        }

        return (count, bestTable, bestSlot);
    }

    private bool TryPlace(Key key, CuckooPart own, CuckooSlot entry, ulong hash)
    {
        for (int index = own.Powers.Count - 1; index >= 0; index--)
        {
            CuckooTable table = own.Table(index);
            if ((FindFree(key, table, hash) ?? FindFree(key, table, entry.Alternate(hash))) is long slot)
            {
                Store(key, own, table, slot, entry);
                return true;
            }
        }

        return false;
    }

    /// <summary>Makes room in the newest table by moving entries to their other buckets. Nothing is written unless that succeeds.</summary>
    private bool TryRelocate(Key key, CuckooPart own, CuckooSlot entry, ulong hash)
    {
        if (own.Powers.Count == 0)
        {
            return false;
        }

        CuckooTable table = own.Table(own.Powers.Count - 1);
        Dictionary<long, CuckooSlot> moves = [];
        for (int i = 0; i < Math.Min(own.Settings.Iterations, Limits.CuckooRelocationsMax); i++)
        {
            long slot = table.FirstSlotOf(hash) + (i % table.BucketSize);
            (moves[slot], entry) = (entry, moves.TryGetValue(slot, out CuckooSlot moved) ? moved : Get(key, table, slot));
            hash = entry.Alternate(hash);
            if (FindFree(key, table, hash) is long free)
            {
                moves[free] = entry;
                foreach ((long target, CuckooSlot occupant) in moves)
                {
                    Store(key, own, table, target, occupant);
                }

                return true;
            }
        }

        return false;
    }

    private long? FindFree(Key key, CuckooTable table, ulong hash)
    {
        for (long slot = table.FirstSlotOf(hash), end = slot + table.BucketSize; slot < end; slot++)
        {
            if (Get(key, table, slot).Fingerprint == 0)
            {
                return slot;
            }
        }

        return null;
    }

    private void Store(Key key, CuckooPart own, CuckooTable table, long slot, CuckooSlot entry)
    {
        entry = entry.After(Math.Max(own.Revision, Get(key, table, slot).Revision));
        own.Revision = entry.Revision;
        Set(key, table, slot, entry);
    }

    private CuckooSlot Get(Key key, CuckooTable table, long slot) =>
        CuckooSlot.Read(_pages.Read(key, table.Array, slot / CuckooSlot.PerPage), (int)(slot % CuckooSlot.PerPage));

    private void Set(Key key, CuckooTable table, long slot, CuckooSlot value) =>
        value.Write(_pages.Edit(key, table.Array, slot / CuckooSlot.PerPage, CuckooSlot.PageBytes), (int)(slot % CuckooSlot.PerPage));
}

internal enum CuckooOutcome
{
    Added,
    Known,

    /// <summary>There is no room, and the filter does not grow.</summary>
    Full,

    /// <summary>Another table would exceed a limit.</summary>
    TooLarge,
}
