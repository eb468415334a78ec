using System.Text;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Services;
using Microsoft.Extensions.Logging;

namespace Marekvs.Modules.RedisReplication.Replicas;

/// <summary>
/// One replica, from its PSYNC or SYNC to the end of its connection.
/// <code>
/// +CONTINUE [id]                                                    commands...
/// [+FULLRESYNC id offset]   $length file | $EOF:mark file mark      commands...
/// </code>
/// Empty lines before the file keep the connection alive. A replica finds the mark only at the end of what it has received, so
/// commands wait for its first acknowledgement then.
/// </summary>
/// <param name="connection">Its connection.</param>
/// <param name="isPsync">Whether it counts offsets and acknowledges them.</param>
/// <param name="history">What it follows.</param>
/// <param name="export">Makes the file.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">Told how it goes.</param>
internal sealed class ReplicaLink(
    IReplicaConnection connection, bool isPsync, ReplicationHistory history, RdbExport export, TimeProvider time, ILogger logger)
{
    private readonly Lock _lock = new();
    private readonly TaskCompletionSource _loaded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IBacklogCursor? _cursor;
    private volatile ReplicaState _state;
    private long _acknowledged = -1;
    private long _heardAt = time.GetTimestamp();
    private long _heardBytes;
    private long _sent;

    public IClientSession Session => connection.Client;

    public bool IsGone => connection.IsGone;

    public ReplicaWishes Wishes { get; } = ReplicaWishes.Of(connection.Client);

    public string Address => Wishes.Address ?? Session.RemoteAddress[..Session.RemoteAddress.LastIndexOf(':')].Trim('[', ']');

    public ReplicaState State => _state;

    /// <summary>The offset up to which it has applied everything; -1 until it says.</summary>
    public long Acknowledged => Volatile.Read(ref _acknowledged);

    /// <summary>Whether it has all that happened before an offset. In a history that has ended offsets stand still.</summary>
    public bool Has(long offset) => Acknowledged >= offset && _cursor is { Ending: null };

    /// <summary>Whether it is on its way to an offset. One that acknowledges nothing is there once it was sent that.</summary>
    public bool IsShortOf(long offset) =>
        _cursor is { Ending: null } && (isPsync ? Acknowledged : Volatile.Read(ref _sent)) < offset;

    public TimeSpan Silence => time.GetElapsedTime(Volatile.Read(ref _heardAt));

    public void Acknowledge(long offset)
    {
        Volatile.Write(ref _acknowledged, Math.Max(_acknowledged, offset));
        Volatile.Write(ref _heardAt, time.GetTimestamp());
        _loaded.TrySetResult();
    }

    /// <summary>Serves it; does not fail.</summary>
    /// <param name="data">The data.</param>
    /// <param name="resumed">Where it goes on; null when it needs a snapshot.</param>
    public async Task RunAsync(DatabaseExport data, IBacklogCursor? resumed)
    {
        _cursor = resumed;
        using var ended = new CancellationTokenSource();
        CancellationToken closed = ended.Token;
        Task cancelling = connection.Closed.ContinueWith(_ => ended.Cancel(), TaskScheduler.Default);
        await using var output = new ReplicaOutput(connection, closed);
        try
        {
            if (resumed is null)
            {
                await export.RunAsync(cancellation => SendSnapshot(data, output, cancellation), closed);
            }
            else
            {
                Enter(ReplicaState.Online, output, Wishes.KnowsPsync2 ? $"+CONTINUE {history.Id}" : "+CONTINUE");
                logger.LogInformation("Replica {Address} resumes from offset {Offset}", Session.RemoteAddress, resumed.Offset);
            }

            if (_cursor is not null)
            {
                _state = ReplicaState.Online;
                await (resumed is null && Wishes.KnowsEndMark ? _loaded.Task.WaitAsync(closed) : Task.CompletedTask);
                await SendChangesAsync(_cursor, output, closed);
            }
        }
        catch (OperationCanceledException)
        {
            logger.LogInformation("The connection with replica {Address} has ended", Session.RemoteAddress);
        }
#pragma warning disable CA1031 // Modules write the values: whatever they throw ends this replica alone.
        catch (Exception e)
        {
            logger.LogError("Cannot send a snapshot to replica {Address}: {Reason}", Session.RemoteAddress, e.Message);
            if (_state == ReplicaState.Waiting)
            {
                // After this code a Redis waits a second before it tries again.
                string code = isPsync && e is QueryException ? "NOMASTERLINK" : "ERR";
                Enter(ReplicaState.Copying, output, $"-{code} there is no snapshot: {e.Message}");
                await output.WhenTakenAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
#pragma warning restore CA1031
        finally
        {
            _cursor?.Dispose();
            Session.CloseWhenIdle();
            await cancelling;
        }
    }

    /// <summary>Once a second: keeps it waiting, or lets it go.</summary>
    /// <param name="patience">For how long it may neither take nor say anything.</param>
    public void Tend(TimeSpan patience)
    {
        lock (_lock)
        {
            if (_state == ReplicaState.Waiting)
            {
                Session.Push("\n"u8);
            }
        }

        // While it loads the file it sends empty lines.
        if (_state != ReplicaState.Online || _heardBytes != connection.InputBytes)
        {
            _heardBytes = connection.InputBytes;
            Volatile.Write(ref _heardAt, time.GetTimestamp());
        }

        bool isLost = _state == ReplicaState.Online
            ? isPsync && Silence > patience
            : connection.StalledFor > patience;
        if ((isLost ? "no response within repl-timeout" : _cursor?.Ending) is { } reason)
        {
            Drop(reason);
        }
    }

    private void Drop(string reason)
    {
        if (!connection.IsKilled)
        {
            logger.LogWarning("Replica {Address} is disconnected: {Reason}", Session.RemoteAddress, reason);
            connection.Kill();
        }
    }

    private void Enter(ReplicaState state, ReplicaOutput output, string line)
    {
        lock (_lock)
        {
            _state = state;
            output.WriteLine(line);
        }
    }

    private void SendSnapshot(DatabaseExport data, ReplicaOutput output, CancellationToken cancellation)
    {
        // A replica that takes nothing must not hold up a node that stops.
        using CancellationTokenRegistration stop = cancellation.Register(connection.Kill);

        // Without the changes a snapshot belongs to no history.
        string id = ReplicationHistory.NewId();
        using IDataSnapshot? keys = Wishes.WantsKeys ? data.TakeSnapshot(Wishes.IsValkey, Wishes.WantsChanges ? Follow : null, cancellation) : null;
        if (isPsync)
        {
            output.WriteLine($"+FULLRESYNC {id} {_cursor?.Offset ?? 0}");
        }

        if (Wishes.KnowsEndMark)
        {
            string mark = ReplicationHistory.NewId();
            Enter(ReplicaState.Copying, output, $"$EOF:{mark}");
            export.Write(output, keys, Wishes, cancellation);
            output.Write(Encoding.ASCII.GetBytes(mark));
        }
        else
        {
            using FileStream file = export.OpenScratch();
            export.Write(file, keys, Wishes, cancellation);
            Enter(ReplicaState.Copying, output, $"${file.Length}");
            file.Position = 0;
            file.CopyTo(output, ReplicaOutput.PartBytes);
        }

        logger.LogInformation("Replica {Address} was sent a snapshot of {Keys} keys", Session.RemoteAddress, keys?.Keys ?? 0);

        IReplicationBacklog Follow()
        {
            (IReplicationBacklog backlog, id, _cursor) = history.Begin();
            return backlog;
        }
    }

    private async Task SendChangesAsync(IBacklogCursor cursor, ReplicaOutput output, CancellationToken closed)
    {
        byte[] part = new byte[ReplicaOutput.PartBytes];
        Volatile.Write(ref _sent, cursor.Offset);
        while (await cursor.ReadAsync(part, closed) is > 0 and int count)
        {
            await output.SendAsync(part.AsSpan(0, count));
            Volatile.Write(ref _sent, cursor.Offset);
        }

        Drop(cursor.Ending!);
    }
}

/// <summary>How far a replica is.</summary>
internal enum ReplicaState
{
    /// <summary>Its snapshot is being made.</summary>
    Waiting,

    /// <summary>It is sent its snapshot.</summary>
    Copying,

    /// <summary>It is sent changes.</summary>
    Online,
}
