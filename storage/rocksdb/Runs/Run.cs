namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>An immutable file of rows in key order: its sections, and then its footer. It stays open while a layout refers to it.</summary>
/// <remarks>Reading throws <see cref="IOException"/>, or <see cref="InvalidDataException"/> for damage.</remarks>
internal sealed class Run(long id, IRunFile file, long bytes, RunFooter footer, IndexMemory memory)
{
    private readonly byte[]?[] _indexes = new byte[]?[footer.Sections.Length];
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

        ref readonly Section place = ref footer.Sections[section];
        ArraySegment<byte> index = frames.Read(file, id, place.IndexAt, place.IndexBytes);
        if (mayKeep && index.Count > 0 && memory.Admits(index.Count, footer.HasFilters) &&
            Interlocked.CompareExchange(ref _indexes[section], index.ToArray(), null) is null)
        {
            memory.Add(index.Count);
        }

        return index;
    }

    private long EndBefore(byte[] key) => footer.Sections[footer.Separators.PartBefore(key)].End;
}
