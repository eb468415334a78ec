using System.Runtime.CompilerServices;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The records of a key that is not a single record: its elements, its register and what the store still has to be
/// told.
/// <para>
/// A resident collection has all its elements in the tree. A paged one has some: whatever changed since the last
/// checkpoint, and what was used lately. There an element without a record says that the store has none either, or
/// is yet to remove it. Counts and digest cover all elements in both cases.
/// </para>
/// </summary>
/// <param name="types">Knows the kinds of its elements.</param>
/// <param name="tree">The elements that it begins with.</param>
internal sealed class Collection(KeyTypeCatalog types, ElementTree? tree = null)
{
    private const int ObjectCost = 200;
    private const int TrimStep = 256;

    /// <summary>About what an element takes besides its suffix and payload, in a leaf or in a row.</summary>
    private const int ElementOverhead = 16;

    /// <summary>What the elements take at least that a step of <see cref="Trim"/> looks at.</summary>
    public const int TrimBytesAtLeast = TrimStep * ElementTree.ElementBytesMin;

    /// <summary>Elements from which on emptying removes a range of the store.</summary>
    private const int RangeAtLeast = 64;

    /// <summary>The same in bytes of their names, which would otherwise stay in memory until the next checkpoint.</summary>
    private const int RangeBytesAtLeast = 16 * 1024;

    private const int FilterRoomAtLeast = 256;

    /// <summary>Bytes ahead of the store from which on a checkpoint is worthwhile: what is written at once lies in memory twice more
    /// until the store has it. <see cref="DirtyRows"/> bounds the number of elements.</summary>
    private const int AheadBytesMax = 64 * 1024 * 1024;

    // Most collections are small and resident as a whole: they never need what is null here.
    private ResidentRanges? _residentRanges;
    private ElementPins? _pins;
    private RemovedElements? _removed;
    private CollectionRuns? _runs;

    private int _takenCount;
    private int _dirtyRows;
    private long _pagedBytes;
    private ElementCounts _visible;
    private byte[]? _hand;
    private StoredKeyFilter? _stored;

    // While set, the digest is computed under this seed when somebody asks for it.
    private long? _unsummed;
    private ulong _digestSum;
    private Stamp _oldest;

    /// <summary>Gets the suffix of each element that is about to be written or removed.</summary>
    public event Action<ReadOnlySpan<byte>>? Writing;

    /// <summary>The elements in memory; in a paged collection its weights and ranks mean nothing.</summary>
    public ElementTree Tree { get; private set; } = tree ?? new();

    /// <summary>Whether the store may have elements that the tree has not.</summary>
    public bool IsPaged { get; private set; }

    /// <summary>What calls have read of it since the clock hand last passed; see <see cref="CollectionPromotion"/>.</summary>
    public long ReadCost { get; set; }

    /// <summary>The <see cref="PayloadBytes"/> in the head row that it was read from; 0 if it had no element rows.</summary>
    public long StoredBytes { get; set; }

    /// <summary>How many visible elements lie where, once the collection is paged.</summary>
    public CollectionRuns Runs => _runs ??= new CollectionRuns();

    /// <summary>Whether a checkpoint may have something to write of them, or to remove.</summary>
    public bool HasRuns => _runs is { IsInUse: true };

    /// <summary>Trimmed ranges that clients do not see. Dropping them is safe: calls then wait for the sweep.</summary>
    public HiddenRanges? Hidden { get; set; }

    /// <summary>Elements that stay in memory for calls that asked for them.</summary>
    public ElementPins Pins => _pins ??= new ElementPins();

    /// <summary>Grows when the collection is emptied, restamped or promoted: what was read from the store before is no part of it.</summary>
    public int Generation { get; private set; }

    /// <summary>Grows when changed elements leave memory while <see cref="Scans"/> are under way: pages read before may
    /// hold what they were.</summary>
    public int TrimVersion { get; private set; }

    /// <summary>Calls that hold pages of this collection. Changed atomically, since a call may be given up outside the
    /// lock.</summary>
    public int Scans;

    /// <summary>The collection's time-to-live register, a record under <see cref="StorageKeys.RegisterTag"/>.</summary>
    public RecordState Register;

    /// <summary>The store's rows of this key are to be removed as a range before anything is written.</summary>
    public bool IsPurgePending { get; private set; }

    /// <summary>Whether what the store has of the elements is an <see cref="ElementBundle"/>. All are in memory then.</summary>
    public bool IsBundled { get; set; }

    /// <summary>What the store has instead of a valid bundle, until the collection is emptied; see <see cref="Damaged"/>.</summary>
    public byte[]? DamagedBundle { get; private set; }

    /// <summary>Identifies its element rows in the store; 0 if it has none. Only checkpoints change it.</summary>
    public ulong ObjectId { get; set; }

