using Marekvs.Abstractions.Services;
using Marekvs.Host.State;

namespace Marekvs.Host.Services;

internal sealed class JournalService(NodeKeyspace data) : INodeJournal
{
    public Guid Identity => data.Keyspace.JournalIdentity;

    public long RecoveredEnd => data.Keyspace.JournalPositions.Recovered;

    public long Synced => data.Keyspace.JournalPositions.Synced;

    public Task WhenSyncedAsync() => data.Keyspace.WhenSynced(data.Keyspace.JournalPositions.End).AsTask();
}
