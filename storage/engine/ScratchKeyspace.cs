using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Marekvs.Storage.Engine;

/// <summary>Builds a store and a journal from a backup, and opens them as the node that made it would after a crash.</summary>
/// <param name="store">An empty store, which this disposes.</param>
/// <param name="directory">An empty directory for the journal.</param>
/// <param name="partitions">The partitions that the rows have.</param>
public sealed class ScratchKeyspace(IStore store, string directory, PartitionSet partitions) : IDisposable
{
    private const int SegmentBytes = 16 * 1024 * 1024;
    private const long LoadBytes = 32 * 1024 * 1024;

    private readonly WriteBatch _rows = new();
    private readonly RecordWriter _body = new();
    private JournalLog? _journal;
    private CheckpointState? _state;
    private Keyspace? _keyspace;

    /// <inheritdoc cref="Abstractions.Hosting.IScratchStore.AddRow"/>
    public void AddRow(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        _rows.Put(key, value);
        if (_rows.ByteCount >= (store.CanLoad ? LoadBytes : store.BatchBytes))
        {
            WriteRows();
        }
    }

    /// <inheritdoc cref="Abstractions.Hosting.IScratchStore.AddEntry"/>
    public void AddEntry(ReadOnlySpan<byte> entry, Stamp cut)
    {
        ReplicatedEntry whole = ReplicatedEntry.Read(entry);
        int count = 0;
        _body.Clear();
        for (JournalEntry.RecordEnumerator records = whole.Records; records.MoveNext();)
        {
            if (records.Partition == JournalEntry.EveryPartition || partitions.Contains(records.Partition))
            {
                _body.WriteBytes(records.Whole);
                count++;
            }
        }

        if (count > 0 && (_journal ??= EndRows()).TryAppend(_body.Written, count, whole.Stamp, Stamp.Min(whole.Closed, cut), whole.Origin) < 0)
        {
            throw new IOException($"the disk of {directory} is full");
        }
    }

    /// <summary>Replays the entries, and reads all keys.</summary>
    /// <param name="receive">See <see cref="Abstractions.Hosting.IScratchStore.ReadKeys"/>.</param>
    /// <param name="spaces">The space that each database stands for.</param>
    /// <param name="types">The modules' types.</param>
    /// <param name="memoryMax">The bound of the keys in memory.</param>
    /// <param name="time">The clock.</param>
    public void ReadKeys(Action<int, Key> receive, int[] spaces, KeyTypeCatalog types, long memoryMax, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(spaces);
        (_journal ?? EndRows()).Dispose();
        _journal = null;
        var options = new KeyspaceOptions
        {
            JournalDirectory = directory,
            Node = _state!.Origin.Node,
            Databases = spaces.Length,
            MemoryMax = memoryMax,
            CheckpointBytes = Math.Min(memoryMax / 8, 4L * SegmentBytes),
            SegmentBytes = SegmentBytes,
            Sync = SyncMode.No,
            Cluster = new ClusterKnowledge(),
            BackgroundWork = false,
        };
        _keyspace = Keyspace.Open(options, store, types, time, new Random((int)_state.HashSeed), NullLogger.Instance);
        _keyspace.MapDatabases(() => spaces);
        using KeyspaceSnapshot snapshot = _keyspace.Export.TakeSnapshot(atMoment: null, CancellationToken.None)!;
        snapshot.ReadKeys(receive, keepAlive: null, _keyspace.Data.Scratch!.Create, CancellationToken.None);
    }

    /// <summary>Closes the store. The caller deletes the directories.</summary>
    public void Dispose()
    {
        _journal?.Dispose();
        if (_keyspace is null)
        {
            store.Dispose();
        }

        _keyspace?.DisposeAsync().AsTask().GetAwaiter().GetResult();
    }

    private void WriteRows()
    {
        if (store.CanLoad)
        {
            _rows.Sort();
            store.Load(_rows);
        }
        else
        {
            store.Commit(_rows);
        }

        _rows.Clear();
    }

    private JournalLog EndRows()
    {
        _rows.Watermark = JournalSegment.HeaderBytes;
        store.Commit(_rows);
        store.EndLoads();
        store.Flush();
        _state = CheckpointState.Read(store.Get(StorageKeys.State) ?? throw new IOException("the backup has no checkpoint state"));
        return JournalLog.Open(directory, SegmentBytes, _state.Identity, repair: false, NullLogger.Instance, preparesAhead: false);
    }
}
