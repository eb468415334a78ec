using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;
using Marekvs.Host.RdbReading;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Following;

/// <summary>
/// Runs what a master has run, on a thread that may wait. A call that returns has happened, or is counted as left out;
/// one that throws has not happened. What is refused only for now is tried until it is taken.
/// </summary>
internal sealed class MasterCalls : IDisposable
{
    private static readonly TimeSpan AgainAfter = TimeSpan.FromMilliseconds(200);

    private readonly CallTicket _ticket = new() { IsOfMaster = true };
    private readonly NodeSession _session = new();
    private readonly RespWriter _reply = new();
    private readonly Keyspace _keyspace;
    private readonly LinkMonitor _monitor;
    private readonly TimeProvider _time;
    private readonly CancellationToken _cancellation;
    private readonly CancellationTokenRegistration _revoking;
    private bool _isHeldUp;

    /// <summary>Nothing is run once it is cancelled: the engine sees to that inside the shards.</summary>
    public MasterCalls(Keyspace keyspace, LinkMonitor monitor, TimeProvider time, CancellationToken cancellation)
    {
        (_keyspace, _monitor, _time, _cancellation) = (keyspace, monitor, time, cancellation);
        _revoking = cancellation.Register(_ticket.Revoke);
    }

    /// <summary>Is told when a call has to wait for its data.</summary>
    public Action? Waiting { get; set; }

    /// <summary>Whether an error tells of the state of a node, and not of the command.</summary>
    public static bool IsPassing(string error) =>
        error.Split(' ') is ["OOM" or "MISCONF" or "CLUSTERDOWN" or "TRYAGAIN" or "LOADING", ..] or ["ERR", "node", ..];

    public void Run(int database, CommandSpec command, CommandArgs args)
    {
        _session.Database = database;
        while (!HasEnded(_ticket.TakesLong ? ExecuteInPool(command, new KeptArguments(args)) : Execute(command, args), args, command))
        {
        }
    }

    public void Run(int database, Transaction transaction)
    {
        _session.Database = database;
        ExecuteOutcome execute() => _keyspace.Execute(transaction, _session, _reply, _ticket);
        while (!HasEnded(_ticket.TakesLong ? InPool(execute) : execute(), transaction.ArgsAt(0), command: null))
        {
        }

        for (int i = 0; i < transaction.Count; i++)
        {
            if (transaction.ResultAt(i).Error is { } error)
            {
                LeaveOut(transaction.ArgsAt(i), Encoding.UTF8.GetString(error));
            }
        }
    }

    public void LeaveOut(CommandArgs args, string reason) => _monitor.CountLeftOut(
        $"{RdbFileReader.Shown(args[0])} {RdbFileReader.Shown(args.Count > 1 ? args[1] : [])}: {reason}");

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

    private bool HasEnded(ExecuteOutcome outcome, CommandArgs args, CommandSpec? command)
    {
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
        string? error = _reply.Written is [(byte)'-', .. var text, _, _] ? Encoding.UTF8.GetString(text) : null;
        _reply.Clear();

        // What a script has written before its error stays.
        bool isPassing = error is not null && IsPassing(error) && command?.Has(CommandFlags.RunsCommands) != true;
        if (isPassing || _isHeldUp)
        {
            _monitor.Report((_isHeldUp = isPassing) ? error : null);
        }

        if (isPassing)
        {
            Task.Delay(AgainAfter, _time, CancellationToken.None).Wait(_cancellation);
        }
        else if (error is not null)
        {
            LeaveOut(args, error);
        }

        return !isPassing;
    }
}
