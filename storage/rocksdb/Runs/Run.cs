using System.Collections.Immutable;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>An immutable file of rows in key order: its sections, and then its footer. It stays open while a layout refers to it.</summary>
/// <remarks>Reading throws <see cref="IOException"/>; for damage, <see cref="RunDamageException"/>.</remarks>
internal sealed class Run(long id, IRunFile file, long bytes, RunFooter footer, IndexMemory memory)
{
    private readonly byte[]?[] _indexes = new byte[]?[footer.Sections.Length];
    private readonly UInt128[] _firsts = Array.ConvertAll(footer.Sections, static section => section.First);
    private ImmutableArray<KeyInterval> _damage = [];
    private int _references = 1;

    public long Id => id;

    public IRunFile File => file;

    public long Bytes => bytes;

    public RunFooter Footer => footer;

    /// <summary>The keys of the frames that have failed their checksums since it was opened.</summary>
    public ImmutableArray<KeyInterval> Damage => _damage;

    public static Run Open(IRunFiles files, long id, long footerAt, long bytes, IndexMemory memory)
    {
        IRunFile file = files.Open(id);
        try
        {
            byte[] frame = new byte[bytes - footerAt];
            file.Read(frame, footerAt);
            return Frame.TryOpen(frame, Frame.SeedOf(id, footerAt), new RecordWriter(), out ReadOnlySpan<byte> footer)
                ? new Run(id, file, bytes, RunFooter.Read(footer), memory)
                : throw new InvalidDataException(MismatchAt(file, footerAt));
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
        ReadOnlySpan<byte> frame = Read(place.IndexAt, place.IndexBytes, buffer, mayWait);
        if (frame.IsEmpty)
        {
            return [];
        }

        if (!Frame.TryOpen(frame, Frame.SeedOf(id, place.IndexAt), buffer, out ReadOnlySpan<byte> index))
        {
            throw NoteDamage(place.IndexAt, section, (place.First, UInt128.MaxValue));
        }

        if (mayKeep && memory.Admits(index.Length, footer.HasFilters) &&
            Interlocked.CompareExchange(ref _indexes[section], index.ToArray(), null) is null)
        {
            memory.Add(index.Length);
        }

        return index;
    }

    /// <summary>The rows of a block whose frame has been read.</summary>
    public ReadOnlySpan<byte> OpenBlock(ReadOnlySpan<byte> frame, int section, scoped in SectionIndex index, int block, RecordWriter room)
    {
        long offset = footer.Sections[section].Start + index.FrameOf(block).Start;
        return Frame.TryOpen(frame, Frame.SeedOf(id, offset), room, out ReadOnlySpan<byte> rows) ? rows : throw NoteDamage(offset, section, index.BoundsOf(block));
    }

    private static string MismatchAt(IRunFile file, long offset) => $"the checksum at offset {offset} of {file.Name} does not match";

    private RunDamageException NoteDamage(long offset, int section, (UInt128 First, UInt128 Last) prefixes)
    {
        UInt128 last = UInt128.Min(prefixes.Last, section + 1 < _firsts.Length ? _firsts[section + 1] : footer.Last);
        var keys = new KeyInterval(KeyPrefix.FirstKey(UInt128.Max(prefixes.First, 1) - 1), KeyPrefix.FirstKey(last + 1));
        ImmutableInterlocked.Update(ref _damage, known => [.. KeyInterval.Union([.. known, keys])]);
        return new RunDamageException(MismatchAt(file, offset), keys);
    }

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
            ReadOnlySpan<byte> frame = Read(place.Start + start, length, lookup.Buffers.Frame, lookup.MayWait);
            if (frame.IsEmpty)
            {
                return LookupResult.WouldWait;
            }

            ReadOnlySpan<byte> block = OpenBlock(frame, section, index, at, lookup.Buffers.Block);
            if (BlockRow.Find(block, lookup.Key) is { } row)
            {
                lookup.Value = row.IsTombstone ? null : block[row.ValueAt..row.End].ToArray();
                return LookupResult.Known;
            }
        }

        return LookupResult.Unknown;
    }

    /// <returns>A frame; empty if it may not wait.</returns>
    private ReadOnlySpan<byte> Read(long offset, int length, RecordWriter buffer, bool mayWait)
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

        return frame;
    }
}
