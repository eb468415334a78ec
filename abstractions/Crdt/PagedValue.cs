namespace Marekvs.Abstractions.Crdt;

/// <summary>
/// The payload of a dot that is stored as pages of <see cref="Limits.ValuePageBytes"/>, of which memory holds only some. Like a
/// <see cref="PatchedValue"/> it is changed in place. It is for the storage engine: modules use <see cref="Records.Key.ReadPart"/>.
/// </summary>
/// <remarks>The store is current for every page that memory lacks, because a changed page stays until <see cref="NoteSaved"/>.
/// A member that needs a missing page reads it on the calling thread.</remarks>
/// <param name="id">Identifies its rows.</param>
/// <param name="length">Its length in the store.</param>
/// <param name="digest">See <see cref="CellDot.PatchDigest"/>.</param>
/// <param name="readRow">Reads the row of a page by its index; null if there is none.</param>
public sealed class PagedValue(ulong id, int length, ulong? digest, Func<int, byte[]?> readRow)
{
    private Dictionary<int, ValuePage> _pages = [];

    // Pages from here on have no rows.
    private int _storedPages = ValuePage.CountFor(length);

    /// <summary>Identifies its rows.</summary>
    public ulong Id => id;

    /// <summary>The hash of the key under which its rows are stored. A rename does not change it.</summary>
    public ulong Home { get; set; }

    /// <summary>Its length in bytes.</summary>
    public int Length { get; private set; } = length;

    /// <summary>Grows with every change.</summary>
    public long Version { get; private set; }

    /// <summary>The <see cref="Version"/> that the store has.</summary>
    public long SavedVersion { get; private set; }

    /// <summary>The memory of its resident pages.</summary>
    public long Cost => (long)_pages.Count * ValuePage.Cost;

    internal ulong? Digest { get; private set; } = digest;

    /// <summary>Copies a value into pages that are not stored yet.</summary>
    /// <param name="value">A live dot that is not paged.</param>
    /// <param name="id">Identifies the future rows.</param>
    /// <param name="readRow">Reads them.</param>
    public static PagedValue Of(in CellDot value, ulong id, Func<int, byte[]?> readRow)
    {
        var paged = new PagedValue(id, value.Length, value.PatchDigest, readRow) { _storedPages = 0, Version = 1 };
        for (int index = 0; index < ValuePage.CountFor(value.Length); index++)
        {
            ValuePage page = paged._pages[index] = new ValuePage { Version = 1 };
            ValuePage.Slice(value.Payload.Span, index, ValuePage.Size).CopyTo(page.Bytes);
            ValuePage.Slice(RevisionsOf(value), index, ValuePage.Blocks).CopyTo(page.Revisions);
        }

        return paged;
    }

    /// <summary>Encodes the pages that the store lacks: the changed ones of a paged value, or all of another.</summary>
    /// <param name="value">A live dot.</param>
    /// <param name="row">Holds the row of each page in turn.</param>
    /// <param name="written">Is called with the index of each.</param>
    public static void WriteUnsaved(in CellDot value, RecordWriter row, Action<int> written)
    {
        ArgumentNullException.ThrowIfNull(row);
        ArgumentNullException.ThrowIfNull(written);
        if (value.Paged is { } paged)
        {
            paged.WriteChanged(row, written);
            return;
        }

        ValuePage.WriteAll(value.Payload.Span, RevisionsOf(value), isWanted: null, row, written);
    }

    /// <summary>Whether a page would have to be read from the store.</summary>
    /// <param name="index">Its index.</param>
    public bool IsMissing(int index) => index < _storedPages && !_pages.ContainsKey(index);

