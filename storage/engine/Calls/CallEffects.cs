using System.Runtime.CompilerServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// What a running call has done so far: the deltas it will journal, and how to take everything back. Changes are made
/// in place, inside the locks of the call's shards, so the call reads its own writes; nobody else sees them before
/// they are committed, because nobody else gets in.
/// </summary>
/// <param name="data">The data.</param>
/// <param name="tombstones">What records hold that no reader sees.</param>
/// <param name="sums">Follows the changes, for keys that the digests of the data do not count yet.</param>
internal sealed class CallEffects(KeyspaceData data, Tombstones tombstones, PartitionTable? sums = null)
{
    /// <summary>Longer values are replaced rather than overwritten, so taking back needs no copy.</summary>
    private const int OverwriteBytesMax = 1024;

    private const int ChangesKept = 1024;

    /// <summary>Room is asked for whenever a call has filled a collection with so many more elements.</summary>
    private const int FilledAtOnce = 1024;

    private readonly KeyTypeCatalog _types = data.Types;
    private readonly PartitionTable _sums = sums ?? data.Partitions;
    private readonly RecordDigests _digests = new(data.Types);
    private readonly RecordWriter _saved = new();

    /// <summary>The suffixes of changed elements, each with the payload that was overwritten, if one was.</summary>
    private readonly RecordWriter _savedElements = new();
    private readonly List<PatchedValue.Undo> _savedPatches = [];
    private readonly List<(CounterSlot Slot, Stamp Version)> _savedSlots = [];
    private readonly List<(StoredValue[]? Source, StoredValue[]? Destination)> _savedValues = [];
    private readonly RecordWriter _indexWas = new(64);
    private readonly RecordWriter _indexIs = new(64);
    private readonly List<KeyEntry> _trimmed = [];
    private readonly UndoSteps _undo = new();
    private Dictionary<KeyEntry, ulong> _changes = [];

    // The step that takes back all that is done to the elements of a collection from now on; -1 for none.
    private int _filling = -1;
    private int _filled;

    // The length of the body at which the heap is checked next.
    private long _checkAt = HeapRoom.AskFrom;

    // The key of the last record, if the next one may omit it.
    private KeyEntry? _sharedKey;

    /// <summary>The records of the entry to be.</summary>
    public RecordWriter Body { get; } = new();

    public int Records { get; set; }

    /// <summary>Why a record of the entry to be must not be written yet, as an error; null when all may.</summary>
    public byte[]? Refusal { get; set; }

    /// <summary>Keys changed, each once.</summary>
    public List<KeyEntry> Touched { get; } = [];

    /// <summary>Records that now hold what a reader does not see, to be forgotten some time later.</summary>
    public List<(KeyEntry Entry, byte[] Suffix)> Tombstones { get; } = [];

    /// <summary>Keys that the change before this one has given other content; see <see cref="ChangeCommit.Conclude"/>.
    /// </summary>
    public List<TouchedKey> Changed { get; } = [];

    /// <summary>The newest timestamp of the peer's stream entry that is being joined. Zero stands for a change made now.</summary>
    public Stamp Streamed { get; set; }

    /// <summary>The keys that have exchanged their collections or page rows, with the source's former digest seed.</summary>
    public List<(KeyEntry Source, KeyEntry Destination, long Seed)> Swaps { get; } = [];

    public bool IsEmpty => Records == 0 && Touched.Count == 0;

    /// <summary>Asked before a call takes much; nobody is while it is not given.</summary>
    public HeapRoom? Room
    {
        set => _undo.Room = _savedElements.Room = Body.Room = value;
    }

    public PayloadRooms Payloads { get; } = new();

    public WriteLimit Limit { get; } = new(data);

    /// <summary>Has a call rolled back that conflicts with <see cref="HiddenRanges"/>; false if the change must stand.</summary>
    public Predicate<KeyEntry>? AwaitSweep { get; set; }

    /// <summary>What was there before each step.</summary>
    public UndoSteps Steps => _undo;

    /// <summary>The element that a step changed.</summary>
    public ReadOnlySpan<byte> SuffixOf(in UndoStep step) => _savedElements.Written.Slice(step.SavedAt, step.SuffixLength);

    /// <summary>What a step patched.</summary>
    public PatchedValue.Undo PatchOf(in UndoStep step) => _savedPatches[step.SavedAt];