    /// <summary>Elements that the store has yet to be told are gone.</summary>
    public int RemovedCount => _removed?.Count ?? 0;

    /// <summary>Its part of its partition's <see cref="DirtyRows"/>.</summary>
    public int ReportedRows { get; private set; }

    /// <summary>Whether so much was added since the last checkpoint that the next should not wait for its time.
    /// Elements that only changed do not count: the longer it waits, the fewer of their changes are written.</summary>
    public bool IsFarAhead => Tree.Bytes > AheadBytesMax && (Tree.Count - _takenCount) * AverageBytes > AheadBytesMax;

    /// <summary>About how many bytes all elements have, including those that only the store has.</summary>
    public long PayloadBytes => IsPaged ? Math.Max(0, _pagedBytes) : Tree.Bytes;

    public long AverageBytes => 1 + (PayloadBytes / Math.Max(1, _visible.Total));

    /// <summary>Some element counts, or once did: a clear vector cannot say what a sum was, so a delete has to.
    /// </summary>
    public bool HasCounters { get; private set; }

    /// <summary>Some element is hidden, or was since the last purge.</summary>
    public bool MayHide { get; set; }

    /// <summary>Whether elements of an ended life of the key are hidden, or are about to be.</summary>
    public bool HasEndedLife => PendingCut is not null || Register.IsHiding;

    /// <summary>The cut that <see cref="HiddenSweeper"/> is applying to the elements; calls wait meanwhile.</summary>
    public Stamp? PendingCut { get; set; }

    /// <summary>Hidden elements are purged once the connected nodes have passed this time: unix milliseconds.</summary>
    public long PurgeDue { get; set; }

    /// <summary>No element of its current life is older. It is computed once.</summary>
    public Stamp Oldest
    {
        get
        {
            if (_oldest == Stamp.Zero && !IsPaged && IsVisible)
            {
                _oldest = Stamp.Latest;
                for (ElementTree.Position at = Tree.First(); at.IsValid; at = at.Next())
                {
                    _oldest = !at.IsVisible || types.IsDerived(at.Tag) ? _oldest
                        : Stamp.Min(_oldest, at.IsPacked ? at.ReadHead(out _).FirstDot.Stamp : at.State.Life.Since);
                }
            }

            return _oldest == Stamp.Latest ? Stamp.Zero : _oldest;
        }

        set => _oldest = value;
    }

    /// <summary>XOR of the digest contributions of all records, so that emptying takes one step however large.
    /// </summary>
    public ulong DigestSum
    {
        get
        {
            CompleteDigest();
            return _digestSum;
        }

        set => (_digestSum, _unsummed) = (value, null);
    }

    /// <summary>The <see cref="KeyEntry.DigestSeed"/> of its first name, if its head has moved; otherwise 0.</summary>
    public long DigestSeed { get; set; }

    /// <summary>The dots of its elements, if it was published. Everything that reads them applies it.</summary>
    public Restamp? Restamp { get; set; }

    /// <summary>Whether its head has moved, so that its elements cannot be bundled.</summary>
    public bool HasMoved => DigestSeed != 0 || Restamp is not null;

    /// <summary>A time before which no element's own deadline passes, exact while the collection is resident;
    /// <see cref="Cell.NoDeadline"/> when no element has one.</summary>
    public long NextDeadline { get; private set; } = Cell.NoDeadline;

    /// <summary>How many elements are past their own deadline, while all are in memory.</summary>
    public int CountDue(Moment now)
    {
        if (NextDeadline > now.Now)
        {
            return 0;
        }

        ReadOnlySpan<byte> first = [StorageKeys.ElementDeadlineTag];
        int passed = CountThrough(now.Passed) - Tree.Rank(first);
        return now.Spared < now.Now ? passed + CountThrough(now.Now) - CountThrough(now.Spared) : passed;
    }

    /// <summary>Whether every element is. Each has a derived record then.</summary>
    public bool IsAllDue(Moment now) => NextDeadline <= now.Now && !IsPaged && 2L * CountDue(now) == _visible.Total;

    /// <summary>Where walks over a paged collection need not read the store.</summary>
    public ResidentRanges ResidentRanges => _residentRanges ??= new ResidentRanges();

    public long Cost => ObjectCost + Tree.Cost + (_stored?.Bytes ?? 0) + (_runs?.Bytes ?? 0);

    public bool IsVisible => _visible.Total > 0;

    /// <summary>Whether it has an element that makes its key exist.</summary>
    public bool HasContent => _visible.HasAny(types.ContentTags);

    /// <summary>Whether it has an element of a dependent kind.</summary>
    public bool HasDependents => _visible.HasAny(types.DependentTags);

    public bool IsBlank => !IsPaged && Tree.Count == 0 && Register.IsEmpty;

