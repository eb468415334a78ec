using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// A key held in memory. An entry without content is also an answer: the key is known to be absent, or is deleted and
/// the store does not know it yet. Everything here is guarded by the lock of the key's shard.
/// </summary>
internal sealed class KeyEntry : KeyHandle
{
    private const int FixedCost = 200;

    // A longer array belongs to a BlockEntry.
    private byte[] _name;
    private int _nameLength;
    private long _digestSeed;

    public KeyEntry(byte[] name, ulong hash, ushort partition)
    {
        (_name, _nameLength) = (name, name.Length);
        Role = HiddenName.RoleOf(name);
        Hash = hash;
        Partition = partition;
        StoredAttention = Cell.NoDeadline;
        QueuedAttention = Cell.NoDeadline;
    }

    /// <summary>The name as an array that may be kept; see <see cref="Keep"/>.</summary>
    public byte[] Name => Keep();

    /// <summary>The name, to be read at once.</summary>
    public ReadOnlySpan<byte> NameSpan => _name.AsSpan(0, _nameLength);

    /// <summary>Whether it belongs to a <see cref="BlockEntry"/>, which will use it for another key.</summary>
    public bool IsReusable => _name.Length != _nameLength;

    public int Space => StoredName.SpaceOf(NameSpan);

    public KeyRole Role { get; private set; }

    /// <summary>Whether it is one of the <see cref="HiddenKeys"/>.</summary>
    public bool IsHidden => Role != KeyRole.Client;

    /// <summary>Whether it belongs in the number of keys. An expired one does until it is announced.</summary>
    public bool IsClientKey => HasContent && !IsHidden && !IsAnnounced;

    /// <summary>See <see cref="KeyHash"/>.</summary>
    public ulong Hash { get; private set; }

    public ushort Partition { get; private set; }

    /// <summary>Hash of the name that is the same on every node.</summary>
    public long DigestSeed => _digestSeed != 0 ? _digestSeed : _digestSeed = RecordDigests.SeedOf(NameSpan);

    /// <summary>Whether a write has borrowed it; see <see cref="KeyLoans"/>.</summary>
    public bool IsBorrowed;

    /// <summary>Where it was last seen in its index page.</summary>
    public byte SlotHint;

    /// <summary>The index that holds it; null for a private copy, and once it is dropped.</summary>
    public SliceIndex? Index;

    /// <summary>Its position in the shard's <see cref="EntryList"/>.</summary>
    public int Position;

    /// <summary>The record of the single-record type.</summary>
    public RecordState Value;

    /// <summary>The records of every other type.</summary>
    public Collection? Elements;

    /// <summary>Changed since the last checkpoint took it.</summary>
    public bool IsDirty;

    /// <summary>In a batch the store has not confirmed yet.</summary>
    public bool IsFlushing;

    /// <summary>Touched by the running call.</summary>
    public bool IsTouched;

    /// <summary>Used since the eviction hand passed.</summary>
    public bool IsUsed;

    /// <summary>The store has nothing of this key and never had: it was made since the last checkpoint.</summary>
    public bool IsUnwritten;

    /// <summary>The store may have a row for this key under <see cref="StorageKeys.LargeValues"/>.</summary>
    public bool HasLargeValueRow;

    /// <summary>The payloads that the store has under <see cref="StorageKeys.ValuePages"/>; null for none.</summary>
    public StoredValue[]? StoredValues;

    /// <summary>Null for none. While there are some, the key is listed in the <see cref="TombstoneTable"/>.</summary>
    public IncomingValues? Incoming;

    /// <summary>The IDs of the conflicts that were reported because it has several types; null for none.</summary>
    public ulong[]? TypeConflicts;

    /// <summary>Listed in <see cref="PendingEdits"/>.</summary>
    public bool IsQueuedForFold;

    /// <summary>For so many turns its edits are not folded, because its value is being sent in parts.</summary>
    public byte FoldDelay;

