using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Causality;
using Marekvs.Storage.Engine.Execution;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>The keys as the commands of a staged transaction read and write them. <see cref="StagedCall"/> runs those commands.</summary>
/// <param name="live">Reads the keyspace, and gets the final writes.</param>
internal abstract class StagedKeyspace(SlicedCall live) : KeyspaceCall
{
    /// <summary>A shorter range is removed by its handler, which holds the names meanwhile.</summary>
    private const int RangeElementsMin = 16;

    /// <summary>About the memory of a key that is written.</summary>
    private const int KeyBytes = 1024;

    private readonly StagingArea _area = new(live, live.Services.Data.Types);
    private readonly OrderedDictionary<byte[], StagedSlot> _slots = new(SuffixComparer.Instance);
    private HeapMeter _memory = new(live.Services.Data.Room);

    public override long Now => live.Now;

    public override long TimeOfDay => live.TimeOfDay;

    public override Dot Dot => live.Dot;

    public override Random Random => live.Random;

    public override Origin Origin => live.Origin;

    public override bool IsAlone => live.IsAlone;

    public override long ArrivedThrough => live.ArrivedThrough;

    public override int Databases => live.Databases;

    public override int? Database
    {
        get => live.Database;
        set => live.Database = value ?? 0;
    }

    public override IReadOnlyList<KeyType> Types => live.Types;

    public override long WorkingBytes => live.WorkingBytes;

    public override long KeyCount => throw new NotStageableException();

    public StagedListing Listing => new(live, _slots);

    protected SlicedCall Live => live;

    /// <summary>The stored names of the keys that have been opened.</summary>
    protected IEnumerable<byte[]> Names => _slots.Keys;

    /// <summary>The innermost command that is running.</summary>
    protected StagedStep Step { get; set; } = new(Depth: 0);

    public override void RenewDot() => live.RenewDot();

    public override Stream CreateScratchFile() => live.CreateScratchFile();

    public override Key Open(ReadOnlySpan<byte> name)
    {
        byte[] stored = live.StoredNameOf(name);
        if (!_slots.TryGetValue(stored, out StagedSlot? slot))
        {
            _memory.Add(KeyBytes + stored.Length);
            _slots[stored] = slot = new StagedSlot(stored, new LiveKey(live, stored));
        }

        if (Step.IsReading && slot.Top.Type is null)
        {
            Notify(KeyspaceEvents.KeyMiss, "keymiss", name);
        }

        return new Key(this, name, slot);
    }

    public override bool TryOpenUnnamed(ReadOnlySpan<byte> name, out Key key)
    {
        key = Open(name);
        return true;
    }

    public override byte[] StoredNameOf(Key key) => SlotOf(key).Name;

    public override KeyType? TypeOf(Key key) => Reading(key).Type;

    public override long DeadlineOf(Key key) => Reading(key).Deadline;

    public override long Count(Key key, KeyType type) => Reading(key).Count(type);

    public override long CountOf(Key key, RecordKind kind) => Reading(key).CountOf(kind);

    public override bool TryGet(Key key, RecordKind kind, ReadOnlySpan<byte> element, out ElementValue value)
    {
        StagedRecord? record = Reading(key).Find(kind, element);
        value = record is { } found ? found.Value : default;
        return record is not null;
    }

    public override IReadOnlyList<CellDot> DotsOf(Key key, RecordKind kind, ReadOnlySpan<byte> element) => Reading(key).DotsOf(kind, element);

    public override bool HasAllUpTo(Key key, Dot dot) => IsAlone || live.HasAllUpTo(SlotOf(key).Live.Key, dot);

    public override int PagedLength(Key key, RecordKind kind) => Reading(key).PagedLength(kind);

    public override ReadOnlySpan<byte> ReadPart(Key key, RecordKind kind, int offset, int limit) => Reading(key).ReadPart(kind, offset, limit);

    public override ElementCursor Scan(Key key, RecordKind kind, ReadOnlySpan<byte> from, bool reverse) => Reading(key).Scan(kind, from, reverse);

    public override ElementCursor? ScanInserted(Key key, RecordKind kind) => Reading(key).ScanInserted(kind);

    public override ElementCursor ScanFrom(Key key, RecordKind kind, ulong position) => Reading(key).ScanFrom(kind, position);

    public override ElementCursor ScanAt(Key key, RecordKind kind, long index) => Reading(key).ScanAt(kind, index);

    public override ElementCursor? Draw(Key key, RecordKind kind) =>
        CountOf(key, kind) is > 0 and long count && ScanAt(key, kind, Random.NextInt64(count)) is var walk && walk.MoveNext() ? walk : null;

    public override long RankOf(Key key, RecordKind kind, ReadOnlySpan<byte> element) => Reading(key).RankOf(kind, element);

    public override bool TryStream(Key key, RecordKind kind, ElementRange range, ElementAnswer answer, bool mayFollow) => false;

    public override long HeldBytes(Key key) => live.HeldBytes(SlotOf(key).Live.Key) + (Reading(key) is StagedKey ? ScratchTree.WalkBytes : 0);

