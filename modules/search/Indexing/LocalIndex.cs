using System.Buffers.Binary;
using System.Collections.Concurrent;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Hosting;
using Marekvs.Hnsw;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Indexing;

/// <summary>This node's part of an index: the state that is kept in memory beside its rows. Only <see cref="LocalIndexes.Write"/> changes it.</summary>
internal sealed class LocalIndex(uint number, int space, IndexDefinition definition, NodeCache cache)
{
    private readonly ConcurrentDictionary<int, HnswGraph> _graphs = new();
    private readonly uint[] _counts = new uint[Limits.Partitions];
    private TaskCompletionSource _built = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public IndexKeys Keys { get; } = new(number);

    public int Space => space;

    public IndexDefinition Definition { get; set; } = definition;

    public bool IsDropped { get; private set; }

    public long Documents { get; private set; }

    /// <summary>That of the newest document.</summary>
    public ulong Sequence { get; set; }

    /// <summary>The words of all documents.</summary>
    public long Length { get; set; }

    /// <summary>Distinct words.</summary>
    public long Words { get; set; }

    public long Postings { get; set; }

    public long Failures { get; set; }

    public string LastError { get; set; } = "";

    public string LastErrorKey { get; set; } = "";

    /// <summary>No document has an earlier deadline.</summary>
    public long FirstDeadline { get; set; }

    /// <summary>The partitions before this one have been scanned for existing keys.</summary>
    public int Scanned { get; private set; }

    /// <summary>Whether the scan makes up for an index that clients may have seen complete, so that queries must wait for it.</summary>
    public bool IsRecovering { get; set; }

    /// <summary>A timestamp; zero if the scan began before this process.</summary>
    public long ScanStartedAt { get; set; }

    /// <summary>Ends with the scan, or when the index is dropped.</summary>
    public Task WhenBuilt => _built.Task;

    public long DocumentsIn(PartitionSet partitions) => partitions.IsAll ? Documents : partitions.Members.Sum(partition => (long)_counts[partition]);

    public bool HasSuffixes(int list) => list == Term.Words ? Definition.HasWordSuffixes : list < Definition.Fields.Count && Definition.Fields[list].Has(FieldOptions.WithSuffixTrie);

    public HnswGraph GraphOf(FieldDefinition field) =>
        _graphs.GetOrAdd(field.Number, _ => new HnswGraph(field.Vector!.Space, field.Vector.M, field.Vector.EfConstruction, cache));

    public void SetScanned(int partitions)
    {
        Scanned = partitions;
        if (partitions == Limits.Partitions)
        {
            IsRecovering = false;
            _built.TrySetResult();
        }
        else if (WhenBuilt.IsCompleted)
        {
            _built = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    /// <summary>Ends this object, whether or not its rows stay.</summary>
    public void Close()
    {
        IsDropped = true;
        _built.TrySetResult();
        foreach (HnswGraph graph in _graphs.Values)
        {
            graph.ForgetCached();
        }
    }

    public void CountDocuments(ushort partition, int change, RowTransaction rows)
    {
        Documents += change;
        _counts[partition] = (uint)(_counts[partition] + change);
        rows.Set(Keys.Count(partition), IndexKeys.Of(_counts[partition]));
    }

    public void SaveCounters(RowTransaction rows)
    {
        var row = new RecordWriter();
        foreach (long counter in (ReadOnlySpan<long>)[(long)Sequence, Length, Words, Postings, Failures, IsRecovering ? 1 : 0, Scanned])
        {
            row.WriteInt64(counter);
        }

        row.WriteText(LastError);
        row.WriteText(LastErrorKey);
        rows.Set(Keys.Counters, row.ToArray());
    }

    public void Load(INodeIndex store)
    {
        var row = new RecordReader(store.Find(Keys.Counters));
        (Sequence, Length, Words, Postings, Failures, IsRecovering) = (row.ReadUInt64(), row.ReadInt64(), row.ReadInt64(), row.ReadInt64(), row.ReadInt64(), row.ReadInt64() != 0);
        SetScanned((int)row.ReadInt64());
        (LastError, LastErrorKey) = (row.ReadText(), row.ReadText());
        foreach ((byte[] key, byte[] count) in store.Scan(Keys.Counts, IndexKeys.End(Keys.Counts)))
        {
            Documents += _counts[BinaryPrimitives.ReadUInt16BigEndian(key.AsSpan(^sizeof(ushort)))] = BinaryPrimitives.ReadUInt32BigEndian(count);
        }
    }
}