    /// <summary>Why a record of some kind must not be written yet, as an error; null when it may be.</summary>
    public byte[]? RefusalOf(byte tag) => data.Kinds.RefusalOf(tag);

    /// <summary>Begins a record in <see cref="Body"/>; see <see cref="JournalEntry.BeginRecord"/>.</summary>
    public int BeginRecord(KeyEntry key, byte tag, ReadOnlySpan<byte> element)
    {
        bool repeatsKey = key == _sharedKey;
        if (!repeatsKey)
        {
            _sharedKey = key;
        }

        return JournalEntry.BeginRecord(Body, key.Partition, key.NameSpan, tag, element, repeatsKey);
    }

    /// <summary>Makes the next record name its key, so that the body can be read from there.</summary>
    public void EndKey() => _sharedKey = null;

    /// <summary>Replaces the single record of a key; the new payload is copied.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public void SetValue(KeyEntry entry, byte tag, Dot dot, ReadOnlySpan<byte> payload, long deadline)
    {
        ref RecordState state = ref entry.Value;
        byte[]? room = state.Payload;
        bool isOverwritten = Fits(state, payload, entry.IsBorrowed);
        if (!isOverwritten)
        {
            // Before anything changes: there may be no memory for it.
            room = payload.Length < KeyBlock.CompactBytesMax && LoanOf(entry) is { } loan ? loan.TakeRoom(payload.Length) : Allocate(payload.Length);
        }

        ref UndoStep step = ref Remember(entry, UndoKind.Value);
        step.State = state;
        step.SavedAt = -1;
        ulong address = RecordDigests.AddressOf(entry, [tag]);
        step.Change = state.IsEmpty ? 0 : _digests.Of(address, tag, state);
        if (isOverwritten)
        {
            step.SavedAt = _saved.Length;
            _saved.WriteBytes(state.Visible);
        }

        payload.CopyTo(room);
        state.Cell = null;
        state.Payload = room;
        state.Length = payload.Length;
        state.Origin = dot.Origin;
        (state.Stamp, state.Generation) = (dot.Stamp, Stamp.Zero);
        state.Deadline = deadline;
        state.DeadlineStamp = deadline == Cell.NoDeadline ? Stamp.Zero : dot.Stamp;
        step.Change ^= _digests.Of(address, tag, state);
        Toggle(entry, step.Change);
    }

    /// <summary>Replaces the single record of a key by another state.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public void SetValue(KeyEntry entry, byte tag, in RecordState state)
    {
        ref UndoStep step = ref Remember(entry, UndoKind.Value);
        step.State = entry.Value;
        step.SavedAt = -1;
        step.Change = _digests.ChangeOf(entry, [tag], entry.Value, state);
        entry.Value = state;
        Toggle(entry, step.Change);
        Mark(entry, state, [tag]);
    }

    /// <summary>Joins a patch into a live dot of a key's single record: the first into a copy, all others in place.
    /// </summary>
    public void PatchValue(KeyEntry entry, byte tag, in CellDot value, Patch patch)
    {
        if (value.Paged is not null || (patch.Length - value.Length >= Math.Max(value.Length, Limits.ValueGapBytesMax) && data.ValuePages.CanPage(value)))
        {
            PatchPages(entry, tag, value, patch);
            return;
        }

        if (patch.Length >= HeapRoom.AskFrom && patch.Length > (value.Patched?.Bytes.Array!.Length ?? 0))
        {
            // With revisions and room to grow, or with the copy that is joined.
            _undo.Room?.Take(2L * patch.Length);
        }

        if (value.Patched is not { } patched)
        {
            Cell cell = entry.Value.ToCell();
            cell.AddDot(new CellDot(value.Origin, value.Stamp, DotState.Added, default) { Patch = patch });
            SetValue(entry, tag, RecordState.From(cell));
            return;
        }

        // Before anything changes: there may be no memory for a step.
        _undo.Prepare();
        _savedPatches.EnsureCapacity(_savedPatches.Count + 1);
        ulong address = RecordDigests.AddressOf(entry, [tag]);
        ulong before = _digests.Of(address, tag, entry.Value);
        _savedPatches.Add(patched.Apply(patch));
        ref UndoStep step = ref Remember(entry, UndoKind.Patch);
        (step.State, step.SavedAt) = (entry.Value, _savedPatches.Count - 1);
        if (entry.Value.Dot == value.Dot && entry.Value.Edited is null)
        {
            (entry.Value.Payload, entry.Value.Length) = (patched.Bytes.Array, patched.Bytes.Count);
        }

        step.Change = before ^ _digests.Of(address, tag, entry.Value);
        Toggle(entry, step.Change);
    }