    /// <summary>Whether a page of a range of bytes would have to be read from the store.</summary>
    /// <param name="from">The first byte.</param>
    /// <param name="to">The end of the range.</param>
    public bool IsMissing(int from, int to)
    {
        for (int index = from / ValuePage.Size; from < to && index < ValuePage.CountFor(to); index++)
        {
            if (IsMissing(index))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Keeps a page that was read from the store, unless it is there already.</summary>
    /// <param name="index">Its index.</param>
    /// <param name="row">Its row, read since the last change of <see cref="SavedVersion"/>.</param>
    /// <exception cref="RecordFormatException">The row is damaged.</exception>
    public void AddPage(int index, byte[]? row) => _pages.TryAdd(index, ValuePage.Read(row));

    /// <summary>Reads bytes up to the end of their page. A missing page is not kept.</summary>
    /// <param name="offset">The first byte.</param>
    /// <param name="end">Where to stop at the latest.</param>
    public ReadOnlySpan<byte> Read(int offset, int end)
    {
        (int index, int at) = Math.DivRem(offset, ValuePage.Size);
        return Peek(index).Bytes.AsSpan(at, Math.Min(ValuePage.Size - at, end - offset));
    }

    /// <summary>Joins in a patch; nothing has changed if a page cannot be read or allocated.</summary>
    /// <param name="patch">The patch.</param>
    /// <returns>Takes it back, once all later ones were taken back.</returns>
    public PatchedValue.Undo Apply(Patch patch)
    {
        ArgumentNullException.ThrowIfNull(patch);
        ValueBlock[] blocks = patch.Blocks;
        var replaced = new ValueBlock[blocks.Length];
        for (int i = 0; i < blocks.Length; i++)
        {
            replaced[i] = BlockAt(blocks[i].Index);
        }

        var undo = new PatchedValue.Undo(this, replaced);
        ulong sum = Digest ?? 0;
        for (int i = 0; i < blocks.Length; i++)
        {
            ValueBlock joined = replaced[i];
            joined.Join(blocks[i]);
            Store(joined);
            sum ^= replaced[i].Digest ^ joined.Digest;
        }

        SetSummary(Math.Max(Length, patch.Length), sum);
        return undo;
    }

    /// <summary>The store has committed what <see cref="WriteUnsaved"/> wrote.</summary>
    /// <param name="version">The <see cref="Version"/> at that time.</param>
    /// <param name="length">The <see cref="Length"/> at that time.</param>
    public void NoteSaved(long version, int length) => (SavedVersion, _storedPages) = (version, ValuePage.CountFor(length));

    /// <summary>Unloads the saved pages that were not used since the last call.</summary>
    public void Trim()
    {
        foreach ((int index, ValuePage page) in _pages)
        {
            if (!page.IsUsed && page.Version <= SavedVersion)
            {
                _pages.Remove(index);
            }

            page.IsUsed = false;
        }
    }

    /// <summary>A copy that can be loaded without a lock. The result is valid only if <see cref="Version"/> is unchanged afterwards.</summary>
    public PagedValue Snapshot() => new(id, Length, Digest, readRow) { _pages = new(_pages), _storedPages = _storedPages };

    /// <summary>The same dot with its payload in one piece.</summary>
    internal CellDot Load(in CellDot dot)
    {
        PatchedValue? patched = Digest is null ? null : new PatchedValue(Length) { Earlier = (Length, Digest) };
        ArraySegment<byte> bytes = patched?.Bytes ?? new ArraySegment<byte>(GC.AllocateUninitializedArray<byte>(Length));
        for (int index = 0; index < ValuePage.CountFor(Length); index++)
        {
            Span<byte> part = ValuePage.Slice(bytes.AsSpan(), index, ValuePage.Size);
            if (patched is null && IsMissing(index))
            {
                // A page in between would be a third copy.
                ReadOnlySpan<byte> stored = ValuePage.Parse(readRow(index), revisions: []);
                int length = Math.Min(stored.Length, part.Length);
                stored[..length].CopyTo(part);
                part[length..].Clear();
                continue;
            }

            ValuePage page = Peek(index);
            page.Bytes.AsSpan(0, part.Length).CopyTo(part);
            patched?.SetRevisions(index * ValuePage.Blocks, page.Revisions.AsSpan(0, ValueBlock.CountFor(part.Length)));
        }

        return dot with { Paged = null, Patched = patched, Payload = patched is null ? bytes.AsMemory() : default };
    }

    internal bool IsResident(int index) => _pages.ContainsKey(index);

    /// <summary>Writes a fold into it; nothing has changed if a page cannot be read or allocated. The revisions of
    /// earlier patches mean nothing from then on.</summary>
    internal void Overwrite(StringOverlay overlay, int newLength)
    {
        int[] indexes = [.. overlay.Pages];
        Array.ForEach(indexes, index => _pages[index] = Peek(index));
        SetSummary(newLength, newDigest: null);
        foreach (int index in indexes)
        {
            overlay.ApplyTo(_pages[index].Bytes, index * ValuePage.Size);
            _pages[index].Version = Version;
        }
    }

    /// <summary>Reads a block, and keeps its page.</summary>
    internal ValueBlock BlockAt(int block)
    {
        (int index, int at) = Math.DivRem(block, ValuePage.Blocks);
        ValuePage page = _pages[index] = Peek(index);
        return ValueBlock.Of(page.Bytes, at, page.Revisions[at]) with { Index = block };
    }

    /// <summary>Replaces a block whose page is in memory.</summary>
    internal void Store(in ValueBlock block)
    {
        (int index, int at) = Math.DivRem(block.Index, ValuePage.Blocks);
        ValuePage page = _pages[index];
        block.Bytes[..].CopyTo(page.Bytes.AsSpan(at * ValueBlock.Size));
        (page.Revisions[at], page.Version) = (block.Revision, ++Version);
    }

    internal void SetSummary(int newLength, ulong? newDigest) => (Length, Digest, Version) = (newLength, newDigest, Version + 1);

    /// <summary>Reads a page. A missing one is not kept.</summary>
    internal ValuePage Peek(int index)
    {
        if (_pages.TryGetValue(index, out ValuePage? page))
        {
            page.IsUsed = true;
            return page;
        }

        return ValuePage.Read(index < _storedPages ? readRow(index) : null);
    }

    private static ReadOnlySpan<Dot> RevisionsOf(in CellDot value) => value.Patched is { } patched ? patched.Revisions : default;

    private void WriteChanged(RecordWriter row, Action<int> written)
    {
        foreach ((int index, ValuePage page) in _pages)
        {
            // A patch that was rolled back may have left a page beyond the end.
            if (page.Version > SavedVersion && Length - (index * ValuePage.Size) is > 0 and int rest)
            {
                ValuePage.Write(row, page.Bytes.AsSpan(0, Math.Min(rest, ValuePage.Size)), page.Revisions);
                written(index);
            }
        }
    }
}