    /// <summary>Whether a bundle and at most a deadline are all there is to say of it.</summary>
    public bool IsSimple =>
        !IsPaged && ObjectId == 0 && !HasMoved && Tree.CanEncode && !HasRuns && !IsPurgePending && NextDeadline == Cell.NoDeadline &&
        (Register.IsEmpty || Register.Deadline != Cell.NoDeadline);

    public ref readonly ElementCounts Counts => ref _visible;

    /// <summary>A collection of which nothing is in memory yet.</summary>
    public static Collection Paged(KeyTypeCatalog types, in CollectionRow row)
    {
        var paged = new Collection(types)
        {
            IsPaged = true,
            _pagedBytes = row.PayloadBytes,
            DigestSum = row.DigestSum,
            HasCounters = row.HasCounters,
            MayHide = row.MayHide,
            Oldest = row.Oldest,
            NextDeadline = row.NextDeadline,
        };
        foreach ((byte tag, long count) in row.Counts)
        {
            paged._visible.Add(tag, count);
        }

        paged.Tree.Unpack();
        return paged;
    }

    /// <summary>A collection of the elements of an <see cref="ElementBundle"/>.</summary>
    /// <param name="types">Knows their kinds.</param>
    /// <param name="elements">A view; taken over.</param>
    /// <param name="register">Its time to live.</param>
    /// <param name="hasCounters">See <see cref="HasCounters"/>.</param>
    public static Collection Bundled(KeyTypeCatalog types, ElementTree elements, in RecordState register, bool hasCounters)
    {
        var bundled = new Collection(types, elements);
        bundled.BeginBundled(register, hasCounters);
        return bundled;
    }

    /// <summary>The same for a new collection whose tree has been opened.</summary>
    /// <param name="register">Its time to live.</param>
    /// <param name="hasCounters">See <see cref="HasCounters"/>.</param>
    /// <param name="counts">The encoded <see cref="Counts"/> of rows; empty for a view.</param>
    public void BeginBundled(in RecordState register, bool hasCounters, ReadOnlySpan<byte> counts = default)
    {
        if (counts.IsEmpty)
        {
            Tree.CountKinds(ref _visible);
        }
        else
        {
            _visible.Read(counts);
        }

        (HasCounters, IsBundled) = (hasCounters, true);
        if (!register.IsEmpty)
        {
            Register = register;
        }
    }

    /// <summary>Becomes a new collection with an empty tree.</summary>
    public void Reset(ElementTree empty)
    {
        if (Tree != empty)
        {
            Tree = empty;
        }

        (_residentRanges, _pins, _removed, _runs, _stored, _hand) = (null, null, null, null, null, null);
        (Writing, Hidden, DamagedBundle, Restamp) = (null, null, null, null);
        (_takenCount, _dirtyRows, _pagedBytes, _digestSum, ReadCost, StoredBytes, Generation, TrimVersion) = (0, 0, 0, 0, 0, 0, 0, 0);
        (Scans, ObjectId, ReportedRows, PurgeDue, DigestSeed, NextDeadline) = (0, 0, 0, 0, 0, Cell.NoDeadline);
        IsPaged = IsPurgePending = IsBundled = HasCounters = MayHide = false;
        (_visible, _unsummed, _oldest, PendingCut) = (default, null, Stamp.Zero, null);
        Register = default;
    }

    /// <summary>Stands for a bundle that does not decode. It is paged and has one element that cannot be read, so that nobody takes
    /// the elements for deleted. Any delete empties it.</summary>
    public static Collection Damaged(KeyTypeCatalog types, KeyType type, byte[] bundle, in RecordState register)
    {
        Collection damaged = Paged(types, new CollectionRow([(type.Kind.Tag, 1)], DigestSum: 0, HasCounters: false));
        (damaged.DamagedBundle, damaged.IsBundled, damaged.Register) = (bundle, true, register);
        return damaged;
    }

    public long CountOf(byte tag) => _visible.Of(tag);

    /// <summary>Whether it has an element that makes its key one of a type.</summary>
    public bool HasContentOf(KeyType type) => CountOf(type.Kind.Tag) > 0 || type.Kinds.Any(kind => !kind.IsDependent && CountOf(kind.Tag) > 0);

    /// <summary>Leaves <see cref="DigestSum"/> to be computed from all its records. Most writes never ask for it.</summary>
    public void DeferDigest(long seed) => _unsummed = seed;

    /// <summary>Computes a deferred digest now, before the collection grows.</summary>
    public void CompleteDigest()
    {
        if (_unsummed is { } seed)
        {
            DigestSum = IsBlank ? 0 : new RecordDigests(types).SumOf(this, seed);
        }
    }

    /// <summary>Changes <see cref="DigestSum"/> without reading it.</summary>
    public void ToggleDigest(ulong change) => _digestSum ^= change;

