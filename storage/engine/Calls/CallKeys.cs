using System.Runtime.CompilerServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>The keys that a call opens: entries, blocks, glanced at or absent. Their use is noted for eviction and statistics.
/// </summary>
internal sealed class CallKeys(
    EngineCall call, KeyspaceData data, CausalContext context, CallLeases leases, CallExpiry expiry, Random random)
{
    /// <summary>Elements past their deadline that one call removes. What is left is hidden but counted until the
    /// background, or the next call, gets to it.</summary>
    private const int ReapedPerCallMax = 10_000;

    private const int AbsentKeysKept = 1024;

    private readonly List<AbsentKey> _absent = [];
    private readonly KeyEntry _glanced = new([], 0, 0);
    private byte[]? _glancedValue;
    private int _absentUsed;

    /// <summary>Those that are read from their blocks.</summary>
    public BlockReads Blocks { get; } = new(data.Types);

    /// <summary>Whether the running command leaves idle times and frequencies as they are.</summary>
    public bool NoTouch { get; set; }

    /// <summary>Keys a reading call found.</summary>
    public int Hits { get; set; }

    /// <summary>Keys it did not find.</summary>
    public int Misses { get; set; }

    /// <summary>Another call begins.</summary>
    public void Begin(bool noTouch)
    {
        (NoTouch, Hits, Misses, _absentUsed) = (noTouch, 0, 0, 0);
        Blocks.Clear();
    }

    /// <summary>Finds a key wherever it is in memory, or notes from where it has to be brought.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public KeyHandle Open(scoped in KeyIdentity key, int space, bool isReadOnly = false)
    {
        (ushort partition, ulong hash) = (key.Partition, key.Hash);
        Shard shard = data.ShardOf(partition);
        Invariant.That(shard.Lock.IsHeldByCurrentThread, "a call opens only keys its command row names");
        if (context.Cluster.UsesFences && OpenSharded(shard, key, space) is { } remote)
        {
            return remote;
        }

        if ((call.Flushes.HasAny || !data.Unswept.IsEmpty) && OpenFlushed(key, space) is { } flushed)
        {
            return flushed;
        }

        KeySlot slot = shard.Table.Locate(hash, key.Name);
        KeyEntry? entry = slot.Block != 0 ? OpenBlock(shard, hash, slot) : shard.Table.EntryAt(slot);
        if (entry is null && call.Direct.IsActive && shard.IsCold(hash, key.Name))
        {
            entry = call.Direct.ReadKey(key, isReadOnly || call.IsReading);
        }

        if (entry is null)
        {
            if (shard.MayHaveCold(hash, key.Name))
            {
                NoteCold(key);
            }

            CountMiss(key.Name);
            return TakeAbsent(key, space);
        }

        if (entry.Elements is { IsPaged: true } && call.Ticket is { MustNotBlock: true })
        {
            // Some operations on it read the store directly.
            call.RunElsewhere();
            return TakeAbsent(key, space);
        }

        if (entry.Elements is { IsPaged: false } elements && elements.NextDeadline <= call.Moment.Passed && !entry.IsHidden &&
            !call.Moment.IsPast(entry.Deadline))
        {
            expiry.ReapElements(entry, ReapedPerCallMax);
        }

        return Open(key, entry);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private KeyEntry Open(scoped in KeyIdentity key, KeyEntry entry)
    {
        entry.IsHollow = entry.Elements is not null && expiry.IsAllDue(entry);
        bool exists = entry.HasContent && !call.Moment.IsPast(entry.Deadline) && !entry.IsHollow;
        if (call.IsReading)
        {
            Hits += exists ? 1 : 0;
        }

        if (!exists)
        {
            CountMiss(key.Name);
        }

        Use(entry);
        ReportUse(key);
        return entry;
    }

    /// <summary>The key's entry, ready to be written; see <see cref="CallExpiry.BeforeWrite"/>.</summary>
    public KeyEntry ForWrite(Key key, RecordKind? added = null)
    {
        KeyEntry entry = EngineCall.Find(key) ?? Create((AbsentKey)key.Handle, key.Name);
        if (entry.Deadline != Cell.NoDeadline || entry.IsHollow || entry.Elements is { Register.IsEmpty: false })
        {
            expiry.BeforeWrite(entry, added);
        }

        if (added is not null && !entry.HasContent)
        {
            expiry.NoteCreated(entry);
        }

        return entry;
    }

    /// <summary>See <see cref="KeyspaceCall.StoredNameOf"/>.</summary>
    public byte[] StoredNameOf(Key key) => key.Handle is KeyEntry entry ? entry.Name : NameOf((AbsentKey)key.Handle, key.Name).ToArray();

    /// <summary>See <see cref="KeyspaceCall.Touch"/>.</summary>
    public void Touch(Key key, long idleMilliseconds)
    {
        if (EngineCall.Find(key) is not { } entry)
        {
            return;
        }

        entry.LastUsedSeconds = (uint)(Math.Max(0, call.Now - idleMilliseconds) / 1000);
        if (data.Ledger is { Marks.Order: EvictionOrder.LeastRecentlyUsed } ledger)
        {
            Mark(ledger, entry.Partition, entry.Hash, ledger.Marks.OfIdleTime(idleMilliseconds));
        }

        if (Blocks.BlockOf(entry) is not 0 and uint block)
        {
            KeyBlock.SetLastUsed(data.ShardOf(entry.Partition).Blocks.At(block), entry.LastUsedSeconds);
        }
    }

    /// <summary>See <see cref="KeyspaceCall.SetFrequency"/>.</summary>
    public void SetFrequency(Key key, byte frequency)
    {
        if (data.Ledger is { Marks.Order: EvictionOrder.LeastFrequentlyUsed } ledger && EngineCall.Find(key) is { } entry)
        {
            Mark(ledger, entry.Partition, entry.Hash, ledger.Marks.OfFrequency(frequency));
        }
    }

    /// <summary>Whether nobody needs a copy to be told of changes, or of what a write has replaced.</summary>
    public bool MayGlance(GlanceUse use) => use switch
    {
        GlanceUse.Read => call.Session is { TracksReads: false },
        GlanceUse.Replace => !call.Notifies(KeyspaceEvents.New | KeyspaceEvents.Overwritten | KeyspaceEvents.TypeChanged),
        _ => false,
    };

    /// <summary>Opens a key in a space that the call has flushed, or one that has to be swept first.</summary>
    /// <returns>Null if no flush concerns it.</returns>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private KeyHandle? OpenFlushed(scoped in KeyIdentity key, int space)
    {
        if (call.Flushes.WrittenSince(space) is not { } written)
        {
            if (!data.Unswept.IsStale(data.ShardOf(key.Partition), key.Hash, key.Name))
            {
                return null;
            }

            NoteCold(key);
        }
        else if (written.TryGetValue(key.Name.ToArray(), out KeyEntry? entry))
        {
            return Open(key, entry);
        }

        CountMiss(key.Name);
        return TakeAbsent(key, space);
    }

    /// <returns>Null unless the key is read from a glance or a snapshot.</returns>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private KeyHandle? OpenSharded(Shard shard, scoped in KeyIdentity key, int space)
    {
        if (call.GlanceUse != GlanceUse.None && OpenGlanced(shard, key, space) is { } glanced)
        {
            return glanced;
        }

        leases.Require(key);
        return call.Footprint.Snapshot?.Find(key) is { } copy ? Open(key, copy) : null;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void NoteCold(scoped in KeyIdentity key) => call.Needs.Add(new ColdKey(key.Hash, key.Partition, key.Name.ToArray()));

    /// <summary>Opens a key as its owner has told of it. To a command that replaces it, it seems absent.</summary>
    /// <returns>Null when it is held, or has to be copied.</returns>
    private KeyHandle? OpenGlanced(Shard shard, scoped in KeyIdentity key, int space)
    {
        _glancedValue ??= new byte[Limits.GlancedBytesMax];
        if (!call.Footprint.IsFollowing || context.Presence.IsHere(key.Partition) ||
            !call.Ticket!.Glances!.TryTake(shard, key, call.GlanceUse, call.Now, _glancedValue, out RecordState state) ||
            !MayGlance(call.GlanceUse))
        {
            return null;
        }

        if (shard.IsCold(key.Hash, key.Name))
        {
            // So are all keys of a partition that was given up, and to look costs less than to copy.
            NoteCold(key);
            return TakeAbsent(key, space);
        }

        call.Footprint.Add(key);
        if (call.IsReading && state.IsVisible)
        {
            if (!context.Cluster.UsesLocks)
            {
                context.Horizon.NoteRead(state);
            }

            Hits++;
            ReportUse(key);
            _glanced.StandFor(key.Hash, key.Partition);
            _glanced.Value = state;
            return _glanced;
        }

        CountMiss(key.Name);
        AbsentKey absent = TakeAbsent(key, space);
        if (!call.IsReading && !state.IsEmpty)
        {
            absent.Replaced = state.ToCell();
            context.Mention(key.Partition, absent.Replaced, except: default);
        }

        return absent;
    }

    /// <summary>Opens a packed key. It is unpacked if the command writes, or if it has expired. A client's read finds damage only by failing.</summary>
    private KeyEntry OpenBlock(Shard shard, ulong hash, in KeySlot slot)
    {
        uint block = slot.Place;
        Span<byte> bytes = shard.Blocks.At(block);
        if (!call.IsReading || KeyBlock.DeadlineIn(bytes) <= call.Now || (call.Session is null && shard.Blocks.IsDamaged(block)))
        {
            return shard.Unpack(hash, slot);
        }

        if (!KeyBlock.IsUsed(bytes))
        {
            KeyBlock.SetUsed(bytes, isUsed: true);
        }

        KeyEntry entry = Blocks.Open(shard.Blocks, hash, block);
        uint seconds = (uint)(call.Now / 1000);
        if (!NoTouch && entry.LastUsedSeconds != seconds)
        {
            KeyBlock.SetLastUsed(bytes, seconds);
        }

        return entry;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private KeyEntry Create(AbsentKey absent, ReadOnlySpan<byte> name)
    {
        Shard shard = data.ShardOf(absent.Partition);
        ReadOnlySpan<byte> stored = NameOf(absent, name);
        Dictionary<byte[], KeyEntry>? sinceFlush = call.Flushes.WrittenSince(absent.Space);
        KeyEntry? entry = sinceFlush is null ? shard.Find(absent.Hash, stored) : sinceFlush.GetValueOrDefault(stored.ToArray());
        if (entry is null)
        {
            // A call with needs will be rolled back, and an entry in the table would say that the key is absent.
            entry = sinceFlush is null && call.Needs.IsEmpty
                ? shard.Create(stored, absent.Hash)
                : new KeyEntry(stored.ToArray(), absent.Hash, absent.Partition) { IsUnwritten = true };
            (entry.IsUsed, entry.LastUsedSeconds) = (true, (uint)(call.Now / 1000));
            sinceFlush?.Add(entry.Name, entry);
        }

        return absent.Entry = entry;
    }

    private AbsentKey TakeAbsent(scoped in KeyIdentity key, int space)
    {
        if (_absentUsed == _absent.Count && _absentUsed < AbsentKeysKept)
        {
            _absent.Add(new AbsentKey());
        }

        AbsentKey absent = _absentUsed < AbsentKeysKept ? _absent[_absentUsed++] : new AbsentKey();
        absent.Hash = key.Hash;
        absent.Partition = key.Partition;
        absent.HiddenName = StoredName.IsHidden(key.Name) ? key.Name.ToArray() : null;
        absent.Space = space;
        absent.Entry = null;
        absent.Replaced = null;
        return absent;
    }

    private ReadOnlySpan<byte> NameOf(AbsentKey absent, ReadOnlySpan<byte> name) => absent.HiddenName ?? call.Names.In(absent.Space, name);

    private void CountMiss(ReadOnlySpan<byte> stored)
    {
        if (call.IsReading)
        {
            Misses++;
            call.Notices.Add(KeyspaceEvents.KeyMiss, "keymiss", stored);
        }
    }

    /// <summary>Marks a key as used. Written only when it changes, so that reads leave its memory alone.</summary>
    private void Use(KeyEntry entry)
    {
        if (!entry.IsUsed)
        {
            entry.IsUsed = true;
        }

        uint seconds = (uint)(call.Now / 1000);
        if (!NoTouch && entry.LastUsedSeconds != seconds)
        {
            entry.LastUsedSeconds = seconds;
        }

        if (data.Ledger is { } ledger && !NoTouch)
        {
            ledger.Use(entry, random);
        }
    }

    /// <summary>Logs a use for the other nodes that may evict the key.</summary>
    private void ReportUse(scoped in KeyIdentity key)
    {
        if (data.Ledger is { Uses: { } uses } && !NoTouch && !context.Cluster.IsAlone)
        {
            uses.Add(key);
        }
    }

    /// <summary>A key that the call has made is in the ledger only after the commit.</summary>
    private void Mark(KeyLedger ledger, ushort partition, ulong hash, uint mark) =>
        call.AfterCommit(() => ledger[partition].Find(hash).Mark = mark);
}
