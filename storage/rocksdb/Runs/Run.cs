using System.Buffers.Binary;
using System.Collections.Immutable;

namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>An immutable file of rows in key order: its sections, and then its footer. It stays open while a layout refers to it.</summary>
/// <remarks>Reading throws <see cref="IOException"/>; for damage, <see cref="RunDamageException"/>. What is read is empty if the reader's budget has stalled.</remarks>
internal sealed class Run(long id, IRunFile file, long bytes, RunFooter footer, IndexMemory memory)
{
    private readonly byte[]?[] _indexes = new byte[]?[footer.Sections.Length];
    private ImmutableArray<KeyInterval> _damage = [];
    private int _references = 1;

    public long Id => id;

    public long Bytes => bytes;

    public RunFooter Footer => footer;

    /// <summary>The keys of the frames that have failed their checksums since it was opened.</summary>
    public ImmutableArray<KeyInterval> Damage => _damage;

    public static Run Open(IRunFiles files, long id, long footerAt, long bytes, IndexMemory memory)
    {
        IRunFile file = files.Open(id);
        try
        {
            using var frames = new FrameReader(budget: null);
            return new Run(id, file, bytes, RunFooter.Read(frames.Read(file, id, footerAt, (int)(bytes - footerAt))), memory);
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

    /// <summary>The length of the sections that may have some keys.</summary>
    public long BytesAround(KeyInterval keys) =>
        footer.Keys.Overlaps(keys) ? EndBefore(keys.To) - footer.Sections[footer.Separators.PartOf(keys.From)].Start : 0;

    /// <summary>The length of the sections that begin among some keys. Over many short intervals, that adds up to about their bytes.</summary>
    public long BytesStartingIn(KeyInterval keys) => footer.Keys.Overlaps(keys) ? EndBefore(keys.To) - (keys.Contains(footer.Keys.From) ? 0 : EndBefore(keys.From)) : 0;

    /// <summary>The encoded index of a section, from memory or as the reader gives it.</summary>
    public ArraySegment<byte> ReadIndex(int section, ref FrameReader frames, bool mayKeep)
    {
        if (_indexes[section] is { } kept)
        {
            return kept;
        }

        try
        {
            ArraySegment<byte> index = frames.Read(file, id, footer.Sections[section].IndexAt, footer.Sections[section].IndexBytes);
            if (mayKeep && index.Count > 0 && memory.Admits(index.Count, footer.HasFilters) &&
                Interlocked.CompareExchange(ref _indexes[section], index.ToArray(), null) is null)
            {
                memory.Add(index.Count);
            }

            return index;
        }
        catch (InvalidDataException e)
        {
            throw NoteDamage(e, footer.Separators.KeysOf(section, footer.Keys));
        }
    }

    /// <summary>The rows of a block. A forward walk reads ahead.</summary>
    public ArraySegment<byte> ReadBlock(int section, scoped in SectionIndex index, int block, ref FrameReader frames, bool isForwardWalk)
    {
        (long offset, int length) = (footer.Sections[section].Start + index.Blocks[block].Start, index.Blocks[block].Length);
        try
        {
            return isForwardWalk ? frames.ReadNext(file, id, offset, length, bytes) : frames.Read(file, id, offset, length);
        }
        catch (InvalidDataException e)
        {
            throw NoteDamage(e, index.Separators.KeysOf(block, footer.Separators.KeysOf(section, footer.Keys)));
        }
    }

    /// <param name="block">It must not come from the same reader.</param>
    /// <param name="row">One of its rows.</param>
    /// <param name="frames">Reads a long value.</param>
    public ArraySegment<byte> ReadValue(ArraySegment<byte> block, in BlockRow row, ref FrameReader frames)
    {
        ArraySegment<byte> value = block[row.ValueAt..row.End];
        try
        {
            return row.Form == RowForm.Reference
                ? frames.Read(file, id, BinaryPrimitives.ReadInt64LittleEndian(value), BinaryPrimitives.ReadInt32LittleEndian(value[sizeof(long)..]))
                : value;
        }
        catch (InvalidDataException e)
        {
            throw NoteDamage(e, new KeyInterval(row.KeyIn(block).ToArray(), [.. row.KeyIn(block), 0]));
        }
    }

    private RunDamageException NoteDamage(InvalidDataException cause, KeyInterval keys)
    {
        ImmutableInterlocked.Update(ref _damage, known => [.. KeyInterval.Union([.. known, keys])]);
        return new RunDamageException(cause.Message, keys);
    }

    private long EndBefore(byte[] key) => footer.Sections[footer.Separators.PartBefore(key)].End;
}
