using System.Buffers.Binary;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>Writes how changed records are now, as the body of a message of the kind <see cref="MessageKind.Changed"/>.
/// </summary>
internal sealed class ChangeWriter(IReplica replica, ReadOptions options)
{
    private readonly RecordWriter _body = new();
    private readonly RecordWriter _chunk = new();

    /// <summary>One for each partition added.</summary>
    public List<KeyGroupNote> Notes { get; } = [];

    public bool IsFull => _body.Length >= options.ChunkBytes || Notes.Count == ushort.MaxValue;

    /// <summary>Adds keys of a partition that is frozen; what does not fit, or is not in memory, is left in them.</summary>
    public void Add(ushort partition, List<ChangedCopy> copies)
    {
        int start = _body.Length;
        var transactions = new VersionVector();
        copies.ForEach(copy => replica.History.FindTransactions(copy.Key, transactions));
        Notes.Add(new KeyGroupNote(replica.Copies.End, transactions));
        _body.WriteUInt16(partition);

        // Taken before the records are read.
        Vectors.Write(_body, replica.Partitions.AppliedIn(partition));
        int count = _body.Length;
        ushort chunks = 0;
        _body.WriteUInt16(0);

        // Half of what can be counted is left for the deletes of the last key.
        foreach (ChangedCopy copy in copies)
        {
            while (!copy.IsTold && (chunks == 0 ||
                (_body.Length - start < options.TogetherBytes && chunks < short.MaxValue && replica.Partitions.IsInMemory(copy.NextPart))))
            {
                chunks += AddEarlyDeletes(copy);
                chunks++;
                AddChunk(copy);
            }
        }

        BinaryPrimitives.WriteUInt16LittleEndian(_body.At(count, sizeof(ushort)), chunks);
    }

    /// <summary>Writes what was added.</summary>
    public void WriteTo(RecordWriter message)
    {
        message.WriteUInt16((ushort)Notes.Count);
        message.WriteBytes(_body.Written);
    }

    public void Clear()
    {
        Notes.Clear();
        _body.Clear();
    }

    /// <returns>How many chunks they are.</returns>
    private ushort AddEarlyDeletes(ChangedCopy copy)
    {
        if (copy is not { Count: 0, From: [] })
        {
            return 0;
        }

        ushort count = 0;
        foreach (byte[] delete in replica.Copies.ReadEarlyDeletes(copy.Key.Partition, copy.Key.Name).TakeLast(short.MaxValue))
        {
            _body.WriteLength(delete.Length);
            _body.WriteBytes(delete);
            count++;
        }

        return count;
    }

    private void AddChunk(ChangedCopy copy)
    {
        (ushort partition, byte[] name) = copy.Key;
        _chunk.Clear();
        if (copy.Count > 0)
        {
            replica.Copies.ReadRecord(partition, name, copy.Take(), _chunk);
        }
        else
        {
            copy.From = replica.Partitions.ReadChunk(partition, name, copy.From, options.ChunkBytes, _chunk) ?? [];
            copy.IsWhole = copy.From.Length > 0;
        }

        _body.WriteLength(_chunk.Length);
        _body.WriteBytes(_chunk.Written);
        _chunk.Clear();
    }
}
