namespace Marekvs.Modules.Keys;

/// <summary>The runs of an external merge sort, one after another in a scratch file.</summary>
internal sealed class SortedRuns(Stream file) : IDisposable
{
    private readonly BinaryWriter _writer = new(file);
    private readonly BinaryReader _reader = new(file);
    private readonly List<(long Offset, int Count)> _runs = [];

    internal void Add(List<SortEntry> sorted)
    {
        _runs.Add((file.Position, sorted.Count));
        sorted.ForEach(entry => entry.Write(_writer));
    }

    /// <summary>Yields the first entries of all runs, and reads about <paramref name="bytesMax"/> ahead.</summary>
    internal IEnumerable<SortEntry> Merge(Comparison<SortEntry> order, long count, long bytesMax)
    {
        var heads = new PriorityQueue<IEnumerator<SortEntry>, SortEntry>(Comparer<SortEntry>.Create(order));
        _runs.ForEach(run => Advance(Read(run.Offset, run.Count, bytesMax / _runs.Count)));
        for (; count > 0 && heads.TryDequeue(out IEnumerator<SortEntry>? run, out SortEntry? entry); count--)
        {
            yield return entry;
            Advance(run);
        }

        void Advance(IEnumerator<SortEntry> run)
        {
            if (run.MoveNext())
            {
                heads.Enqueue(run, run.Current);
            }
        }
    }

    public void Dispose()
    {
        _writer.Dispose();
        _reader.Dispose();
    }

    private IEnumerator<SortEntry> Read(long offset, int count, long batchBytes)
    {
        var batch = new Queue<SortEntry>();
        while (count > 0)
        {
            file.Position = offset;
            for (long bytes = 0; count > 0 && bytes <= batchBytes; count--)
            {
                var entry = SortEntry.Read(_reader);
                batch.Enqueue(entry);
                bytes += entry.Bytes;
            }

            offset = file.Position;
            while (batch.TryDequeue(out SortEntry? entry))
            {
                yield return entry;
            }
        }
    }
}
