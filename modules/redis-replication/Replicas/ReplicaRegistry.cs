using System.Collections.Immutable;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Services;
using Microsoft.Extensions.Logging;

namespace Marekvs.Modules.RedisReplication.Replicas;

/// <summary>The Redis replicas of this node. Changes are recorded from the first one on, until the last has been gone for
/// <c>repl-backlog-ttl</c>.</summary>
internal sealed class ReplicaRegistry(
    ReplicationHistory history, MessageFeed messages, DatabaseExport data, RdbExport export, IReplicaConnections connections, IRuntimeConfig config,
    ReplicaRole role, TimeProvider time, ILogger logger) : IReplicaAcknowledgements, IDisposable
{
    private static readonly TimeSpan TendInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private volatile ImmutableList<ReplicaLink> _links = [];
    private ITimer? _timer;
    private TaskCompletionSource? _acknowledged;
    private long _askedAt = -1;
    private long _secondsAlone;
    private long _secondsSincePing;

    public ReplicationHistory History => history;

    public IReadOnlyList<ReplicaLink> Links => _links.RemoveAll(static link => link.IsGone);

    /// <summary>Replicas that got a snapshot, that went on without, and that wanted to in vain.</summary>
    public (long Full, long Partial, long PartialRefused) Syncs { get; private set; }

    /// <summary>Makes a replica of a connection.</summary>
    /// <param name="session">The connection.</param>
    /// <param name="known">The history that PSYNC names and the offset up to which it has it; null for SYNC.</param>
    /// <returns>False when there are too many.</returns>
    public bool TryAdd(IClientSession session, (string Id, long Offset)? known)
    {
        lock (_lock)
        {
            if (_links.Count == Limits.ReplicasMax)
            {
                return false;
            }

            var link = new ReplicaLink(connections.TakeOver(session), isPsync: known is not null, history, export, time, logger);
            IBacklogCursor? resumed =
                known is (string id, long offset) && link.Wishes.WantsChanges ? history.Resume(id, offset) : null;
            Syncs = resumed is null
                ? (Syncs.Full + 1, Syncs.Partial, Syncs.PartialRefused + (known is null or ("?", _) ? 0 : 1))
                : Syncs with { Partial = Syncs.Partial + 1 };
            _links = _links.Add(link);
            SwitchMessages();
            _timer ??= time.CreateTimer(_ => Tend(), null, TendInterval, TendInterval);
            _ = ServeAsync(link, resumed);
            return true;
        }
    }

    /// <summary>A replica says how far it is.</summary>
    public void Acknowledge(ISession session, long offset)
    {
        if (_links.Find(link => link.Session == session) is not { } replica)
        {
            return;
        }

        bool isFirst = replica.Acknowledged < 0;
        replica.Acknowledge(offset);
        WakeWaiters();

        // Who began to wait while there was no backlog does not listen for acknowledgements yet.
        if (isFirst)
        {
            connections.RetryWaits();
        }
    }

    /// <summary>Completes when a replica has next said how far it is.</summary>
    public Task WhenAcknowledged()
    {
        var fresh = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        return (Interlocked.CompareExchange(ref _acknowledged, fresh, null) ?? fresh).Task;
    }

    /// <summary>How many replicas have all that a connection wrote, which has arrived at this node. The others are asked how
    /// far they are.</summary>
    /// <param name="session">The connection.</param>
    /// <param name="positions">The sum of the journal positions of its writes.</param>
    /// <param name="isNew">False when it has waited since it last asked.</param>
    public int CountHaving(IClientSession session, long positions, bool isNew)
    {
        // Writes note no offset: what it is when their writer first asks lies behind them all.
        if (session.State.GetValueOrDefault(typeof(Written)) is not Written written || written.Positions != positions ||
            (isNew && written.Appended != history.Appended))
        {
            session.State = session.State.SetItem(typeof(Written), written = new Written(positions, history.Appended, ReadOffsetAsync()));
        }

        if (!written.Offset.IsCompleted)
        {
            written.Offset.GetAwaiter().UnsafeOnCompleted(WakeWaiters);
            return 0;
        }

        long offset = written.Offset.GetAwaiter().GetResult();
        IReadOnlyList<ReplicaLink> links = Links;
        int having = links.Count(link => link.Has(offset));
        if (having < links.Count)
        {
            AskAbout(offset);
        }

        return having;
    }

    /// <summary>An offset that lies behind all writes made through this node so far. It does not fail.</summary>
    public async Task<long> ReadOffsetAsync()
    {
        await data.CatchUpAsync();
        return history.Offset;
    }

    /// <summary>Lets replicas say how far they are once they have reached an offset.</summary>
    public void AskAbout(long offset)
    {
        lock (_lock)
        {
            if (_askedAt < offset)
            {
                _askedAt = offset;
                history.Backlog?.Append(new ReplicaCommands().Begin("REPLCONF").Add("GETACK"u8).Add("*"u8).End());
            }
        }
    }

    public void ResetStatistics() => Syncs = default;

    public void Dispose()
    {
        _timer?.Dispose();
        data.Dispose();
    }

    private void WakeWaiters() => Interlocked.Exchange(ref _acknowledged, null)?.SetResult();

    private async Task ServeAsync(ReplicaLink link, IBacklogCursor? resumed)
    {
        await link.RunAsync(data, resumed);
        lock (_lock)
        {
            _links = _links.Remove(link);
        }
    }

    private void Tend()
    {
        lock (_lock)
        {
            (_secondsAlone, _secondsSincePing) = _links.IsEmpty ? (_secondsAlone + 1, 0L) : (0L, _secondsSincePing + 1);
            data.CloseBacklogIfIncomplete();
            if (config.ReadNumber("repl-backlog-ttl") is > 0 and long seconds && _secondsAlone > seconds)
            {
                history.Backlog?.Close("no replica has reconnected");
            }
            else if (_secondsSincePing >= config.ReadNumber("repl-ping-replica-period"))
            {
                _secondsSincePing = 0;
                history.Backlog?.Append(new ReplicaCommands().Begin("PING").End());
            }

            _links.ForEach(link => link.Tend(role.Timeout));
            SwitchMessages();
        }
    }

    private void SwitchMessages() => messages.Switch(history.Backlog is not null || _links.Exists(static link => link.Wishes.WantsChanges));

    /// <summary>An offset of the history that lies behind positions of journals, which are summed up, and behind so many
    /// messages and changes of functions.</summary>
    private sealed record Written(long Positions, long Appended, Task<long> Offset);
}