    /// <summary>Advances the writer's own slot of a key's single record in place.</summary>
    public void SetSlot(KeyEntry entry, byte tag, in CounterSlot before, in CounterSlot after)
    {
        Cell cell = entry.Value.Cell!;
        ref UndoStep step = ref Remember(entry, UndoKind.Slot);
        step.SavedAt = _savedSlots.Count;
        _savedSlots.Add((before, cell.Version));
        ulong address = RecordDigests.AddressOf(entry, [tag]);
        step.Change = _digests.Of(address, tag, entry.Value);
        cell.ReplaceSlot(after, Stamp.Max(cell.Version, after.Updated));
        step.Change ^= _digests.Of(address, tag, entry.Value);
        Toggle(entry, step.Change);
    }

    /// <summary>Replaces one element of a collection.</summary>
    public void SetElement(KeyEntry entry, ReadOnlySpan<byte> suffix, in RecordState state)
    {
        ElementTree.Position at = entry.Elements?.Tree.Find(suffix) ?? default;
        SetElement(entry, suffix, at, at.IsValid ? at.State : default, state);
    }

    /// <summary>Replaces one element of a collection.</summary>
    /// <param name="entry">The key.</param>
    /// <param name="suffix">The element's suffix.</param>
    /// <param name="at">Where the element was found, or was not.</param>
    /// <param name="was">What was there; not a reference into the collection.</param>
    /// <param name="state">What it is to be.</param>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public void SetElement(
        KeyEntry entry, ReadOnlySpan<byte> suffix, ElementTree.Position at, in RecordState was, in RecordState state)
    {
        if (entry.Elements is not { } elements)
        {
            elements = ElementsOf(entry);
            at = elements.Tree.Find(suffix);
        }

        RememberElement(entry, suffix, was, elements.Knows(at, suffix), state);
        elements.Set(suffix, at, state, _types.KindOf(suffix[0]) is { IsQueued: true });
        Derive(entry, suffix, was, state);
        if (elements is { Restamp.IsProvisional: true, IsVisible: false, MayHide: false, HasEndedLife: false })
        {
            DropProvisionalDigest(entry);
        }
    }

    /// <summary>Writes a record into the place of the one of a packed element, if it is as long: then nothing is
    /// allocated.</summary>
    /// <param name="entry">The key.</param>
    /// <param name="suffix">The element's suffix.</param>
    /// <param name="at">The element; nobody reads its old value any more, and no index is made of it.</param>
    /// <param name="was">Its record, with an empty payload.</param>
    /// <param name="old">Its payload.</param>
    /// <param name="head">The new record, with an empty payload.</param>
    /// <param name="payload">The payload.</param>
    /// <returns>False when it has to be replaced.</returns>
    public bool TryOverwriteElement(
        KeyEntry entry,
        ReadOnlySpan<byte> suffix,
        ElementTree.Position at,
        in RecordState was,
        ReadOnlySpan<byte> old,
        in RecordState head,
        ReadOnlySpan<byte> payload)
    {
        // Before anything changes: there may be no memory for a step.
        _undo.Prepare();
        int savedAt = _savedElements.Length;
        _savedElements.WriteBytes(suffix);
        _savedElements.WriteBytes(old);
        int length = old.Length;
        if (!entry.Elements!.TryOverwrite(suffix, at, head, payload))
        {
            _savedElements.Truncate(savedAt);
            return false;
        }

        ref UndoStep step = ref Remember(entry, UndoKind.OverwrittenElement);
        (step.SavedAt, step.SuffixLength, step.WasKnown) = (savedAt, suffix.Length, true);
        step.State = was;
        step.Change = _digests.ChangeOf(entry, suffix, was, head);
        if (!was.IsCounter)
        {
            step.State.Length = length;
        }

        ToggleElement(entry, suffix, step.Change);
        return true;
    }

    /// <summary>Adds an element that nobody can have added before.</summary>
    /// <param name="entry">The key.</param>
    /// <param name="suffix">The element's suffix.</param>
    /// <param name="state">What it is to be.</param>
    public void AddElement(KeyEntry entry, ReadOnlySpan<byte> suffix, in RecordState state)
    {
        Collection elements = ElementsOf(entry);
        RecordState absent = default;
        RememberElement(entry, suffix, absent, wasKnown: true, state);
        elements.Add(suffix, state);
        Derive(entry, suffix, absent, state);
    }

    /// <summary>Replaces a collection's time-to-live register.</summary>
    public void SetRegister(KeyEntry entry, in RecordState state)
    {
        Collection elements = ElementsOf(entry);
        ReadOnlySpan<byte> suffix = [StorageKeys.RegisterTag];
        ref UndoStep step = ref Remember(entry, UndoKind.Register);
        step.State = elements.Register;
        step.Change = _digests.ChangeOf(entry, suffix, elements.Register, state);
        if (state.Deadline == Cell.NoDeadline)
        {
            data.DeletedTtls.Note(entry.Partition, elements.Register.Deadline);
        }

        elements.Register = state;
        ToggleElement(entry, step.Change);
        if (state.Cell is { HasMarkers: true })
        {
            Tombstones.Add((entry, suffix.ToArray()));
            Limit.RowBytes += LargeKeyLimits.ResetNameCost(entry.Name);
        }
    }

    /// <summary>Replaces a record of a key, whichever it is.</summary>
    public void Set(KeyEntry entry, ReadOnlySpan<byte> suffix, in RecordState state)
    {
        if (suffix[0] == StorageKeys.RegisterTag)
        {
            SetRegister(entry, state);
        }
        else if (suffix[0] == _types.Single?.Kind.Tag)
        {
            SetValue(entry, suffix[0], state);
        }
        else
        {
            SetElement(entry, suffix, state);
        }
    }

    /// <summary>Empties a collection of all that is there. What was removed before it arrived stays removed.</summary>
    public void EmptyElements(KeyEntry entry)
    {
        List<StoredElement> left = TombstonesOf(entry);
        DropElements(entry);
        foreach ((byte[] suffix, RecordState state) in left)
        {
            Set(entry, suffix, state);
        }
    }

    /// <summary>The same, but the elements move to a hidden key. The move is announced to <see cref="HeadMoves"/>.</summary>
    public void RetireElements(KeyEntry entry, KeyEntry retired)
    {
        List<StoredElement> left = TombstonesOf(entry);
        SetRegister(entry, default);
        SetRegister(retired, default);
        SwapElements(entry, retired);
        HeadMove.ShareRows(data, entry, retired);

        // Those who read the undo steps learn that the key was emptied.
        DropElements(entry);
        left.ForEach(record => Set(entry, record.Suffix, record.State));
    }

    /// <summary>What outlives a delete of a collection.</summary>
    public List<StoredElement> TombstonesOf(KeyEntry entry) => tombstones.Of(entry, Tombstones);

    /// <summary>Removes all content of a key whose time is up, as if it had never been.</summary>
    public void Vanish(KeyEntry entry)
    {
        if (!entry.Value.IsEmpty)
        {
            SetValue(entry, _types.Single!.Kind.Tag, entry.Value.Tombstones);
        }

        if (entry.Elements is not null)
        {
            EmptyElements(entry);
        }
    }

    /// <summary>Forgets all this node has of a key: others keep it.</summary>
    public void Drop(KeyEntry entry)
    {
        if (!entry.Value.IsEmpty)
        {
            SetValue(entry, _types.Single!.Kind.Tag, default(RecordState));
        }

        if (entry.Elements is not null)
        {
            DropElements(entry);
        }
    }

    /// <summary>Exchanges a collection for an empty one. Both keys are touched, and have no register.</summary>
    public void SwapElements(KeyEntry source, KeyEntry destination)
    {
        Collection moved = source.Elements!;
        source.Keep();
        destination.Keep();
        _filling = -1;
        Swaps.EnsureCapacity(Swaps.Count + 1);
        Remember(source, UndoKind.Swapped).Change = moved.DigestSum;
        Swaps.Add((source, destination, moved.DigestSeed));
        Swap(source, destination, moved.DigestSeed == 0 ? source.DigestSeed : moved.DigestSeed);
    }

    /// <summary>Exchanges the page rows of two keys. Those of a moved value get its new dot; the next checkpoint deletes the others.</summary>
    public void SwapStoredValues(KeyEntry source, KeyEntry destination, Dot moved, Dot dot)
    {
        StoredValue[]? taken = source.StoredValues?.Select(value => value with { Dot = value.Dot == moved ? dot : default }).ToArray();
        StoredValue[]? replaced = destination.StoredValues?.Select(static value => value with { Dot = default }).ToArray();
        Swaps.EnsureCapacity(Swaps.Count + 1);
        _savedValues.EnsureCapacity(_savedValues.Count + 1);
        Remember(source, UndoKind.SwappedPages).SavedAt = _savedValues.Count;
        Swaps.Add((source, destination, 0));
        _savedValues.Add((source.StoredValues, destination.StoredValues));
        (source.StoredValues, destination.StoredValues) = (replaced, taken);
    }

    /// <summary>Gives the collection that has just moved to a key a provisional digest under that name.</summary>
    public void SetProvisionalDigest(KeyEntry entry, ulong digest)
    {
        Collection elements = entry.Elements!;
        ulong change = Remember(entry, UndoKind.Restamped).Change = elements.DigestSum ^ digest;
        elements.DigestSeed = 0;
        ToggleElement(entry, change);
    }

    /// <summary>Lets the entry begin with what was written last.</summary>
    /// <param name="from">Where that begins.</param>
    public void PutFirst(int from)
    {
        byte[] last = Body.Written[from..].ToArray();
        Span<byte> all = Body.At(0, Body.Length);
        all[..from].CopyTo(all[last.Length..]);
        last.CopyTo(all);
    }

    /// <summary>Tells nobody of what the call has done so far: a mistake that tests plant.</summary>
    public void Withhold()
    {
        Body.Clear();
        EndKey();
        Records = 0;
    }

    /// <summary>Where the call stands, so that what comes can be taken back alone.</summary>
    public CallSavepoint Save()
    {
        _filling = -1;
        return new CallSavepoint(_undo.Count, Body.Length, Records, Touched.Count);
    }

    /// <summary>Takes everything back, newest first.</summary>
    public void Undo()
    {
        UndoTo(default);
        Reset();
    }

    /// <summary>Takes back what came after a savepoint, newest first. A digest change is its own opposite.</summary>
    public void UndoTo(CallSavepoint savepoint)
    {
        _filling = -1;
        for (int i = _undo.Count - 1; i >= savepoint.Steps; i--)
        {
            ref UndoStep step = ref _undo[i];
            KeyEntry entry = step.Entry;
            switch (step.Kind)
            {
                case UndoKind.Value:
                    if (step.SavedAt >= 0)
                    {
                        _saved.Written.Slice(step.SavedAt, step.State.Length).CopyTo(step.State.Payload);
                    }

                    entry.Value = step.State;
                    Toggle(entry, step.Change);
                    break;
                case UndoKind.Patch:
                    _savedPatches[step.SavedAt].Restore();
                    entry.Value = step.State;
                    Toggle(entry, step.Change);
                    break;
                case UndoKind.Slot:
                    (CounterSlot slot, Stamp version) = _savedSlots[step.SavedAt];
                    entry.Value.Cell!.ReplaceSlot(slot, version);
                    Toggle(entry, step.Change);
                    break;
                case UndoKind.Element when !step.WasKnown:
                    entry.Elements!.Forget(SuffixOf(step));
                    ToggleElement(entry, SuffixOf(step), step.Change);
                    break;
                case UndoKind.OverwrittenElement:
                    step.State.Payload = step.State.IsCounter
                        ? null
                        : _savedElements.Written.Slice(step.SavedAt + step.SuffixLength, step.State.Length).ToArray();
                    goto case UndoKind.Element;
                case UndoKind.Element:
                    entry.Elements!.Set(SuffixOf(step), step.State);
                    ToggleElement(entry, SuffixOf(step), step.Change);
                    break;
                case UndoKind.Filled:
                    entry.Elements!.RemoveAll();
                    ToggleElement(entry, step.Change);
                    break;
                case UndoKind.Swapped:
                    Swap(Swaps[^1].Destination, entry, Swaps[^1].Seed);
                    Swaps.RemoveAt(Swaps.Count - 1);
                    break;
                case UndoKind.SwappedPages:
                    (entry.StoredValues, Swaps[^1].Destination.StoredValues) = _savedValues[step.SavedAt];
                    Swaps.RemoveAt(Swaps.Count - 1);
                    break;
                case UndoKind.Restamped:
                    ToggleElement(entry, step.Change);
                    break;
                case UndoKind.Register:
                    entry.Elements!.Register = step.State;
                    ToggleElement(entry, step.Change);
                    break;
                default:
                    entry.Elements!.Restore(step.Content!);
                    Toggle(entry, step.Change);
                    break;
            }
        }

        foreach (KeyEntry entry in Touched.Skip(savepoint.Touched))
        {
            entry.IsTouched = false;
        }

        _undo.Truncate(savepoint.Steps);
        Touched.RemoveRange(savepoint.Touched, Touched.Count - savepoint.Touched);
        Body.Truncate(savepoint.Body);
        EndKey();
        Records = savepoint.Records;
    }

    /// <summary>Adds what a key contributes to the digest, after its slice was dropped.</summary>
    public void AddToDigest(KeyEntry entry)
    {
        Toggle(entry, DigestOf(entry));
    }

    /// <summary>Sums up by how much the digest of each key has changed: not at all when nothing live has.</summary>
    public Dictionary<KeyEntry, ulong> SumChanges()
    {
        if (_changes.Count > ChangesKept)
        {
            // Clearing it would cost as much ever after.
            _changes = [];
        }

        _changes.Clear();
        for (int i = 0; i < _undo.Count; i++)
        {
            ref readonly UndoStep step = ref _undo[i];
            _changes[step.Entry] = _changes.GetValueOrDefault(step.Entry) ^ step.Change;
        }

        foreach (KeyEntry entry in _trimmed)
        {
            _changes[entry] = ulong.MaxValue;
        }

        return _changes;
    }

    /// <summary>Notes that readers see a key change although its digest does not, as by a range tombstone.</summary>
    public void NoteTrimmed(KeyEntry entry)
    {
        Touch(entry);
        _trimmed.Add(entry);
    }

    /// <summary>Notes that something of a key has changed besides its records.</summary>
    public void Touch(KeyEntry entry)
    {
        if (!entry.IsTouched)
        {
            entry.IsTouched = true;
            Touched.Add(entry);
        }
    }

    /// <summary>Starts over for the next call.</summary>
    public void Reset()
    {
        if (_undo.Count > 0)
        {
            _undo.Truncate(0);
        }

        if (_savedSlots.Count > 0)
        {
            _savedSlots.Clear();
        }

        if (_savedPatches.Count > 0)
        {
            _savedPatches.Clear();
        }

        if (Swaps.Count + _savedValues.Count > 0)
        {
            Swaps.Clear();
            _savedValues.Clear();
        }

        _saved.Clear();
        _savedElements.Clear();
        Payloads.Clear();
        _checkAt = HeapRoom.AskFrom;
        _filling = -1;
        _trimmed.Clear();
        Tombstones.Clear();
        Touched.Clear();
        Body.Clear();
        EndKey();
        Records = 0;
        Refusal = null;
    }

    /// <summary>Joins a patch into a paged value. One that is still whole is split first, so that a long gap takes no memory.</summary>
    private void PatchPages(KeyEntry entry, byte tag, in CellDot value, Patch patch)
    {
        RecordState state = value.Paged is null ? data.ValuePages.Split(entry, value) : entry.Value;
        state.TryGetLive(value.Dot, out CellDot paged);
        ulong address = RecordDigests.AddressOf(entry, [tag]);
        ulong before = _digests.Of(address, tag, entry.Value);

        // Before anything changes: there may be no memory for a step.
        _undo.Prepare();
        _savedPatches.EnsureCapacity(_savedPatches.Count + 1);
        _savedPatches.Add(paged.Paged!.Apply(patch));
        Touch(entry);
        ref UndoStep step = ref _undo.Add();
        (step.Entry, step.Kind, step.State, step.SavedAt) = (entry, UndoKind.Patch, entry.Value, _savedPatches.Count - 1);
        entry.Value = state.Dot == value.Dot ? state with { Length = paged.Length } : state;
        step.Change = before ^ _digests.Of(address, tag, entry.Value);
        Toggle(entry, step.Change);
    }

    private void Swap(KeyEntry from, KeyEntry to, long seed)
    {
        Collection moved = from.Elements!;
        Toggle(from, moved.DigestSum);
        Toggle(to, moved.DigestSum);
        (from.Elements, to.Elements, moved.DigestSeed) = (to.Elements, moved, seed);
    }

    /// <summary>A key without elements must leave nothing in the digest of its partition when it goes.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private void DropProvisionalDigest(KeyEntry entry)
    {
        ref UndoStep step = ref Remember(entry, UndoKind.Register);
        (step.State, step.Change) = (entry.Elements!.Register, entry.Elements.DigestSum ^ _digests.OfRegister(entry));
        ToggleElement(entry, step.Change);
    }

    /// <summary>Forgets all records of a collection, its tombstones too.</summary>
    public void DropElements(KeyEntry entry)
    {
        _filling = -1;
        ref UndoStep step = ref Remember(entry, UndoKind.Emptied);
        step.Change = entry.Elements!.DigestSum;
        data.DeletedTtls.Note(entry.Partition, entry.Elements.Register.Deadline);
        step.Content = entry.Elements.Empty(entry.IsFlushing);
        Toggle(entry, step.Change);
    }

    /// <summary>Whether a value may be written into the bytes of the one that a record has.</summary>
    private static bool Fits(in RecordState state, ReadOnlySpan<byte> payload, bool isBorrowed) =>
        state is { Cell: null, Payload: { } room } && payload.Length <= room.Length &&
        (isBorrowed ? room.Length <= 2 * KeyBlock.CompactBytesMax : room.Length <= Math.Min(OverwriteBytesMax, (payload.Length * 2) + 32)) &&
        !payload.Overlaps(room);

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void RememberElement(
        KeyEntry entry, ReadOnlySpan<byte> suffix, in RecordState was, bool wasKnown, in RecordState state)
    {
        ulong change = _digests.ChangeOf(entry, suffix, was, state);
        RememberElement(entry, suffix, was, wasKnown).Change ^= change;
        ToggleElement(entry, suffix, change);
        Mark(entry, state, suffix);
    }

    private ref UndoStep RememberElement(KeyEntry entry, scoped ReadOnlySpan<byte> suffix, in RecordState was, bool wasKnown)
    {
        if (_filling >= 0 && _undo[_filling].Entry == entry)
        {
            if (++_filled % FilledAtOnce == 0 || Body.Length >= _checkAt)
            {
                CheckRoom();
            }

            return ref _undo[_filling];
        }

        if (entry.Elements is { IsPaged: false, Tree.Count: 0, Restamp: null })
        {
            // A copy of a million elements would else need as many steps, each larger than its element.
            Remember(entry, UndoKind.Filled);
            (_filling, _filled) = (_undo.Count - 1, 0);
            return ref _undo[_filling];
        }

        int savedAt = _savedElements.Length;
        _savedElements.WriteBytes(suffix);
        ref UndoStep step = ref Remember(entry, UndoKind.Element);
        (step.SavedAt, step.SuffixLength, step.WasKnown) = (savedAt, suffix.Length, wasKnown);
        if (!was.IsEmpty)
        {
            step.State = was;
        }

        return ref step;
    }

    private void Derive(KeyEntry entry, ReadOnlySpan<byte> suffix, in RecordState was, in RecordState state)
    {
        if (entry.Elements!.Hidden?.Allow(entry.Elements, _types, suffix, was, state) == false && AwaitSweep?.Invoke(entry) != true)
        {
            entry.Elements.Hidden = null;
        }

        if (was.HasDeadline || state.HasDeadline)
        {
            DeriveDeadline(entry, suffix, was, state);
        }

        if (_types.KindOf(suffix[0]) is { Index: not null } kind)
        {
            DeriveIndex(entry, suffix, kind, was, state);
        }
    }

    /// <summary>Keeps the list of deadlines in step with an element.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private void DeriveDeadline(KeyEntry entry, ReadOnlySpan<byte> suffix, in RecordState was, in RecordState state)
    {
        long before = was.IsVisible ? was.Deadline : Cell.NoDeadline;
        long after = state.IsVisible ? state.Deadline : Cell.NoDeadline;
        if (before == after)
        {
            return;
        }

        if (before != Cell.NoDeadline)
        {
            RemoveDerived(entry, StorageKeys.ElementDeadline(before, suffix));
        }

        if (after != Cell.NoDeadline)
        {
            AddDerived(entry, StorageKeys.ElementDeadline(after, suffix));
        }
    }

    /// <summary>Keeps an index in step with an element.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private void DeriveIndex(
        KeyEntry entry, ReadOnlySpan<byte> suffix, RecordKind kind, in RecordState was, in RecordState state)
    {
        WriteIndexEntry(_indexWas, kind, suffix, was);
        WriteIndexEntry(_indexIs, kind, suffix, state);
        if (_indexWas.Written.SequenceEqual(_indexIs.Written))
        {
            return;
        }

        if (_indexWas.Length > 0)
        {
            RemoveDerived(entry, _indexWas.Written);
        }

        if (_indexIs.Length > 0)
        {
            AddDerived(entry, _indexIs.Written);
        }
    }

    /// <summary>Writes the suffix of an element's index entry; nothing if it is not visible.</summary>
    public static void WriteIndexEntry(
        RecordWriter writer, RecordKind kind, ReadOnlySpan<byte> suffix, in RecordState state)
    {
        writer.Clear();
        if (state.IsVisible)
        {
            writer.WriteByte(kind.Index!.Kind.Tag);
            kind.Index.WriteEntry(ElementSuffix.NameIn(kind, suffix), state.ToValue(), writer);
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void AddDerived(KeyEntry entry, ReadOnlySpan<byte> suffix)
    {
        Collection elements = entry.Elements!;
        ElementTree.Position at = elements.Tree.Find(suffix);

        // It is there already when what it is derived from is on disk, and was taken for absent.
        RememberElement(entry, suffix, Payloads.Read(at), elements.Knows(at, suffix));
        elements.Set(suffix, at, RecordState.Derived);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void RemoveDerived(KeyEntry entry, ReadOnlySpan<byte> suffix)
    {
        Collection elements = entry.Elements!;
        ElementTree.Position at = elements.Tree.Find(suffix);
        if (!elements.Knows(at, suffix))
        {
            // It is in the store, since what it is derived from was there.
            at = elements.Load(suffix, RecordState.Derived);
        }

        RememberElement(entry, suffix, RecordState.Derived, wasKnown: true);
        elements.Set(suffix, at, default);
    }

    private void Mark(KeyEntry entry, in RecordState state, ReadOnlySpan<byte> suffix)
    {
        // What the key's cut hides is covered by the key's own mark.
        if (state.IsHiding
            ? state.Cell!.HasMarkers || suffix[0] == _types.Single?.Kind.Tag || state.Cut > entry.Cut
            : state.IsTombstone)
        {
            Tombstones.Add((entry, suffix.ToArray()));
        }
    }

    private void Toggle(KeyEntry entry, ulong change)
    {
        if (entry.Role != KeyRole.Retired)
        {
            _sums.Toggle(entry.Space, entry.Partition, (ulong)entry.DigestSeed, change, Streamed);
        }
    }

    private void ToggleElement(KeyEntry entry, ReadOnlySpan<byte> suffix, ulong change)
    {
        entry.Elements!.Restamp?.NoteChange(suffix, change);
        ToggleElement(entry, change);
    }

    private void ToggleElement(KeyEntry entry, ulong change)
    {
        entry.Elements!.ToggleDigest(change);
        Toggle(entry, change);
    }

    /// <summary>What a key contributes to the digest, the same on every node.</summary>
    public ulong DigestOf(KeyEntry entry) => _digests.Of(entry);

    private BlockEntry? LoanOf(KeyEntry entry) => entry.IsBorrowed ? data.ShardOf(entry.Partition).Loans.Of(entry) : null;

    /// <summary>A key's collection, which is created if it has none.</summary>
    private Collection ElementsOf(KeyEntry entry) => entry.Elements ??= LoanOf(entry)?.TakeElements(isWritten: true) ?? new Collection(_types);

    private byte[] Allocate(int bytes) => bytes >= HeapRoom.AskFrom && _undo.Room is { } room
        ? room.Allocate(bytes)
        : GC.AllocateUninitializedArray<byte>(bytes);

    /// <summary>Memory grows with the body: each value in it is also copied into its key.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private void CheckRoom()
    {
        Limit.Check(Records, Body.Length);
        _undo.Room?.Take(HeapRoom.AskFrom);
        _checkAt = (long)Body.Length + HeapRoom.AskFrom;
    }

    private ref UndoStep Remember(KeyEntry entry, UndoKind kind)
    {
        if (Body.Length >= _checkAt)
        {
            CheckRoom();
        }

        _undo.Prepare();
        Touch(entry);
        ref UndoStep step = ref _undo.Add();
        step.Entry = entry;
        step.Kind = kind;
        return ref step;
    }
}

/// <summary>A point in a call that it can be taken back to.</summary>
internal readonly record struct CallSavepoint(
    int Steps, int Body, int Records, int Touched, int Events = 0, int Undos = 0, int Flushes = 0);
