using Marekvs.Abstractions.Services;
using Marekvs.Abstractions.Storage;
using Marekvs.Host.Commands;
using Marekvs.Host.State;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Services;

/// <param name="data">The keyspace.</param>
/// <param name="openStore">Opens a store of the node's provider in a directory.</param>
internal sealed class KeyspaceService(NodeKeyspace data, Func<string, IStore> openStore) : IKeyspaceCalls, IKeyspaceStatistics, IBackupSource, IStringLoader
{
    public int Databases => data.Keyspace.Databases;

    public long CountKeys(int database) => data.Keyspace.CountKeys(database).Keys;

    public IEnumerable<(int Database, long Keys, long Expiring)> CountKeys() =>
        from database in Enumerable.Range(0, Databases)
        let count = data.Keyspace.CountKeys(database)
        select (database, count.Keys, count.KeysWithDeadline);

    public IEnumerable<(int Database, long Keys, long Expiring)> CountKeys(IReadOnlyList<ushort> partitions) =>
        from database in Enumerable.Range(0, Databases)
        let count = data.Keyspace.CountKeys(database, partitions)
        select (database, count.Keys, count.KeysWithDeadline);

    public long EstimateTimeToLive(int database) => data.Keyspace.EstimateTimeToLive(database);

    public (int All, int OnRemoval) CountAwaitedKeys() => data.Keyspace.CountAwaitedKeys();

    public int CountWatchedKeys() => data.Keyspace.CountWatchedKeys();

    public ulong ScanCursorOf(int partition) => ScanCursor.StartOf(partition);

    public ICallSequence Begin(int database) => new InnerCalls(data.Keyspace) { Database = database };

    public bool TryLoad(int database, ReadOnlyMemory<byte> strings, CancellationToken cancellation) =>
        data.Keyspace.StringLoader.TryLoad(database, strings, cancellation);

    public void CopyStore(string directory, CancellationToken cancellation)
    {
        using IStore store = openStore(directory);
        data.Keyspace.Backup.CopyStore(store, cancellation);
    }

    public void CopyJournal(string directory, Action atEnd, CancellationToken cancellation) =>
        data.Keyspace.Backup.CopyJournal(directory, atEnd, cancellation);

    public void Release() => data.Keyspace.Backup.End();
}