    /// <summary>Ends its dependence on the bundle that it was read from.</summary>
    public void Expand()
    {
        Tree.Expand();
        CompleteDigest();
    }

    /// <summary>Whether memory can tell what an element is, be it that it is absent.</summary>
    public bool Knows(ReadOnlySpan<byte> suffix) =>
        Knows(Tree.Find(suffix), suffix);

    /// <summary>Whether memory can tell what an element is.</summary>
    /// <param name="at">Where it was found.</param>
    /// <param name="suffix">Its suffix.</param>
    public bool Knows(ElementTree.Position at, ReadOnlySpan<byte> suffix) =>
        !IsPaged || at.IsValid || IsSurelyAbsent(suffix);

    /// <summary>Whether the store has no element that the tree has not either; only a collection that outgrew memory
    /// since it was last read can tell.</summary>
    public bool IsSurelyAbsent(ReadOnlySpan<byte> suffix) => _stored?.MayContain(HashOf(suffix)) == false;

    /// <summary>Whether an element that is not in the tree lies where the tree has all records.</summary>
    public bool IsInResidentRange(ReadOnlySpan<byte> suffix) => _residentRanges?.HasAllRecordsAt(suffix) == true;

    public RecordState Get(ReadOnlySpan<byte> suffix) =>
        Tree.Find(suffix) is { IsValid: true } at ? at.State : default;

    /// <summary>Puts a record in place, an empty one taking the element out. The way of every change and of its
    /// undoing.</summary>
    /// <param name="suffix">The element's suffix.</param>
    /// <param name="state">The record.</param>
    public void Set(ReadOnlySpan<byte> suffix, in RecordState state) => Set(suffix, Tree.Find(suffix), state);

    /// <summary>Puts a record in place.</summary>
    /// <param name="suffix">The element's suffix.</param>
    /// <param name="at">Where the element was found, or was not.</param>
    /// <param name="state">The record; not a reference into the collection.</param>
    /// <param name="isQueued">What its kind says.</param>
    public void Set(ReadOnlySpan<byte> suffix, ElementTree.Position at, in RecordState state, bool isQueued = false)
    {
        Writing?.Invoke(suffix);

        if (at.IsValid)
        {
            Replace(suffix, at, state);
        }
        else if (!state.IsEmpty || (IsPaged && !IsSurelyAbsent(suffix)))
        {
            Add(suffix, at, state, isStored: IsPaged && !IsSurelyAbsent(suffix), isQueued);
        }
    }

    /// <summary>Adds an element that neither memory nor the store can have, such as that of a list.</summary>
    /// <param name="suffix">Its suffix.</param>
    /// <param name="state">The record.</param>
    public void Add(ReadOnlySpan<byte> suffix, in RecordState state)
    {
        Writing?.Invoke(suffix);
        Add(suffix, Tree.Find(suffix), state, isStored: false, isQueued: true);
    }

    /// <inheritdoc cref="ElementTree.Position.TryOverwrite"/>
    public bool TryOverwrite(ReadOnlySpan<byte> suffix, ElementTree.Position at, in RecordState head, ReadOnlySpan<byte> payload)
    {
        Writing?.Invoke(suffix);
        bool wasDirty = at.Has(ElementMarks.Dirty);
        bool isOverwritten = Hidden is null && at.TryOverwrite(head, payload);
        _dirtyRows += isOverwritten && !wasDirty ? 1 : 0;
        return isOverwritten;
    }

    /// <summary>By how much its <see cref="DirtyRows"/> have changed since the last call.</summary>
    public int TakeDirtiedRows()
    {
        (int rows, ReportedRows) = (_dirtyRows - ReportedRows, _dirtyRows);
        return rows;
    }

    /// <summary>Loads a page, so that the next walk need not read it again.</summary>
    public void Adopt(ElementPage page)
    {
        foreach ((byte[] suffix, RecordState state) in page.Rows)
        {
            if (!Tree.Find(suffix).IsValid)
            {
                Load(suffix, state);
            }
        }

        ResidentRanges.Add(page.Low, page.High);
    }

    /// <summary>Makes a paged collection resident. It is not being written to the store.</summary>
    /// <param name="rows">All that the store has of it.</param>
    public void BecomeResident(StoredElement[] rows)
    {
        (_runs, _stored, _residentRanges) = (null, null, null);
        int before = Tree.Count;
        foreach ((byte[] suffix, RecordState state) in rows)
        {
            if (suffix[0] == StorageKeys.RunTag)
            {
                Runs.Ignore();
            }
            else if (!Tree.Find(suffix).IsValid)
            {
                Load(suffix, state, types.KindOf(suffix[0]) is { IsQueued: true });
            }
        }

        for (ElementTree.Position at = Tree.First(); at.IsValid;)
        {
            byte[]? empty = at.IsEmpty ? at.Suffix : null;
            if (empty is not null)
            {
                TakeOut(empty, at, at.Has(ElementMarks.Stored));
            }

            at = empty is null ? at.Next() : Tree.Seek(empty);
        }

        _takenCount = Math.Max(0, _takenCount + Tree.Count - before);
        IsPaged = false;
        Generation++;
        NextDeadline = FindFirstDeadline();
    }

