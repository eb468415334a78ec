using System.Buffers.Binary;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Abstractions.Records;

/// <summary>The runs of an external merge sort, one after another in a scratch file. Each item has its length in front, as an i32.</summary>
internal sealed class SortedRuns<T>(Stream file) : IDisposable
    where T : ISortItem<T>
{
    private readonly RecordWriter _item = new();
    private readonly List<(long Offset, int Count)> _runs = [];

    internal void Add(List<T> sorted)
    {
        _runs.Add((file.Position, sorted.Count));
        Span<byte> length = stackalloc byte[sizeof(int)];
        foreach (T item in sorted)
        {
            item.Write(_item);
            BinaryPrimitives.WriteInt32LittleEndian(length, _item.Length);
            file.Write(length);
            file.Write(_item.Written);
            _item.Clear();
        }

        file.Flush();
    }

    /// <summary>Yields the first items of all runs, and reads about <paramref name="bytesMax"/> ahead.</summary>
    internal IEnumerable<T> Merge(Comparison<T> order, long count, long bytesMax)
    {
        var heads = new PriorityQueue<IEnumerator<T>, T>(Comparer<T>.Create(order));
        _runs.ForEach(run => Advance(Read(run.Offset, run.Count, bytesMax / _runs.Count)));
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

    public void Dispose()
    {
        try
        {
            file.Dispose();
        }
        catch (IOException)
        {
            // It has repeated a write whose failure was already thrown.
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

    private IEnumerator<T> Read(long offset, int count, long batchBytes)
    {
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
}
