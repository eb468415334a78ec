using System.Collections.Immutable;
using System.Runtime.ExceptionServices;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Storage.Engine.Execution;
using Marekvs.Storage.Engine.Resident;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>A command to run in slices, with what its handler needs of the session.</summary>
internal sealed record SlicedRequest(
    CommandSpec Command, KeptArguments Args, int Database, int[] Spaces, int ProtocolVersion, int Seed, Slicing Slicing, ImmutableDictionary<Type, object> State);

internal enum SliceOutcome
{
    Applied,
    Parked,
    Stalled,
    Ended,
}

/// <summary>One command that runs in slices. A failure before its commit changes nothing; after it, the command only rolls forward.</summary>
/// <param name="services">The keyspace.</param>
/// <param name="reservation">Its keys, which it releases when it ends.</param>
/// <param name="client">Waits for the reply; null after a restart.</param>
internal sealed class SlicedCommand(SliceServices services, Reservation reservation, CallTicket? client) : ISlicedCommand
{
    private const int AttemptsMax = 3;

    private readonly Lock _lock = new();
    private readonly RespWriter _reply = new(capacity: 256);
    private readonly CallNotices _notices = new(services.Notifications);
    private readonly SliceRunner _slices = new(services, new CallTicket
    {
        Reservation = reservation,
        IsOfMaster = client?.IsOfMaster ?? services.Context.HasMaster,
        Token = (client?.Peers?.Token ?? client?.Token)?.Clone(),
    });

    private RedoFile? _file;
    private RedoApplier? _applier;
    private ExceptionDispatchInfo? _failure;
    private Action? _afterReply;
    private bool _isCommitted;
    private bool _isAwaited;
    private bool _hasEnded;
    private bool _runsAgain;

    public bool IsCommitted
    {
        get
        {
            lock (_lock)
            {
                return _isCommitted;
            }
        }
    }

    /// <summary>The ticket of its slices.</summary>
    public CallTicket Ticket => _slices.Ticket;

    public void Detach()
    {
        lock (_lock)
        {
            _isAwaited = false;
        }
    }

    /// <summary>Gives the client its reply, or parks it until there is one.</summary>
    public ExecuteOutcome Reply(RespWriter writer)
    {
        lock (_lock)
        {
            if (!_hasEnded)
            {
                _isAwaited = true;
                client!.Park();
                return ExecuteOutcome.Parked;
            }
        }

        client!.Finish();
        if (client.IsRevoked && !_isCommitted)
        {
            return ExecuteOutcome.Revoked;
        }

        _failure?.Throw();
        if (Ticket.JournalPosition > 0)
        {
            (client.JournalPosition, client.LastPartition) = (Ticket.JournalPosition, KeyspaceData.PartitionOf(reservation.Written[0]));
        }

        if (_runsAgain)
        {
            client.HasRunInSlices = true;
            client.Park();
            client.Resume();
            return ExecuteOutcome.Parked;
        }

        WriteReply(writer);
        _afterReply?.Invoke();
        return ExecuteOutcome.Done;
    }

    /// <summary>The command cannot be rolled back any more, so its client must not be told that it was refused.</summary>
    private void WriteReply(RespWriter writer)
    {
        (Action<long>? reserving, writer.Reserving) = (writer.Reserving, null);
        try
        {
            writer.Raw(_reply.Written);
        }
        catch (OutOfMemoryException)
        {
            writer.Error("OOM the command was executed, but no memory is left for its reply"u8);
        }
        finally
        {
            writer.Reserving = reserving;
        }
    }

    /// <summary>Runs the handler and commits its writes. It blocks, and holds no lock.</summary>
    /// <param name="request">The command.</param>
    /// <param name="path">The redo file's, without an extension.</param>
    public void Prepare(SlicedRequest request, string path)
    {
        try
        {
            for (int attempt = 1; !TryPrepare(request, path); attempt++)
            {
                if (attempt == AttemptsMax)
                {
                    throw reservation.IsOfTransaction
                        ? new NotStageableException()
                        : new SliceRefusedException("TRYAGAIN other nodes keep replacing the keys of this command: it was not executed"u8);
                }
            }
        }
#pragma warning disable CA1031 // Handlers are foreign code: the client's thread gets what they throw.
        catch (Exception e)
#pragma warning restore CA1031
        {
            (_isCommitted, _runsAgain) = (false, e is NotStageableException);
            _notices.Begin();
            _reply.Clear();
            _reply.Error(ErrorOf(e));
            _failure = e is SliceRefusedException or NotStageableException or IOException or OperationCanceledException ? null : ExceptionDispatchInfo.Capture(e);
        }
    }

    /// <summary>Takes over a file that was committed before a restart.</summary>
    public void Recover(RedoFile file)
    {
        services.Commits.Enter(reservation, CancellationToken.None);
        _file = file;
        Apply(file);
    }

    /// <summary>Applies the next slice, or ends the command after the last.</summary>
    public SliceOutcome Step()
    {
        try
        {
            if (_applier is not { IsDone: false })
            {
                End();
                return SliceOutcome.Ended;
            }

            if (client is null && !services.Context.Cluster.IsServing())
            {
                return SliceOutcome.Stalled;
            }

            SliceOutcome outcome = _applier.Step();
            if (outcome != SliceOutcome.Parked)
            {
                reservation.Refusal = null;
            }

            return outcome;
        }
#pragma warning disable CA1031 // The command is committed: whatever fails is tried again.
        catch (Exception e)
#pragma warning restore CA1031
        {
            if (reservation.Refusal is null)
            {
                services.Logger.LogError(e, "A command on a large key is stalled and will be retried. Until then its keys can only be deleted.");
            }

            Unlock();
            reservation.Refusal = ErrorOf(e).ToArray();
            return SliceOutcome.Stalled;
        }
    }