    /// <summary>Takes back a change of an element that a paged collection knew nothing of: knows nothing again.
    /// </summary>
    public void Forget(ReadOnlySpan<byte> suffix)
    {
        Set(suffix, default);
        Tree.Remove(Tree.Find(suffix));
    }

    /// <summary>Unloads the empty records whose rows the store has deleted, within a leaf's length from a suffix on. The collection is
    /// paged, and is not being written to the store.</summary>
    /// <returns>False if pages that calls hold may still have those rows. The next checkpoint then takes the leaf again.</returns>
    public bool TryUnloadEmpty(byte[] from)
    {
        bool isScanned = Volatile.Read(ref Scans) > 0;
        ElementTree.Position at = Tree.Seek(from);
        for (int i = 0; i < ElementNode.Fanout && at.IsValid; i++)
        {
            if (!at.IsEmpty || at.Has(ElementMarks.Dirty) || _pins?.Has(at.Suffix) == true)
            {
                at = at.Next();
            }
            else if (isScanned)
            {
                at.MarkDirty();
                return false;
            }
            else
            {
                byte[] suffix = at.Suffix;
                Tree.Remove(at);
                at = Tree.Seek(suffix);
            }
        }

        _takenCount = Math.Min(_takenCount, Tree.Count);
        return true;
    }

    /// <summary>Takes back all that was added to a resident collection without elements.</summary>
    public void RemoveAll() =>
        (Tree, _visible, NextDeadline, _oldest) = (new ElementTree(), default, Cell.NoDeadline, Stamp.Zero);

    /// <summary>Puts in what the store has; in a paged collection that may be nothing, for which an empty record
    /// stands.</summary>
    /// <returns>Where it is.</returns>
    public ElementTree.Position Load(ReadOnlySpan<byte> suffix, in RecordState state, bool isQueued = false)
    {
        ElementTree.Position at = Tree.Add(
            Tree.Find(suffix), suffix, state, ElementMarks.Used | (state.IsEmpty ? ElementMarks.None : ElementMarks.Stored), isQueued);
        NoteFlags(state);
        if (state.IsVisible && !IsPaged)
        {
            _visible.Add(suffix[0], 1);
            NoticeDeadline(suffix, state);
        }

        return at;
    }

    /// <summary>Raises the bound of a paged collection, once a walk has shown which deadline is the first.</summary>
    public void RaiseNextDeadline(long first) => NextDeadline = first;

    /// <summary>Forgets everything at once; the store's rows go at the next checkpoint, those of few elements one by one: a
    /// removed range is something every later read of the store has to look at.</summary>
    /// <param name="isFlushing">A batch with changes of this collection is on its way to the store, which may refuse its bundle.
    /// </param>
    public CollectionContent Empty(bool isFlushing)
    {
        bool areFew = !IsPaged && !IsPurgePending && !HasRuns && Tree.Count < RangeAtLeast &&
            (IsBundled || Tree.Bytes < RangeBytesAtLeast || StoredSuffixes().Sum(static suffix => (long)suffix.Length) < RangeBytesAtLeast);
        var before = new CollectionContent(
            Tree,
            IsPaged,
            _stored,
            Hidden,
            _visible,
            _pagedBytes,
            _removed,
            DigestSum,
            DigestSeed,
            Restamp,
            HasCounters, Register,
            IsPurgePending,
            NextDeadline,
            _runs,
            DamagedBundle,
            (MayHide, PendingCut, _oldest));
        (MayHide, PendingCut, _oldest) = (false, null, Stamp.Zero);
        (_removed, DamagedBundle) = (null, null);
        if (areFew && (!IsBundled || isFlushing))
        {
            Remove([.. before.Removed?.All ?? [], .. StoredSuffixes()]);
        }

        Tree = new ElementTree();
        _dirtyRows = RemovedCount;
        _runs = null;
        IsPaged = false;
        _residentRanges = null;
        _stored = null;
        Hidden = null;
        Generation++;
        _visible = default;
        (DigestSum, DigestSeed, Restamp) = (0, 0, null);
        HasCounters = false;
        NextDeadline = Cell.NoDeadline;
        Register = default;
        IsPurgePending = !areFew;
        return before;
    }