    /// <summary>Counted in the number of keys.</summary>
    public bool IsCounted;

    /// <summary>Counted among the keys that only hold expired content, or a TTL. Clients see neither.</summary>
    public bool IsRetained;

    /// <summary>Counted in the number of keys with a deadline.</summary>
    public bool HasCountedDeadline;

    /// <summary>All elements were past deadlines of their own when the running call opened the key: readers see none.
    /// </summary>
    public bool IsHollow;

    /// <summary>Listed in <see cref="Shard.Recent"/> or <see cref="Shard.Hot"/>.</summary>
    public bool IsListed;

    /// <summary>Whether it no longer stands for its key, which was packed, unloaded or flushed.</summary>
    public bool IsDropped
    {
        get => field || Index is { IsDetached: true };
        set;
    }

    /// <summary>The deadline for which its expiry was announced, although it could not be purged yet.</summary>
    public long AnnouncedThrough = long.MinValue;

    /// <summary>The <see cref="Attention"/> the store's index has.</summary>
    public long StoredAttention;

    /// <summary>The <see cref="Attention"/> the in-memory queue has.</summary>
    public long QueuedAttention;

    /// <summary>The place in that queue, -1 for none; the queue's own.</summary>
    public int QueueSlot = -1;

    /// <summary>Parked calls this key was brought in for: it stays until they have run. Changed atomically, since a call
    /// may be given up outside the lock.</summary>
    public int Pins;

    /// <summary>The latest flush for which it was swept; see <see cref="UnsweptSlices"/>.</summary>
    public int SweptFlush;

    /// <summary>Unix seconds of the last use.</summary>
    public uint LastUsedSeconds;

    /// <summary>What this node itself wrote of the key is stamped up to here.</summary>
    public Stamp WrittenThrough;

    /// <summary>Bytes last accounted for.</summary>
    public long AccountedCost;

    /// <summary>Grows with every committed change; WATCH compares it.</summary>
    public long Version;

    /// <summary>Whether memory may let go of it: it is not ahead of the store, and not in use.</summary>
    public bool MayGo => !IsDirty && !IsHeld;

    /// <summary>Whether a call or a checkpoint refers to this object.</summary>
    public bool IsHeld => IsFlushing || IsTouched || IsBorrowed || Volatile.Read(ref Pins) != 0;

    public bool HasContent => Value.IsVisible || (Elements is not null && Elements.HasContent);

    /// <summary>See <see cref="Collection.Damaged"/>.</summary>
    public bool IsDamaged => Elements is { DamagedBundle: not null };

    /// <summary>Whether it has dependent records and nothing else: the key does not exist. Like any key with records but no content, it is
    /// listed in the <see cref="TombstoneTable"/>, under its register.</summary>
    public bool IsOrphaned => Elements is { HasDependents: true } && !HasContent;

    /// <summary>Neither content nor a tombstone: nothing to store.</summary>
    public bool IsBlank => Value.IsEmpty && (Elements is null || Elements.IsBlank) && Incoming is null;

    /// <summary>The deadline of the value when there is one, else of the collection.</summary>
    public long Deadline => Value.IsVisible ? Value.Deadline : Elements?.Register.Deadline ?? Cell.NoDeadline;

    /// <summary>The earliest deadline in any of its records.</summary>
    public long FirstDeadline => Elements is null
        ? Value.Deadline
        : Math.Min(Value.Deadline, Math.Min(Elements.Register.Deadline, Elements.NextDeadline));

    /// <summary>The life that has that deadline.</summary>
    public Life Life => Value.IsVisible || Elements is null ? Value.Life : Elements.Register.Life;

    /// <summary>Its elements are hidden up to here; see <see cref="KeyLives"/>.</summary>
    public Stamp Cut => Elements is { } elements ? elements.PendingCut ?? elements.Register.Cut : Stamp.Zero;

