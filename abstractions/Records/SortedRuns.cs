using System.Buffers.Binary;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Abstractions.Records;

/// <summary>The runs of an external merge sort, one after another in a scratch file. Each item has its length in front, as an i32.</summary>
internal sealed class SortedRuns<T>(Stream file) : IDisposable
    where T : ISortItem<T>
{
    /// <summary>The reader of a run, and its place in the heap.</summary>
    private const int RunBytes = 256;

    private readonly Queue<Run> _runs = [];
    private RecordWriter _item = new();
    private long _end;

    /// <param name="sorted">It may read other runs meanwhile.</param>
    internal Run Add(IEnumerable<T> sorted)
    {
        (long offset, long count, long largest) = (_end, 0, 0);
        Span<byte> length = stackalloc byte[sizeof(int)];
        foreach (T item in sorted)
        {
            _item.Clear();
            item.Write(_item);
            BinaryPrimitives.WriteInt32LittleEndian(length, _item.Length);
            if (file.Position != _end)
            {
                file.Position = _end;
            }

            file.Write(length);
            file.Write(_item.Written);
            (_end, count, largest) = (_end + length.Length + _item.Length, count + 1, Math.Max(largest, item.Bytes));
        }

        _item.Clear();
        file.Flush();
        var run = new Run(offset, count, RunBytes + largest);
        _runs.Enqueue(run);
        return run;
    }

    /// <summary>Yields the first items of all runs, and reads about <paramref name="bytesMax"/> ahead. A merge holds an item of each of its
    /// runs, so too many runs are first merged in groups.</summary>
    internal IEnumerable<T> Merge(Comparison<T> order, long count, long bytesMax)
    {
        for (long excess = _runs.Sum(static run => run.HeadBytes) - bytesMax; excess > 0 && _runs.Count > 2;)
        {
            List<Run> group = [_runs.Dequeue(), _runs.Dequeue()];
            long bytes = group[0].HeadBytes + group[1].HeadBytes;
            for (; _runs.Count > 1 && bytes + _runs.Peek().HeadBytes <= bytesMax; bytes += group[^1].HeadBytes)
            {
                group.Add(_runs.Dequeue());
            }

            Add(Merge(group, order, count, bytesMax));
            excess -= bytes - group.Max(static run => run.HeadBytes);
        }

        return Merge([.. _runs], order, count, bytesMax);
    }

    /// <summary>Yields the items of one run, and reads about <paramref name="batchBytes"/> ahead.</summary>
    internal IEnumerable<T> Read(Run run, long batchBytes)
    {
        (long offset, long count) = (run.Offset, run.Count);
        var batch = new Queue<T>();
        while (count > 0)
        {
            file.Position = offset;
            for (long bytes = 0; count > 0 && bytes <= batchBytes; count--)
            {
                T item = ReadItem();
                batch.Enqueue(item);
                bytes += item.Bytes;
            }

            offset = file.Position;
            while (batch.TryDequeue(out T? item))
            {
                yield return item;
            }
        }
    }

    public void Dispose()
    {
        // The operands of finished passes still refer to their files.
        _item = new RecordWriter(capacity: 0);
        try
        {
            file.Dispose();
        }
        catch (IOException)
        {
            // It has repeated a write whose failure was already thrown.
        }
    }

    private IEnumerable<T> Merge(List<Run> runs, Comparison<T> order, long count, long bytesMax)
    {
        var heads = new PriorityQueue<IEnumerator<T>, T>(Comparer<T>.Create(order));
        runs.ForEach(run => Advance(Read(run, bytesMax / runs.Count).GetEnumerator()));
        for (; count > 0 && heads.TryDequeue(out IEnumerator<T>? run, out T? item); count--)
        {
            yield return item;
            Advance(run);
        }

        void Advance(IEnumerator<T> run)
        {
            if (run.MoveNext())
            {
                heads.Enqueue(run, run.Current);
            }
        }
    }

    private T ReadItem()
    {
        Span<byte> length = stackalloc byte[sizeof(int)];
        file.ReadExactly(length);
        _item.Clear();
        file.ReadExactly(_item.Reserve(BinaryPrimitives.ReadInt32LittleEndian(length)));
        var reader = new RecordReader(_item.Written);
        return T.Read(ref reader);
    }

    /// <summary>Its head bytes are the memory that a reader needs at least.</summary>
    internal readonly record struct Run(long Offset, long Count, long HeadBytes);
}