    /// <summary>Gives the elements other dots. What is being read from the store has the former ones, and is discarded.</summary>
    public void ReplaceRestamp(Restamp? restamp)
    {
        Generation++;
        Restamp = restamp;
        Tree.Show(restamp);
    }

    /// <summary>Decodes one of its element rows.</summary>
    public RecordState Decode(ReadOnlySpan<byte> row) => Restamp is { } restamp ? restamp.Apply(RecordState.Read(row)) : RecordState.Read(row);

    /// <summary>Takes <see cref="Empty"/> back.</summary>
    public void Restore(CollectionContent before)
    {
        Tree = before.Tree;
        IsPaged = before.IsPaged;
        _residentRanges = null;
        _stored = before.Stored;
        Hidden = before.Hidden;
        Generation--;
        (_visible, _pagedBytes) = (before.Visible, before.PagedBytes);

        (_removed, DamagedBundle) = (before.Removed, before.DamagedBundle);
        _runs = before.Runs;
        (DigestSum, DigestSeed, Restamp) = (before.DigestSum, before.DigestSeed, before.Restamp);
        HasCounters = before.HasCounters;
        (MayHide, PendingCut, _oldest) = before.Lives;
        Register = before.Register;
        IsPurgePending = before.IsPurgePending;
        NextDeadline = before.NextDeadline;
    }

    /// <summary>
    /// One step of a hand that goes round the elements and drops those that the store has and that nobody used since
    /// it last came by. A resident collection becomes a paged one.
    /// </summary>
    /// <param name="isClean">The key is unchanged: marks of change are left over from calls that were taken back.
    /// </param>
    /// <param name="isUrgent">Memory matters more than the scans under way, which then begin anew.</param>
    /// <param name="rules">How a collection that becomes a paged one is divided.</param>
    /// <param name="isFlushing">A checkpoint has yet to commit changes of it. Only a paged collection is trimmed then, and only of
    /// elements that are unchanged since they were loaded.</param>
    /// <returns>False when nothing that the step looked at can go soon.</returns>
    public bool Trim(bool isClean, bool isUrgent, RunRules rules, bool isFlushing = false)
    {
        if (IsPurgePending || IsBundled || (isFlushing && !IsPaged))
        {
            return false;
        }

        BecomePaged(rules);
        bool isScanned = Volatile.Read(ref Scans) > 0;
        bool hasDroppedWritten = false;
        bool leads = false;
        var trimmed = new List<byte[]>();
        ElementTree.Position at = Tree.Seek(_hand);
        for (int i = 0; i < TrimStep && at.IsValid; i++, at = at.Next())
        {
            bool isDirty = at.Has(ElementMarks.Dirty);
            bool isWritten = at.Has(ElementMarks.Written);
            bool isSaved = isFlushing ? !isDirty && !isWritten : isClean || !isDirty;
            if (at.Has(ElementMarks.Used))
            {
                at.Marks &= ~ElementMarks.Used;
                leads |= isSaved;
            }
            else if (isSaved && (isUrgent || !isScanned || !isWritten) &&
                at.Suffix is var suffix && _pins?.Has(suffix) != true)
            {
                hasDroppedWritten |= isWritten;
                trimmed.Add(suffix);
                if (at.IsVisible)
                {
                    _residentRanges?.Exclude(suffix);
                }
                else if (!at.IsEmpty)
                {
                    ResidentRanges.LacksTombstones = true;
                }
            }
        }

        _hand = at.IsValid ? at.Suffix : [];
        leads |= trimmed.Count > 0;
        foreach (byte[] suffix in trimmed)
        {
            // The counts go on counting it.
            Tree.Remove(Tree.Find(suffix));
        }

        _takenCount = Math.Min(_takenCount, Tree.Count);
        TrimVersion += isScanned && hasDroppedWritten ? 1 : 0;
        return leads;
    }

    /// <summary>The elements of which memory may know better than the store, in order.</summary>
    /// <param name="low">The first suffix.</param>
    /// <param name="high">The suffix behind the last.</param>
    /// <param name="reverse">From the last down.</param>
    /// <param name="atMost">How many visible ones are wanted at most.</param>
    /// <param name="isFlushing">A batch with changes of this collection is on its way to the store.</param>
    public IEnumerable<StoredElement> Changed(byte[] low, byte[] high, bool reverse, long atMost, bool isFlushing)
    {
        ElementTree.Position at = reverse ? Tree.SeekBefore(high) : Tree.Seek(low);
        byte[] end = reverse ? low : high;
        while (at.IsValid && atMost > 0 && (at.SuffixBytes.SequenceCompareTo(end) < 0) != reverse)
        {
            if (at.Has(ElementMarks.Dirty) || (isFlushing && at.Has(ElementMarks.Written)))
            {
                yield return new StoredElement(at.Suffix, at.State);
                atMost -= at.IsVisible ? 1 : 0;
            }

            at = reverse ? at.Previous() : at.Next();
        }
    }

