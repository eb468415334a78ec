namespace Marekvs.Storage.Engine;

/// <summary>
/// Walks a paged collection by merging the elements in memory with pages of the store. Where both have an element, memory wins; an
/// empty record there hides the stored one. A page that the call does not have is noted as missing and ends the walk, for the call
/// will run again.
/// </summary>
/// <remarks>The store is not read within <see cref="ResidentRanges"/>. The first page that a writing call reads from an end becomes
/// such a range, because the next pop will need it too. So does a long run of removed rows that a walk has passed.</remarks>
internal sealed class PagedCursor : RecordCursor
{
    /// <summary>A larger page is not loaded into the collection.</summary>
    private const int RowsAdoptedMax = 512;

    /// <summary>The first page of a walk, since most commands need few elements. At the ends of a large collection a write
    /// gets a full one, which the next pops will use.</summary>
    public const int FirstRows = 16;
    private const int FirstBytes = 2048;

    private readonly EngineCall _call;
    private readonly KeyEntry _entry;
    private readonly byte _tag;
    private readonly bool _reverse;
    private readonly bool _isFromEnd;
    private ElementTree.Position _resident;

    // Where the walk continues, for when another walk has loaded elements and so invalidated the position.
    private (byte[] Suffix, bool IsPassed) _place;
    private int _residents;
    private ElementPage? _page;
    private int _row;
    private byte[] _suffix = [];
    private RecordState _state;
    private bool _isAdopting;

    // The elements that the caller expects from the next page of the store; null if it has not said, 0 after that page.
    private long? _expected;

    // The last visible element, or the bound at which the walk began, and the removed rows since.
    private (byte[] Suffix, bool IsPassed) _runStart;
    private int _removedRows;

    // A forward walk reads no page from here on.
    private byte[]? _end;

    private PagedCursor(EngineCall call, KeyEntry entry, byte tag, byte[] bound, bool reverse, bool isFromEnd)
        : base(call, call.KindOf(tag))
    {
        (_call, _entry, _tag, _reverse, _isFromEnd) = (call, entry, tag, reverse, isFromEnd);

        // A command that writes many keys would hold a page of each.
        _isAdopting = isFromEnd && (call.IsReading
            ? !call.Direct.IsActive && call.KindOf(tag) is { IsScannedOften: true }
            : !(call.Direct.IsActive && call.Pages.IsMedium(entry)));
        _place = _runStart = (bound, IsPassed: false);
    }

    public override byte[] Suffix => _suffix;

    public override ref readonly RecordState State => ref _state;

    private ElementTree Tree => _entry.Elements!.Tree;

    /// <summary>A walk from an element on (to smaller ones, in reverse), or from the end of its kind.</summary>
    public static PagedCursor Open(
        EngineCall call, KeyEntry entry, byte tag, ReadOnlySpan<byte> from, bool reverse, bool fromEnd)
    {
        byte[] bound = fromEnd ? [reverse ? (byte)(tag + 1) : tag] : reverse ? [.. from, 0] : from.ToArray();
        return new PagedCursor(call, entry, tag, bound, reverse, fromEnd);
    }

    /// <summary>A backward walk over what precedes a suffix.</summary>
    public static PagedCursor Before(EngineCall call, KeyEntry entry, byte tag, byte[] high) => new(call, entry, tag, high, reverse: true, isFromEnd: false);

    /// <summary>Counts the visible elements from one suffix up to another, of which there are at most so many.</summary>
    public static long Count(EngineCall call, KeyEntry entry, byte[] low, byte[] high, long atMost)
    {
        var walk = new PagedCursor(call, entry, low[0], low, reverse: false, isFromEnd: false) { _end = high, _expected = atMost + 1 };
        long count = 0;
        while (count < atMost && walk.StepCounted() && walk.Suffix.AsSpan().SequenceCompareTo(high) < 0)
        {
            count++;
        }

        return count;
    }

    /// <summary>As <see cref="CallPages.Find(KeyEntry, byte, byte[], bool, int, int, byte[])"/>, but uses and extends the resident ranges.</summary>
    public static ElementPage? FindPage(
        EngineCall call, KeyEntry entry, byte tag, byte[] bound, bool reverse, int? bytes = null, int rows = int.MaxValue, byte[]? end = null)
    {
        Collection elements = entry.Elements!;
        if (elements.ResidentRanges.Find(bound, reverse) is { } resident)
        {
            return resident;
        }

        // Only the first miss of a run asks for a growing page: a command may start hundreds of walks.
        ElementPage? page = bytes is null && call.Needs.IsEmpty
            ? call.Pages.Find(entry, tag, bound, reverse)
            : call.Pages.Find(entry, tag, bound, reverse, bytes ?? ElementPageCache.BytesAtLeast, rows, end);

        // After a miss, memory may hold writes over stored elements that were taken for absent.
        if (page is { IsExamined: false } && call.Needs.IsEmpty)
        {
            page.IsExamined = true;
            elements.ResidentRanges.AddDeletedRuns(page, elements.Tree);
        }

        return page;
    }

    public override void Resume(ReadOnlySpan<byte> removed) => Seek(_reverse ? [.. removed] : [.. removed, 0]);

    public override void Retain() => _call.Pages.Retain(_entry.Elements!, _suffix, _state);

