using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Services;
using Marekvs.Modules.RedisReplication.RdbReading;

namespace Marekvs.Modules.RedisReplication.Following;

/// <summary>
/// Runs what a master has run, on a thread that may wait. A call that returns has happened, or is counted as left out;
/// one that throws has not happened. What is refused only for now is tried until it is taken.
/// </summary>
internal sealed class MasterCalls(IReplicatedWrites writes, LinkMonitor monitor, TimeProvider time, CancellationToken cancellation) : IDisposable
{
    private static readonly TimeSpan AgainAfter = TimeSpan.FromMilliseconds(200);

    private readonly IReplicatedCalls _calls = writes.Begin(cancellation);
    private bool _isHeldUp;

    /// <summary>Is told when a call has to wait for its data.</summary>
    public Action? Waiting
    {
        get => _calls.Waiting;
        set => _calls.Waiting = value;
    }

    /// <summary>Whether an error reports the state of a node, and not a fault of the command.</summary>
    public static bool IsPassing(string error) =>
        error.Split(' ') is ["OOM" or "MISCONF" or "CLUSTERDOWN" or "TRYAGAIN" or "LOADING", ..] or ["ERR", "node", ..];

    public void Run(int database, CommandSpec command, CommandArgs args)
    {
        while (!HasEnded(_calls.Run(database, command, args), args, command))
        {
        }
    }

    public void Run(int database, ICommandBatch transaction)
    {
        while (!HasEnded(_calls.Run(database, transaction), transaction.ArgsAt(0), command: null))
        {
        }

        for (int i = 0; i < transaction.Count; i++)
        {
            if (transaction.ErrorAt(i) is { } error)
            {
                LeaveOut(transaction.ArgsAt(i), Encoding.UTF8.GetString(error));
            }
        }
    }

    public void LeaveOut(CommandArgs args, string reason) => monitor.CountLeftOut(
        $"{RdbFileReader.Shown(args[0])} {RdbFileReader.Shown(args.Count > 1 ? args[1] : [])}: {reason}");

    public void Dispose() => _calls.Dispose();

    private bool HasEnded(string? error, CommandArgs args, CommandSpec? command)
    {
        // What a script has written before its error stays.
        bool isPassing = error is not null && IsPassing(error) && command?.Has(CommandFlags.RunsCommands) != true;
        if (isPassing || _isHeldUp)
        {
            monitor.Report((_isHeldUp = isPassing) ? error : null);
        }

        if (isPassing)
        {
            Task.Delay(AgainAfter, time, CancellationToken.None).Wait(cancellation);
        }
        else if (error is not null)
        {
            LeaveOut(args, error);
        }

        return !isPassing;
    }
}