    /// <summary>Hands to a checkpoint whether the store's rows go as a range.</summary>
    public bool TakePurge()
    {
        bool purge = IsPurgePending;
        IsPurgePending = false;
        if (purge)
        {
            IsBundled = false;
            _runs?.Forget();
        }

        return purge;
    }

    /// <summary>Hands to a checkpoint what was taken out and the store still has, to be removed there before anything is
    /// written.</summary>
    /// <returns>They; null when there are none.</returns>
    public RemovedElements? TakeRemoved()
    {
        RemovedElements? removed = _removed;
        _removed = null;
        return removed;
    }

    /// <summary>Takes back what the store did not remove.</summary>
    /// <param name="removed">What <see cref="TakeRemoved"/> gave.</param>
    /// <param name="purge">What <see cref="TakePurge"/> gave.</param>
    public void ReturnRemoved(RemovedElements? removed, bool purge)
    {
        Remove(removed?.All ?? []);
        IsPurgePending |= purge;
    }

    /// <summary>A checkpoint has taken all that changed.</summary>
    /// <returns>Whether the collection takes less memory now.</returns>
    public bool NoteTaken()
    {
        (_takenCount, _dirtyRows, ReportedRows) = (Tree.Count, 0, 0);
        return !IsPaged && Tree.TryPack();
    }

    /// <summary>The store may have none of the elements as they are.</summary>
    public void MarkAllChanged()
    {
        Expand();
        for (ElementTree.Position at = Tree.First(); at.IsValid; at = at.Next())
        {
            at.Marks |= ElementMarks.Written;
            at.MarkDirty();
        }
    }

    /// <summary>The store may not have what it was given last: everything that changed in memory is changed again.</summary>
    public void ReturnWritten()
    {
        for (ElementTree.Position at = Tree.First(); at.IsValid; at = at.Next())
        {
            if ((at.Marks & ElementMarks.Written) != 0)
            {
                at.Marks |= ElementMarks.Stored;
                at.MarkDirty();
            }
        }

        Runs.Ignore();
    }

    private void Add(ReadOnlySpan<byte> suffix, ElementTree.Position missed, in RecordState state, bool isStored, bool isQueued)
    {
        ElementMarks stored = isStored ? ElementMarks.Stored : ElementMarks.None;
        Tree.Add(missed, suffix, state, stored | ElementMarks.Dirty | ElementMarks.Written | ElementMarks.Used, isQueued);
        _dirtyRows++;
        NoteFlags(state);
        AddToFilter(suffix);
        if (state.IsVisible)
        {
            Count(suffix, 1);
            _pagedBytes += IsPaged ? BytesOf(suffix, state) : 0;
        }

        NoticeDeadline(suffix, state);
    }

    private void Replace(ReadOnlySpan<byte> suffix, ElementTree.Position at, in RecordState state)
    {
        NoteFlags(state);
        int change = (state.IsVisible ? 1 : 0) - (at.IsVisible ? 1 : 0);
        bool isStored = (at.Marks & ElementMarks.Stored) != 0;
        _dirtyRows += (isStored || !state.IsEmpty ? 1 : 0) - (at.Has(ElementMarks.Dirty) ? 1 : 0);
        if (IsPaged)
        {
            _pagedBytes += (state.IsVisible ? BytesOf(suffix, state) : 0) - BytesOf(at);
        }

        if (state.IsEmpty && !IsPaged)
        {
            TakeOut(suffix, at, isStored);
        }
        else
        {
            // Added and removed between two checkpoints: the store never hears of it, so queues leave no tombstones
            // behind.
            ElementMarks kept = isStored ? ElementMarks.Stored : ElementMarks.None;
            ElementMarks dirty = state.IsEmpty && !isStored ? ElementMarks.None : ElementMarks.Dirty;
            Tree.Replace(at, suffix, state, kept | dirty | ElementMarks.Written | ElementMarks.Used);
        }

        if (change != 0)
        {
            Count(suffix, change);
        }

        NoticeDeadline(suffix, state);
    }

    private void TakeOut(ReadOnlySpan<byte> suffix, ElementTree.Position at, bool isStored)
    {
        Tree.Remove(at);
        if (isStored)
        {
            (_removed ??= new RemovedElements()).Add(suffix);
        }

        if (Tree is { Count: 0, IsPacked: false })
        {
            // What comes next may be small again.
            Tree = new ElementTree();
        }
    }

    private void NoteFlags(in RecordState state)
    {
        HasCounters |= state.IsCounter || state.Cell is { Slots.Count: > 0 };
        MayHide |= state.Cell is { HiddenThrough.Value: > 0 };
    }