    /// <remarks>Staged rows count as being on disk.</remarks>
    public override long MemoryBytes(Key key) => live.MemoryBytes(SlotOf(key).Live.Key) + (SlotOf(key).Top is StagedKey ? KeyBytes : 0);

    public override long IdleMilliseconds(Key key) => SlotOf(key).Top is LiveKey unchanged ? live.IdleMilliseconds(unchanged.Key) : 0;

    public override int? FrequencyOf(Key key) => live.FrequencyOf(SlotOf(key).Live.Key);

    public override bool Put(Key key, RecordKind kind, ReadOnlySpan<byte> element, ReadOnlySpan<byte> payload, PutOptions options)
    {
        // A value is replaced without being read.
        bool isSingle = _area.IsSingle(kind);
        StagedKey staged = Writing(key, changesElements: !isSingle);
        StagedRow old = options.IsNew || (isSingle && kind.Merge is null) ? default : staged.Read(kind, element);
        bool isNew = isSingle ? staged.Type?.Kind != kind : old.Record is null;
        long deadline = !options.KeepDeadline ? options.Deadline : isSingle ? staged.Deadline : old.Record?.Deadline ?? Cell.NoDeadline;
        if (isSingle && EndsAtOnce(deadline))
        {
            Delete(key);
            return isNew;
        }

        Step.HasWrittenExpired |= EndsAtOnce(deadline);
        byte[] merged = kind.Merge is not null && old.Record is { } before ? MergedPayloads.Of(kind, before.Payload.Span, payload) : payload.ToArray();
        staged.Write(kind, element, old, new StagedRecord(merged, Counter: null, deadline, Dot, State: options.State));
        staged.SetDeadline(isSingle ? deadline : staged.Deadline);
        return isNew;
    }

    public override bool NeedsParts(Key key, RecordKind kind, int length) => live.NeedsParts(SlotOf(key).Live.Key, kind, length);

    public override void PutPart(Key key, RecordKind kind, int offset, ReadOnlySpan<byte> part, int length) => Writing(key).WritePart(kind, offset, part);

    public override bool TryPatch(Key key, RecordKind kind, int offset, ReadOnlySpan<byte> bytes, PatchKind meaning)
    {
        KeyLayer layer = SlotOf(key).Top;
        bool isLong = layer.PagedLength(kind) > 0;
        StagedRecord? whole = isLong ? null : layer.Find(kind, default);
        bool patchesLive = layer.ShowsLive && (isLong || whole?.Payload.Length > ValuePatches.WholeBytesMax) && live.MayPatch(SlotOf(key).Live.Key, meaning);
        if (!isLong && !patchesLive && (layer.ShowsLive || whole is not { Counter: null } own || Math.Max(own.Payload.Length, offset + bytes.Length) <= Limits.ValuePartBytes))
        {
            return false;
        }

        StagedKey staged = Writing(key);
        if (layer.ShowsLive && !patchesLive)
        {
            staged.TakeOver(kind);
        }

        staged.Patch(kind, offset, bytes, meaning);
        return true;
    }

    public override void Increment(Key key, RecordKind kind, ReadOnlySpan<byte> element, CounterSum amount)
    {
        StagedKey staged = Writing(key, changesElements: true);
        StagedRow old = staged.Read(kind, element);

        // In a cluster, a new counter adds to one that a peer creates meanwhile.
        bool isAdded = !IsAlone && (!_area.IsSingle(kind) || SlotOf(key).Live.Type is null);
        StagedRecord record = old.Record ?? StagedRecord.Empty with { Added = isAdded ? default(CounterSum) : null };
        staged.Write(kind, element, old, record with { Counter = record.Counter + amount ?? amount, Added = record.Added + amount });
    }

    public override bool Amend(Key key, RecordKind kind, ReadOnlySpan<byte> element, ReadOnlySpan<byte> payload)
    {
        byte[] amendment = payload.ToArray();
        return Change(key, kind, element, record => record with
        {
            Payload = MergedPayloads.Of(kind, record.Payload.Span, amendment),

            // A put would survive a peer's removal of the live element.
            Amendment = IsAlone || record.Added is null ? default : amendment,
            Added = IsAlone ? null : record.Added,
        });
    }

    public override bool SetElementDeadline(Key key, RecordKind kind, ReadOnlySpan<byte> element, long deadline) =>
        Change(key, kind, element, record => EndsAtOnce(deadline) ? null : record with { Deadline = deadline });

    public override bool Remove(Key key, RecordKind kind, ReadOnlySpan<byte> element) =>
        _area.IsSingle(kind) ? Delete(key) : Change(key, kind, element, static _ => null);

    /// <remarks>Only types that are not staged in a cluster use it.</remarks>
    public override bool RemoveFinally(Key key, RecordKind kind, ReadOnlySpan<byte> element) => Remove(key, kind, element);

    public override void RemoveAt(Key key, RecordKind kind, ElementCursor walk) => Remove(key, kind, walk.Element);

    public override bool Delete(Key key)
    {
        bool existed = key.Exists;
        if (SlotOf(key).Top.Type is not null)
        {
            Writing(key).Delete();
        }

        return existed;
    }