    /// <remarks>A reader keeps one element at an end too: streams look at both ends before each walk.</remarks>
    public override void Expect(long count)
    {
        _expected = count;
        _isAdopting |= count == 1 && _isFromEnd && _page is null && !_call.Direct.IsActive && (_call.IsReading || _call.Pages.IsMedium(_entry));
    }

    public override bool Step() => Step(skipsTombstones: false);

    protected override bool StepOverTombstones() => Step(skipsTombstones: true);

    private bool Step(bool skipsTombstones)
    {
        if (_entry.Elements!.CountOf(_tag) == 0 || (_page is null && !TryEnterPage(_place.Suffix)))
        {
            return false;
        }

        if (Tree.Count != _residents)
        {
            Seek(_place.IsPassed && !_reverse ? [.. _place.Suffix, 0] : _place.Suffix);
        }

        while (!TryTake(_page!, skipsTombstones))
        {
            if (!TryEnterPage(_reverse ? _page!.Low : _page!.High))
            {
                return false;
            }
        }

        _place = (_suffix, IsPassed: true);
        if (_state.IsVisible)
        {
            EndRemovedRun();
        }

        return true;
    }

    /// <summary>A page is examined only once, but a script may go on to remove its rows one by one.</summary>
    private void EndRemovedRun()
    {
        if (_removedRows >= ResidentRanges.DeletedRowsMin && _call.Needs.IsEmpty)
        {
            byte[] start = _runStart.IsPassed && !_reverse ? [.. _runStart.Suffix, 0] : _runStart.Suffix;
            _entry.Elements!.ResidentRanges.Add(_reverse ? [.. _suffix, 0] : start, _reverse ? start : _suffix);
        }

        (_runStart, _removedRows) = (_place, 0);
    }

    /// <summary>Moves to the next record within the bounds of a page.</summary>
    private bool TryTake(ElementPage page, bool skipsTombstones)
    {
        bool hasRow = _row >= 0 && _row < page.Rows.Length;
        byte[] limit = hasRow ? page.Rows[_row].Suffix : _reverse ? page.Low : page.High;
        int order = Compare(_resident, limit);
        if (order < 0 && skipsTombstones && !_resident.IsVisible)
        {
            // No further than the next row, which a tombstone may hide.
            ElementTree.Position visible = Tree.VisibleFrom(_resident, _reverse);
            _resident = Compare(visible, limit) <= 0 ? visible : _reverse ? Tree.SeekBefore(limit, inclusive: true) : Tree.Seek(limit);
            order = Compare(_resident, limit);
        }

        if (order < 0 || (order == 0 && (hasRow || _reverse)))
        {
            (_suffix, _state) = (_resident.Suffix, _resident.State);
            _resident = _reverse ? _resident.Previous() : _resident.Next();
        }
        else if (hasRow)
        {
            (_suffix, _state) = page.Rows[_row];
        }
        else
        {
            return false;
        }

        _row += order < 0 ? 0 : _reverse ? -1 : 1;
        _removedRows += order < 0 || _state.IsVisible ? 0 : 1;
        return true;
    }

    /// <returns>False at the end of the kind, or when the call does not have the page.</returns>
    private bool TryEnterPage(byte[] bound)
    {
        bool isAtEnd = _reverse ? bound.AsSpan().SequenceCompareTo([_tag]) <= 0 : bound[0] != _tag || _end?.AsSpan().SequenceCompareTo(bound) <= 0;
        if (isAtEnd || FindPage(bound) is not { } page)
        {
            return false;
        }

        if (_isAdopting && page is { IsResident: false, Rows.Length: <= RowsAdoptedMax } && _call.Needs.IsEmpty)
        {
            _call.Pages.Adopt(_entry, page);
        }

        _isAdopting &= page.IsResident;
        _expected = page.IsResident ? _expected : 0;
        (_page, _row) = (page, page.CountBefore(bound) - (_reverse ? 1 : 0));
        Seek(bound);
        return true;
    }

    private ElementPage? FindPage(byte[] bound)
    {
        bool mayPop = _isFromEnd && (_expected is null || !_call.IsReading);
        if (_expected == 0 || _call.Direct.IsActive || ((mayPop || _call.Pages.WantsFullPages) && !_call.Pages.IsMedium(_entry)))
        {
            return FindPage(_call, _entry, _tag, bound, _reverse);
        }

        long bytesMax = _expected is null ? FirstBytes : _call.Needs.IsEmpty ? _call.Direct.Allowance : ElementPageCache.BytesAtLeast;
        return FindPage(_call, _entry, _tag, bound, _reverse, (int)bytesMax, rows: (int)Math.Min(_expected ?? FirstRows, int.MaxValue), _end);
    }

    /// <summary>Compares in the direction of the walk; the end of the tree comes last.</summary>
    private int Compare(ElementTree.Position at, byte[] suffix) =>
        at.IsValid ? at.SuffixBytes.SequenceCompareTo(suffix) * (_reverse ? -1 : 1) : 1;

    private void Seek(byte[] bound)
    {
        _resident = _reverse ? Tree.SeekBefore(bound) : Tree.Seek(bound);
        (_place, _residents) = ((bound, IsPassed: false), Tree.Count);
    }
}
