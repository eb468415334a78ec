using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>An immutable file of rows in key order: its sections, and then its footer. It stays open while a layout refers to it.</summary>
/// <remarks>Reading throws <see cref="IOException"/>, or <see cref="InvalidDataException"/> for damage.</remarks>
internal sealed class Run(long id, IRunFile file, long bytes, RunFooter footer, IndexMemory memory)
{
    private readonly byte[]?[] _indexes = new byte[]?[footer.Sections.Length];
    private readonly UInt128[] _firsts = Array.ConvertAll(footer.Sections, static section => section.First);
    private int _references = 1;

    public long Id => id;

    public IRunFile File => file;

    public long Bytes => bytes;

    public RunFooter Footer => footer;

    public static Run Open(IRunFiles files, long id, long footerAt, long bytes, IndexMemory memory)
    {
        IRunFile file = files.Open(id);
        try
        {
            byte[] frame = new byte[bytes - footerAt];
            file.Read(frame, footerAt);
            return new Run(id, file, bytes, RunFooter.Read(Open(file, frame, id, footerAt, new RecordWriter())), memory);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    public void Retain() => Interlocked.Increment(ref _references);

    public void Release()
    {
        if (Interlocked.Decrement(ref _references) == 0)
        {
            ForgetIndexes();
            file.Dispose();
        }
    }

    public void ForgetIndexes()
    {
        foreach (ref byte[]? index in _indexes.AsSpan())
        {
            memory.Add(-Interlocked.Exchange(ref index, null)?.Length ?? 0);
        }
    }

    /// <summary>Whether it may have rows with prefixes from one through another.</summary>
    public bool HasRowsIn(UInt128 first, UInt128 last) => footer.Rows > 0 && footer.Sections[0].First <= last && footer.Last >= first;

    /// <summary>The length of the sections that may have such rows.</summary>
    public long BytesIn(UInt128 first, UInt128 last) =>
        first <= last && HasRowsIn(first, last) ? footer.Sections[LastSectionThrough(last)].End - footer.Sections[LastSectionThrough(first)].Start : 0;

    /// <summary>The last section that does not begin above a prefix, or the first.</summary>
    public int LastSectionThrough(UInt128 prefix) => Ascending.LastThrough(_firsts, prefix);

    public LookupResult Find(ref Lookup lookup)
    {
        for (int section = HasRowsIn(lookup.Prefix, lookup.Prefix) ? LastSectionThrough(lookup.Prefix) : -1; section >= 0; section--)
        {
            if (FindIn(section, ref lookup) is not LookupResult.Unknown and var result)
            {
                return result;
            }

            // Keys with one prefix can begin in an earlier section, and in an earlier block.
            if (footer.Sections[section].First < lookup.Prefix)
            {
                break;
            }
        }

        return KeyInterval.Find(footer.Deleted, lookup.Key) is null ? LookupResult.Unknown : LookupResult.Known;
    }

    /// <summary>The encoded index of a section, from memory or in a buffer; empty if it may not wait.</summary>
    public ReadOnlySpan<byte> ReadIndex(int section, RecordWriter buffer, bool mayWait, bool mayKeep)
    {
        if (_indexes[section] is { } kept)
        {
            return kept;
        }

        ref readonly Section place = ref footer.Sections[section];
        ReadOnlySpan<byte> index = Read(place.IndexAt, place.IndexBytes, buffer, buffer, mayWait);
        if (mayKeep && !index.IsEmpty && memory.Admits(index.Length, footer.HasFilters) &&
            Interlocked.CompareExchange(ref _indexes[section], index.ToArray(), null) is null)
        {
            memory.Add(index.Length);
        }

        return index;
    }

    /// <summary>The content of a frame that was read at an offset.</summary>
    public ReadOnlySpan<byte> Open(ReadOnlySpan<byte> frame, long offset, RecordWriter room) => Open(file, frame, id, offset, room);

    private static ReadOnlySpan<byte> Open(IRunFile file, ReadOnlySpan<byte> frame, long id, long offset, RecordWriter room) =>
        Frame.TryOpen(frame, Frame.SeedOf(id, offset), room, out ReadOnlySpan<byte> content)
            ? content
            : throw new InvalidDataException($"the checksum at offset {offset} of {file.Name} does not match");

    private LookupResult FindIn(int section, ref Lookup lookup)
    {
        ReadOnlySpan<byte> encoded = ReadIndex(section, lookup.Buffers.Index, lookup.MayWait, mayKeep: true);
        if (encoded.IsEmpty)
        {
            return LookupResult.WouldWait;
        }

        ref readonly Section place = ref footer.Sections[section];
        var index = new SectionIndex(encoded, place.First);
        if (!index.MayContain(lookup.Hash))
        {
            return LookupResult.Unknown;
        }

        uint fence = index.FenceOf(lookup.Prefix);
        for (int at = index.LastThrough(fence); at >= 0; at = index.Fences[at] == fence ? at - 1 : -1)
        {
            (int start, int length) = index.FrameOf(at);
            ReadOnlySpan<byte> block = Read(place.Start + start, length, lookup.Buffers.Frame, lookup.Buffers.Block, lookup.MayWait);
            if (block.IsEmpty)
            {
                return LookupResult.WouldWait;
            }

            if (BlockRow.Find(block, lookup.Key) is { } row)
            {
                lookup.Value = row.IsTombstone ? null : block[row.ValueAt..row.End].ToArray();
                return LookupResult.Known;
            }
        }

        return LookupResult.Unknown;
    }

    /// <returns>The content of a frame; empty if it may not wait.</returns>
    private ReadOnlySpan<byte> Read(long offset, int length, RecordWriter buffer, RecordWriter room, bool mayWait)
    {
        buffer.Clear();
        Span<byte> frame = buffer.Reserve(length);
        if (mayWait)
        {
            file.Read(frame, offset);
        }
        else if (!file.TryRead(frame, offset))
        {
            file.Prefetch(offset, length);
            return [];
        }

        return Open(frame, offset, room);
    }
}