    public override void SetDeadline(Key key, long deadline)
    {
        if (EndsAtOnce(deadline))
        {
            Delete(key);
        }
        else
        {
            Writing(key).SetDeadline(deadline);
        }
    }

    public override void Copy(Key source, Key destination)
    {
        KeyLayer from = Reading(source);
        KeyType type = NotStageableException.Check(from.Type!, IsAlone);
        if (from.PagedLength(type.Kind) is > 0 and int length && NeedsParts(destination, type.Kind, length))
        {
            StagedWrites.CopyParts(from, destination, type.Kind, length);
        }
        else if (type.IsSingle)
        {
            KeyCopying.CopyRecord(source, from.Find(type.Kind, default)!.Value.Value, destination, type.Kind, default, isSingle: true);
        }
        else
        {
            foreach (RecordKind kind in type.Kinds)
            {
                for (ElementCursor walk = from.ScanInserted(kind) ?? from.Scan(kind, default, reverse: false); walk.MoveNext();)
                {
                    KeyCopying.CopyRecord(source, walk.Value, destination, kind, walk.Element, isSingle: false);
                }
            }
        }

        SetDeadline(destination, from.Deadline);
    }

    public override void Memoize(Key key, RecordKind kind, int at, ReadOnlySpan<byte> derived)
    {
    }

    /// <summary>The slices leave a key as just used.</summary>
    public override void Touch(Key key, long idleMilliseconds = 0)
    {
    }

    public override long CountClusterKeys(int database) => Listing.Count(database);

    public override ulong ScanCluster(ulong cursor, long count, ReadOnlySpan<byte> pattern, KeyVisitor visit) => Listing.Scan(cursor, count, pattern.ToArray(), visit);

    public override byte[]? RandomKey() => Listing.Draw();

    /// <remarks>Its callers address partitions by cursor, and created keys have no place in that order.</remarks>
    public override ulong ScanKeys(ulong cursor, long count, KeyVisitor visit) => throw new NotStageableException();

    public override void FlushAll() => throw new NotStageableException();

    public override void SwapDatabases(int first, int second) => throw new NotStageableException();

    public override KeyWatch? Watch(Key key) => throw new NotStageableException();

    protected override long RangeTombstoneThreshold(Key key, RecordKind kind) => RangeElementsMin;

    protected override void WriteRangeTombstone(Key key, RecordKind kind, ReadOnlySpan<byte> first, ReadOnlySpan<byte> last, long count)
    {
        for (ElementCursor walk = key.Scan(kind, first); count-- > 0 && walk.MoveNext();)
        {
            Remove(key, kind.Indexed ?? kind, walk.Element[(kind.Indexed?.Index!.NameOffset ?? 0)..]);
        }
    }

    /// <summary>Ends the current step's layers: keeps their writes for the step around it, or drops them.</summary>
    protected void EndLayers(StagedStep? outer)
    {
        foreach (StagedSlot slot in Step.Written)
        {
            var staged = (StagedKey)slot.Top;
            if (outer is null)
            {
                slot.Top = staged.Below;
                staged.Discard();
                continue;
            }

            if (Step.HasWrittenExpired)
            {
                staged.RemoveExpired(this);
            }

            staged.DeleteIfEmpty();
            if (staged.Below is not StagedKey below || below.Depth < outer.Depth)
            {
                outer.Written.Add(slot);
            }

            slot.Top = staged.Commit();
        }

        Step.Written.Clear();
    }

    /// <summary>Writes the result of the transaction to the redo file.</summary>
    protected void WriteRedo()
    {
        live.ExpectKeys(Step.Written.Count);
        int created = 0;
        foreach (StagedSlot slot in Step.Written)
        {
            new StagedWrites(live, (StagedKey)slot.Top, slot.Live).Write();
            if (slot.IsCreated)
            {
                live.Notices.AddNew(created++, slot.Name);
            }
        }
    }

    private static StagedSlot SlotOf(Key key) => (StagedSlot)key.Handle;

    private KeyLayer Reading(Key key) => SlotOf(key).Top is StagedKey staged && Step.HidesOwnWrites && staged.Depth == Step.Depth ? staged.Below : SlotOf(key).Top;

    private StagedKey Writing(Key key, bool changesElements = false)
    {
        StagedSlot slot = SlotOf(key);
        if (slot.Top is not StagedKey staged || staged.Depth < Step.Depth)
        {
            slot.Top = staged = new StagedKey(_area, slot.Top, Step.Depth);
            Step.Written.Add(slot);
        }

        if (changesElements)
        {
            staged.DetachFromExpiringElements();
        }

        return staged;
    }

    private bool Change(Key key, RecordKind kind, ReadOnlySpan<byte> element, Func<StagedRecord, StagedRecord?> change)
    {
        StagedKey staged = Writing(key, changesElements: true);
        if (staged.Read(kind, element) is not { Record: { } record } old)
        {
            return false;
        }

        StagedRecord? changed = change(record);
        staged.Write(kind, element, old, changed);
        if (changed is null && !Step.HidesOwnWrites)
        {
            staged.DeleteIfEmpty();
        }

        return true;
    }
}