    private void Count(ReadOnlySpan<byte> suffix, int change)
    {
        _visible.Add(suffix[0], change);
        _runs?.Shift(suffix, change);
    }

    private void NoticeDeadline(ReadOnlySpan<byte> suffix, in RecordState state)
    {
        if (suffix[0] == StorageKeys.ElementDeadlineTag)
        {
            ShiftNextDeadline(suffix, state);
        }
    }

    /// <summary>Keeps <see cref="NextDeadline"/> right when a derived record of a deadline comes or goes.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private void ShiftNextDeadline(ReadOnlySpan<byte> derived, in RecordState state)
    {
        long deadline = StorageKeys.DeadlineIn(derived);
        if (!state.IsEmpty)
        {
            NextDeadline = Math.Min(NextDeadline, deadline);
        }
        else if (deadline == NextDeadline && (!IsPaged || CountOf(StorageKeys.ElementDeadlineTag) == 0))
        {
            NextDeadline = FindFirstDeadline();
        }
    }

    private long FindFirstDeadline()
    {
        ElementTree.Position first = Tree.Seek([StorageKeys.ElementDeadlineTag]);
        while (first.IsValid && first.IsEmpty)
        {
            first = first.Next();
        }

        return first.IsValid && first.Tag == StorageKeys.ElementDeadlineTag ? StorageKeys.DeadlineIn(first.SuffixBytes) : Cell.NoDeadline;
    }

    private int CountThrough(long deadline) => Tree.Rank(StorageKeys.ElementDeadline(deadline + 1, []));

    private void BecomePaged(RunRules rules)
    {
        if (IsPaged)
        {
            return;
        }

        CompleteDigest();
        _oldest = Oldest;
        (IsPaged, _pagedBytes) = (true, 0);
        Tree.Unpack();
        Runs.Divide(Tree, rules);
        foreach (ReadOnlyMemory<byte> suffix in _removed?.All ?? [])
        {
            ElementTree.Position at = Tree.Find(suffix.Span);
            if (!at.IsValid)
            {
                at = Tree.Add(at, suffix.Span, default, ElementMarks.None);
            }

            at.Marks |= ElementMarks.Stored | ElementMarks.Written;
            at.MarkDirty();
        }

        _removed = null;
        _stored = new StoredKeyFilter(Math.Max(FilterRoomAtLeast, 4 * Tree.Count)) { IsComplete = true };
        for (ElementTree.Position at = Tree.First(); at.IsValid; at = at.Next())
        {
            AddToFilter(at.SuffixBytes);
            _pagedBytes += BytesOf(at);
        }
    }

    /// <summary>Remembers what the store has yet to be told is gone.</summary>
    private void Remove(IEnumerable<ReadOnlyMemory<byte>> suffixes)
    {
        foreach (ReadOnlyMemory<byte> suffix in suffixes)
        {
            (_removed ??= new RemovedElements()).Add(suffix.Span);
        }
    }

    private IEnumerable<byte[]> StoredSuffixes()
    {
        for (ElementTree.Position at = Tree.First(); at.IsValid; at = at.Next())
        {
            if ((at.Marks & ElementMarks.Stored) != 0)
            {
                yield return at.Suffix;
            }
        }
    }

    private void AddToFilter(ReadOnlySpan<byte> suffix)
    {
        if (_stored is not null && IsSurelyAbsent(suffix))
        {
            _stored.Add(HashOf(suffix));
            if (_stored.IsWorn(_visible.Total))
            {
                // Elements that come and go would fill it for ever. Without it new ones are looked up, as after a restart.
                _stored = null;
            }
        }
    }

    private static long BytesOf(ReadOnlySpan<byte> suffix, in RecordState state) => ElementOverhead + state.SiblingBytes + suffix.Length + state.Visible.Length;

    private static long BytesOf(ElementTree.Position at) => at.IsVisible ? ElementOverhead + at.Length + (at.IsPacked ? 0 : at.State.SiblingBytes) : 0;

    private static ulong HashOf(ReadOnlySpan<byte> suffix) =>
        System.IO.Hashing.XxHash3.HashToUInt64(suffix) >> 1;
}

/// <summary>What a collection held before it was emptied, kept until the call commits.</summary>
internal sealed record CollectionContent(
    ElementTree Tree,
    bool IsPaged,
    StoredKeyFilter? Stored,
    HiddenRanges? Hidden,
    ElementCounts Visible,
    long PagedBytes,
    RemovedElements? Removed,
    ulong DigestSum,
    long DigestSeed,
    Restamp? Restamp,
    bool HasCounters,
    RecordState Register,
    bool IsPurgePending,
    long NextDeadline,
    CollectionRuns? Runs,
    byte[]? DamagedBundle,
    (bool MayHide, Stamp? PendingCut, Stamp Oldest) Lives);