    /// <summary>The keyspace closes. The next start completes the command if it is committed.</summary>
    public void Close()
    {
        _file?.Dispose();
        if (!_hasEnded)
        {
            reservation.Deleted = null;
            reservation.Refusal = [.. "TRYAGAIN the node is shutting down"u8];
        }
    }

    private static ReadOnlySpan<byte> ErrorOf(Exception failure) => failure switch
    {
        SliceRefusedException refused => refused.Error,
        OutOfMemoryException => RespErrors.OutOfMemory,
        IOException => RespErrors.DiskFull,
        _ => RespErrors.StorageFailed,
    };

    private bool TryPrepare(SlicedRequest request, string path)
    {
        _file?.Dispose();
        _file = RedoFile.Create(path, reservation.KeyCount, WriteRefusals.FreesSpace(request.Command));
        try
        {
            HandlerRun run = default;
            if (request.Slicing == Slicing.Ranges)
            {
                byte[] key = StoredName.Of(request.Spaces[request.Database], request.Args.Value[request.Command.Keys.First].ToArray());
                _slices.Read(key, (_, _) => run = RunHandler(request, _file));
            }
            else
            {
                run = RunHandler(request, _file);
            }

            if (run.Error is not null)
            {
                throw new SliceRefusedException(run.Error);
            }

            (run.Call as SlicedRangeCall)?.ListRanges();
            run.Redo.Flush();
            (_runsAgain, _afterReply) = (run.Call.RunsAgain, run.Call.AfterReply);
        }
        catch (KeyVanishedException)
        {
            return false;
        }

        if (_file.Keys.Count > 0)
        {
            if (reservation.IsOfTransaction && (!services.Context.Cluster.IsAlone || services.Data.HasFollowers))
            {
                services.Logger.LogWarning("A transaction or script did not fit in memory and runs in slices. Readers on replicas can see it in part.");
            }

            Commit(_file);
        }

        return true;
    }

    /// <summary>Discards what an earlier run has left, and runs the handler.</summary>
    private HandlerRun RunHandler(SlicedRequest request, RedoFile file)
    {
        file.Clear();
        _notices.Begin();
        _reply.Clear();
        _reply.ProtocolVersion = request.ProtocolVersion;
        var redo = new RedoWriter(file, services.SliceBytes, services.Journal.Room);
        var random = new Random(request.Seed);
        SlicedCall call = request.Slicing switch
        {
            Slicing.Elements => new SlicedElementCall(services, _slices, request.Spaces, random, redo, _notices),
            Slicing.Content => new SlicedContentCall(services, _slices, request.Spaces, random, redo, _notices),
            Slicing.Ranges => new SlicedRangeCall(services, _slices, request.Spaces, random, redo, _notices),
            _ => new SlicedCall(services, _slices, request.Spaces, random, redo, _notices),
        };
        call.Database = request.Database;
        var session = new NodeSession { Database = request.Database, State = request.State };
        try
        {
            Reply reply = request.Command.Run(new CommandCall(request.Command, request.Args.Value, call, _reply, session, CallRetry.None));
            _reply.Write(reply);
            return new HandlerRun(call, redo, reply.IsError ? reply.Payload.ToArray() : null);
        }
        finally
        {
            call.End();
        }
    }

    private void Commit(RedoFile file)
    {
        // The result must not outlive the writes that it was made from.
        services.Journal.Sync();
        file.Sync();
        services.Commits.Enter(reservation, services.Closing);
        lock (_lock)
        {
            // Readers are excluded first: whoever kills the client and then reads sees all that it ever does.
            reservation.Written = [.. file.Keys];
            Interlocked.MemoryBarrier();
            if (client!.IsRevoked)
            {
                throw new OperationCanceledException();
            }

            _isCommitted = true;
        }

        file.Commit();
        Apply(file);
    }

    private void Apply(RedoFile file)
    {
        reservation.Written = [.. file.Keys];
        reservation.Deleted = MarkDeleted;
        if (file.FreesSpace)
        {
            _slices.NoteFreesSpace();
        }

        _applier = new RedoApplier(file, _slices, new ResetBackpressure(services.Data, services.Context.Presence), services.SliceBytes);
    }

    private void MarkDeleted(int key)
    {
        try
        {
            _file!.MarkDeleted(key);
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            services.Logger.LogWarning(e, "A delete could not be recorded in a redo file; a restart may bring the key back.");
        }
    }

    private void End()
    {
        if (_applier is not null)
        {
            services.Journal.Sync();
        }

        _file?.Remove();
        Ticket.Abandon();
        Unlock();
        _notices.Tell(by: null, hasFlushed: false);
        reservation.Refusal = null;
        services.Commits.Leave(reservation);
        services.Data.Reservations.Remove(reservation);
        lock (_lock)
        {
            _hasEnded = true;
            if (_isAwaited)
            {
                client!.Resume();
            }
        }
    }

    private void Unlock()
    {
        if (reservation.Lock is { } held)
        {
            reservation.Lock = null;
            services.Context.Cluster.Fences!.LiftFence(held);
        }
    }

    private readonly record struct HandlerRun(SlicedCall Call, RedoWriter Redo, byte[]? Error);
}
