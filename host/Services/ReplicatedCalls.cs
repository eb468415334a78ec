using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Services;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Services;

internal sealed class ReplicatedCalls : IReplicatedCalls
{
    private readonly CallTicket _ticket = new() { IsOfMaster = true };
    private readonly NodeSession _session = new();
    private readonly RespWriter _reply = new();
    private readonly Keyspace _keyspace;
    private readonly CancellationToken _cancellation;
    private readonly CancellationTokenRegistration _revoking;

    /// <summary>Nothing is run once it is cancelled: the engine sees to that inside the shards.</summary>
    public ReplicatedCalls(Keyspace keyspace, CancellationToken cancellation)
    {
        (_keyspace, _cancellation) = (keyspace, cancellation);
        _revoking = cancellation.Register(_ticket.Revoke);
    }

    public Action? Waiting { get; set; }

    public string? Run(int database, CommandSpec command, CommandArgs args)
    {
        _session.Database = database;
        string? error;
        while (!HasEnded(_ticket.TakesLong ? ExecuteInPool(command, new KeptArguments(args)) : Execute(command, args), out error))
        {
        }

        return error;
    }

    public string? Run(int database, ICommandBatch batch)
    {
        _session.Database = database;
        ExecuteOutcome execute() => _keyspace.Execute(((CommandBatch)batch).Transaction, _session, _reply, _ticket);
        string? error;
        while (!HasEnded(_ticket.TakesLong ? InPool(execute) : execute(), out error))
        {
        }

        return error;
    }

    public void Dispose()
    {
        _revoking.Dispose();
        _ticket.Abandon();
    }

    /// <summary>A script that takes long runs on no other thread.</summary>
    private static ExecuteOutcome InPool(Func<ExecuteOutcome> execute) => Task.Run(execute).GetAwaiter().GetResult();

    private ExecuteOutcome ExecuteInPool(CommandSpec command, KeptArguments args) => InPool(() => Execute(command, args.Value));

    private ExecuteOutcome Execute(CommandSpec command, CommandArgs args) => _keyspace.Execute(command, args, _session, _reply, _ticket);

    /// <returns>True if following has ended, and the parked call is completed in the background.</returns>
    private bool WaitOrLeave()
    {
        try
        {
            _ticket.WhenReady().AsTask().Wait(_cancellation);
            return false;
        }
        catch (OperationCanceledException)
        {
            _ticket.Revoke();
            if (!_ticket.IsCommitted)
            {
                throw;
            }

            _ticket.Abandon();
            return true;
        }
    }

    private bool HasEnded(ExecuteOutcome outcome, out string? error)
    {
        error = null;
        if (outcome == ExecuteOutcome.Revoked)
        {
            throw new OperationCanceledException(_cancellation);
        }

        if (outcome == ExecuteOutcome.Parked)
        {
            _ticket.TimeOutNow();
            Waiting?.Invoke();
            return WaitOrLeave();
        }

        _ticket.EndStream();
        error = _reply.Written is [(byte)'-', .. var text, _, _] ? Encoding.UTF8.GetString(text) : null;
        _reply.Clear();
        return true;
    }
}