    /// <summary>When its oldest life began, as far as that is known without reading elements.</summary>
    public Stamp Oldest => Elements is { MayHide: true } or { HasEndedLife: true }
        ? Stamp.Zero
        : Stamp.Min(Value.Oldest, Elements?.Register.Oldest ?? Stamp.Latest);

    /// <summary>See <see cref="AnnouncedThrough"/>.</summary>
    public bool IsAnnounced => AnnouncedThrough != long.MinValue && Deadline <= AnnouncedThrough;

    /// <summary>Whether the store counts it, so that it can be unloaded and found again.</summary>
    public bool IsIndexed => IsCounted || IsRetained;

    /// <summary>Whether it has anything but tombstones and orphans.</summary>
    public bool HoldsLiveRecords => HasContent || Value.IsHiding || Elements is { IsVisible: false, DigestSum: not 0 };

    /// <summary>Its <see cref="Attention"/>, if it belongs in the index of deadlines.</summary>
    public long IndexedAttention => HasContent || IsRetained ? Attention : Cell.NoDeadline;

    /// <summary>When the key has to be looked at: its own deadline passes or, maybe, one of an element.</summary>
    public long Attention => IsHidden || IsAnnounced ? Cell.NoDeadline : Math.Min(Deadline, Elements?.NextDeadline ?? Cell.NoDeadline);

    public long Cost => FixedCost + _nameLength + Value.Cost + (Elements?.Cost ?? 0) + (Incoming?.Cost ?? 0);

    /// <summary>Stands for another key from now on, whose name nobody asks for.</summary>
    public void StandFor(ulong hash, ushort partition) => (Hash, Partition) = (hash, partition);

    /// <summary>Becomes a new entry of a client's key, whose name begins a longer array.</summary>
    public void Reset(byte[] name, int nameLength, ulong hash)
    {
        if (_name != name)
        {
            _name = name;
        }

        (_nameLength, _digestSeed, Hash, Partition, Role) = (nameLength, 0, hash, KeyHash.PartitionOf(hash), KeyRole.Client);
        Value = default;
        (Index, Elements, StoredValues, Incoming, TypeConflicts) = (null, null, null, null, null);
        IsDirty = IsFlushing = IsTouched = IsUsed = IsUnwritten = HasLargeValueRow = IsQueuedForFold = false;
        IsCounted = IsRetained = HasCountedDeadline = IsHollow = IsListed = IsDropped = IsBorrowed = false;
        (Position, SlotHint, FoldDelay, Pins, SweptFlush, LastUsedSeconds, AccountedCost, Version) = (0, 0, 0, 0, 0, 0, 0, 0);
        (AnnouncedThrough, StoredAttention, QueuedAttention) = (long.MinValue, Cell.NoDeadline, Cell.NoDeadline);
        (QueueSlot, WrittenThrough) = (-1, Stamp.Zero);
    }

    /// <summary>Makes a borrowed entry an ordinary one, so that references to it stay valid after the write.</summary>
    /// <returns>Its name.</returns>
    public byte[] Keep() => IsReusable ? _name = NameSpan.ToArray() : _name;

    /// <summary>Prefetches its name, and its value or collection. Safe without the lock.</summary>
    public void FetchContent(ref Prefetches lines)
    {
        lines.Add(_name, lines: 1);
        lines.Add((object?)Value.Payload ?? Elements, lines: 3);
    }

    public bool IsExpired(long now) => Deadline <= now;

    /// <summary>Whether all elements are past deadlines of their own, so that readers see no key. They are kept until
    /// nobody can have prolonged their lives unheard.</summary>
    public bool IsAllDue(Moment now) => Elements is { } elements && !Value.IsVisible && elements.IsAllDue(now);

    /// <summary>Whether readers see the key.</summary>
    public bool IsLive(Moment now) => IsClientKey && !now.IsPast(Deadline) && !IsAllDue(now);
}
