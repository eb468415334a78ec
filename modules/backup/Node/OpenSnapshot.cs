using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Backup.Node;

/// <summary>The node's one snapshot. It belongs to a client, and ends with that client's connection.</summary>
internal sealed class OpenSnapshot(ISnapshotSource source, IClientDirectory clients, TimeProvider time)
{
    private readonly Lock _lock = new();
    private IPartitionSnapshot? _snapshot;
    private long _client;
    private long? _uncutSince;

    /// <returns>See <see cref="IPartitionSnapshot.Newest"/>; null if another client has one.</returns>
    public Stamp? TryOpen(long client, PartitionSet partitions, CancellationToken cancellation)
    {
        lock (_lock)
        {
            CloseIf(_client == client || IsAbandoned());
            if (_snapshot is not null)
            {
                return null;
            }

            (_snapshot, _client, _uncutSince) = (source.Open(partitions, cancellation), client, time.GetTimestamp());
            return _snapshot.Newest;
        }
    }

    /// <exception cref="IOException">The client has none.</exception>
    public T Use<T>(long client, Func<IPartitionSnapshot, T> use)
    {
        lock (_lock)
        {
            return _snapshot is not null && _client == client ? use(_snapshot) : throw new IOException("this connection has no snapshot, or it has timed out");
        }
    }

    public VersionVector? TryCut(long client, Stamp cut, Origin[] writers) => Use(client, snapshot =>
    {
        VersionVector? included = snapshot.TryCut(cut, writers);
        _uncutSince = included is null ? _uncutSince : null;
        return included;
    });

    /// <param name="client">Null for any.</param>
    public void Close(long? client)
    {
        lock (_lock)
        {
            CloseIf(client is null || client == _client);
        }
    }

    /// <summary>Does not wait for a running call.</summary>
    public void CloseAbandoned()
    {
        if (!_lock.TryEnter())
        {
            return;
        }

        try
        {
            CloseIf(_snapshot is not null && IsAbandoned());
        }
        finally
        {
            _lock.Exit();
        }
    }

    private bool IsAbandoned() =>
        clients.Find(_client) is null || (_uncutSince is { } since && time.GetElapsedTime(since).TotalSeconds > Limits.BackupCutSeconds);

    private void CloseIf(bool isDue)
    {
        if (isDue)
        {
            _snapshot?.Dispose();
            _snapshot = null;
        }
    }
}
