using System.Runtime.ExceptionServices;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Storage.Engine;

/// <summary>A client's command, with what its handler needs of the connection.</summary>
internal sealed record BuildRequest(CommandSpec Command, KeptArguments Args, ISession Session, int ProtocolVersion);

/// <summary>One command that builds a large result. Until its publication it has changed nothing that a client sees.</summary>
internal sealed class Build : IRunningBuild
{
    private const int AttemptsMax = 3;

    private readonly Lock _lock = new();
    private readonly BuildServices _services;
    private readonly CommandSpec _command;
    private readonly KeptArguments _args;
    private readonly NodeSession _session;
    private readonly int[] _spaces;
    private readonly int _seed;
    private readonly CallTicket _client;
    private readonly CallTicket _ticket;
    private readonly RespWriter _reply = new(capacity: 256);
    private ExceptionDispatchInfo? _failure;
    private bool _isCommitted;
    private bool _isAwaited;
    private bool _isWoken;
    private bool _hasEnded;

    public Build(BuildServices services, Reservation reservation, BuildRequest request, CallTicket client)
    {
        (_services, _command, _args, _client, _seed) = (services, request.Command, request.Args, client, (int)client.Seed!);
        _session = new NodeSession { Database = request.Session.Database, State = request.Session.State };
        (_spaces, _reply.ProtocolVersion) = (services.Data.Databases.Spaces, request.ProtocolVersion);
        _ticket = new CallTicket
        {
            Reservation = reservation,
            IsOfMaster = client.IsOfMaster,
            Resumed = services.Data.Jobs.IsInline ? WakeClient : null,
            Token = (client.Peers?.Token ?? client.Token)?.Clone(),
        };
    }

    public Worker? Worker { get; set; }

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
                _client.Park();
                if (_isWoken)
                {
                    WakeClient();
                }

                return ExecuteOutcome.Parked;
            }
        }

        _client.Finish();
        if (_client.IsRevoked && !_isCommitted)
        {
            return ExecuteOutcome.Revoked;
        }

        _failure?.Throw();
        if (_isCommitted)
        {
            (_client.JournalPosition, _client.LastPartition) = (_ticket.JournalPosition, _ticket.LastPartition);
        }

        writer.Raw(_reply.Written);
        return ExecuteOutcome.Done;
    }

    /// <summary>Lets the client run again, now or once it has parked. In a simulation that advances the build.</summary>
    public void WakeClient()
    {
        lock (_lock)
        {
            _isWoken = !_isAwaited;
            if (_isAwaited)
            {
                _isAwaited = false;
                _client.Resume();
            }
        }
    }

    /// <summary>Runs the handler and publishes its result.</summary>
    /// <param name="worker">The thread.</param>
    /// <param name="slots">Limits the builds that run at once.</param>
    public void Run(Worker worker, SemaphoreSlim? slots)
    {
        bool hasSlot = false;
        try
        {
            slots?.Wait(worker.Closing);
            hasSlot = true;
            var steps = new KeySteps(_services, worker, _ticket);
            for (int attempt = 1; !TryRun(steps); attempt++)
            {
                if (attempt == AttemptsMax)
                {
                    throw new StepRefusedException("TRYAGAIN the keys of this command keep changing: it was not executed"u8);
                }
            }
        }
#pragma warning disable CA1031 // Handlers are foreign code: the client's thread gets what they throw.
        catch (Exception e)
#pragma warning restore CA1031
        {
            Fail(e);
        }
        finally
        {
            _ = hasSlot ? slots?.Release() : null;
            End();
        }
    }

    private bool TryRun(KeySteps steps)
    {
        var call = new BuildCall(_services, steps, _spaces, new Random(_seed)) { Database = _session.Database };
        try
        {
            _reply.Clear();
            Reply reply = _command.Run(new CommandCall(_command, _args.Value, call, _reply, _session, CallRetry.None));
            if (reply.IsError)
            {
                throw new StepRefusedException(reply.Payload);
            }

            _reply.Write(reply);
            if (call.Result is { IsComplete: true } result)
            {
                result.Commit(publishing => Commit(publishing, call));
            }

            return true;
        }
        catch (KeyChangedException)
        {
            return false;
        }
        finally
        {
            call.DeleteScratchFiles();
            call.Result?.End();
        }
    }

    /// <summary>The key is locked, so whoever kills the client and then reads the key sees all that it ever does.</summary>
    private void Commit(EngineCall publishing, BuildCall call)
    {
        call.Notices.ForEach(notice => notice(publishing));
        lock (_lock)
        {
            if (_client.IsRevoked && !_isCommitted)
            {
                throw new OperationCanceledException();
            }

            _isCommitted |= publishing.Needs.IsEmpty;
        }
    }

    private void Fail(Exception failure)
    {
        lock (_lock)
        {
            _isCommitted = false;
        }

        _reply.Clear();
        _reply.Error(failure switch
        {
            StepRefusedException refused => refused.Error,
            IOException => RespErrors.DiskFull,
            _ => "TRYAGAIN the node is shutting down"u8,
        });
        bool isReported = failure is StepRefusedException or IOException or OperationCanceledException;
        _failure = isReported ? null : ExceptionDispatchInfo.Capture(failure);
    }

    private void End()
    {
        _ticket.Abandon();
        _services.Data.Reservations.Remove(_ticket.Reservation!);
        lock (_lock)
        {
            _hasEnded = true;
            WakeClient();
        }
    }
}
