using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Gossip.AntiEntropy;

/// <summary>
/// What donors have sent for a bulk load and the store has not been given. It is given out in the order of partitions, up to the
/// <i>frontier</i>: the first that has not come whole. A donor that is far ahead of that waits.
/// </summary>
/// <remarks>So no batch lies between the rows of another, and the store need not merge them.</remarks>
/// <param name="batchBytes">See <see cref="IBulkLoader.BatchBytes"/>.</param>
internal sealed class ArrivedPieces(long batchBytes)
{
    /// <summary>A partition with such a part of a batch is one by itself, so that donors of large ones do not take turns.</summary>
    private const int AlonePart = 4;

    private readonly SortedDictionary<ushort, Arrived> _partitions = [];
    private readonly Stack<RecordWriter> _spare = [];
    private long _bytes;

    public bool IsEmpty => _partitions.Count == 0;

    /// <param name="partition">Of which partition the piece is.</param>
    /// <param name="theirs">The donor's vector.</param>
    /// <param name="chunks">The piece.</param>
    /// <param name="isComplete">Whether this is the last, and the vector may be adopted then.</param>
    public void Add(ushort partition, VersionVector theirs, ReadOnlySpan<byte> chunks, bool isComplete)
    {
        if (!_partitions.TryGetValue(partition, out Arrived? arrived))
        {
            _partitions.Add(partition, arrived = new Arrived(partition, theirs));
        }

        // Kept for as long as a batch takes, new arrays would all grow old in the heap.
        RecordWriter piece = _spare.TryPop(out RecordWriter? spare) ? spare : new RecordWriter(chunks.Length);
        piece.WriteBytes(chunks);
        arrived.Pieces.Add(piece);
        (arrived.Bytes, arrived.IsComplete) = (arrived.Bytes + chunks.Length, isComplete);
        _bytes += chunks.Length;
    }

    /// <summary>Whether a donor may send more.</summary>
    /// <param name="next">The partition that it has come to.</param>
    /// <param name="frontier">The first of those that all have come to.</param>
    public bool HasRoom(int next, int frontier) => _bytes < 2 * batchBytes || (next == frontier && BytesThrough(frontier) < batchBytes);

    /// <summary>Takes out the next batch, if there is one.</summary>
    /// <param name="frontier">The frontier; null when nothing more comes.</param>
    public List<Arrived> Take(int? frontier)
    {
        List<Arrived> batch = [];
        if (frontier is null || (_bytes >= batchBytes && BytesThrough(frontier.Value) >= batchBytes))
        {
            long bytes = 0;
            batch.AddRange(_partitions.Values.TakeWhile(one => !(one.Partition > frontier) && (bytes += one.Bytes) - one.Bytes < batchBytes));
        }
        else if (_bytes >= batchBytes)
        {
            batch.AddRange(_partitions.Values.Where(one => one.Bytes >= batchBytes / AlonePart).Take(1));
        }

        batch.ForEach(one => _partitions.Remove(one.Partition));
        _bytes -= batch.Sum(static one => one.Bytes);
        return batch;
    }

    /// <summary>The pieces of a batch are needed no more.</summary>
    public void Release(List<Arrived> batch)
    {
        foreach (RecordWriter piece in batch.SelectMany(static one => one.Pieces))
        {
            piece.Clear();
            _spare.Push(piece);
        }
    }

    private long BytesThrough(int frontier) => _partitions.Values.TakeWhile(one => one.Partition <= frontier).Sum(static one => one.Bytes);

    /// <summary>Pieces of one partition.</summary>
    internal sealed class Arrived(ushort partition, VersionVector theirs)
    {
        public ushort Partition => partition;

        public VersionVector Theirs => theirs;

        public List<RecordWriter> Pieces { get; } = [];

        public long Bytes { get; set; }

        /// <summary>Whether the vector may be adopted when they are joined.</summary>
        public bool IsComplete { get; set; }

        public PartitionChunks ToChunks() => new(partition, theirs, Pieces.ConvertAll(static piece => piece.WrittenMemory));
    }
}
