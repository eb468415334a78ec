using Marekvs.Abstractions.Services;
using Marekvs.Abstractions.Storage;
using Marekvs.Host.Builtins;
using Marekvs.Host.Commands;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Services;

/// <param name="server">The node.</param>
/// <param name="openStore">Opens a store of the node's provider in a directory.</param>
internal sealed class KeyspaceService(ServerContext server, Func<string, IStore> openStore) : IKeyspaceCalls, IKeyspaceStatistics, IBackupSource
{
    public int Databases => server.Keyspace.Databases;

    public long CountKeys(int database) => server.Keyspace.CountKeys(database).Keys;

    public IEnumerable<(int Database, long Keys, long Expiring)> CountKeys() =>
        from database in Enumerable.Range(0, Databases)
        let count = server.Keyspace.CountKeys(database)
        select (database, count.Keys, count.KeysWithDeadline);

    public long EstimateTimeToLive(int database) => server.Keyspace.EstimateTimeToLive(database);

    public (int All, int OnRemoval) CountAwaitedKeys() => server.Keyspace.CountAwaitedKeys();

    public int CountWatchedKeys() => server.Keyspace.CountWatchedKeys();

    public ulong ScanCursorOf(int partition) => ScanCursor.StartOf(partition);

    public ICallSequence Begin(int database) => new InnerCalls(server.Keyspace) { Database = database };

    public void CopyStore(string directory, CancellationToken cancellation)
    {
        using IStore store = openStore(directory);
        server.Keyspace.Backup.CopyStore(store, cancellation);
    }

    public void CopyJournal(string directory, Action atEnd, CancellationToken cancellation) =>
        server.Keyspace.Backup.CopyJournal(directory, atEnd, cancellation);

    public void Release() => server.Keyspace.Backup.End();
}
