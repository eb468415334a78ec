using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Scripts;
using Marekvs.Host.Commands;
using Marekvs.Storage.Engine;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.Routing;

/// <summary>Runs commands of other nodes' clients: those only that a node sends because they must run in one place.
/// Access rules were applied where the client is.</summary>
internal sealed class RoutedExecutor(Keyspace keyspace, CommandTable table, TimeProvider time, ILogger logger) : ICommandExecutor
{
    /// <summary>What else other nodes may ask.</summary>
    public IReadOnlyList<IPeerQuestions> Questions { get; set; } = [];

    /// <summary>The one lead for calls with keys of several owners; null where such calls run where they are sent.
    /// </summary>
    public OneLead? Lead { get; set; }

    /// <summary>Tells whether this node may run what is an owner's; null where it may as soon as it takes itself for that.
    /// </summary>
    public Succession? Succession { get; set; }

    /// <summary>Is told what runs here; null where nobody wants to know.</summary>
    public RunsHere? Runs { get; set; }

    /// <summary>Tells whether a script keeps this node busy.</summary>
    public ScriptStatus Scripts { get; set; } = new();

    /// <summary>Whether the soft owner of its keys runs a command.</summary>
    public Func<CommandSpec, CommandArgs, bool> Looks { get; set; } =
        (command, args) => command.Routing?.AppliesTo(args) == true;

    /// <summary>Whether this node is the soft owner of a partition; null until it routes. The cluster sees to that for a command that
    /// comes alone, but does not look into a pipeline.</summary>
    public Func<ushort, bool>? Owns { get; set; }

    /// <summary>Whether fences keep others from the keys of a transaction.</summary>
    public bool UsesFences => keyspace.UsesFences;

    /// <remarks>A fast command runs on the thread that has brought it: there and back, two other threads would have to be woken.
    /// </remarks>
    public IExecution Start(RoutedCommand command, IExecutionListener listener) =>
        TryStartQuestion(command, listener) ?? Start(command, listener, asOwner: true, RunIfFast);

    /// <summary>Begins a command of this node's own client, on another thread.</summary>
    /// <param name="command">The command.</param>
    /// <param name="listener">Who waits for it.</param>
    /// <param name="asOwner">False when it runs here for want of an owner.</param>
    public IExecution Start(RoutedCommand command, IExecutionListener listener, bool asOwner) => Start(command, listener, asOwner, Queue);

    /// <summary>Waits until one of some keys has something, or may have.</summary>
    /// <param name="keys">The keys.</param>
    /// <param name="database">Their database.</param>
    /// <param name="milliseconds">How long at most; 0: for ever.</param>
    /// <param name="listener">Gets OK, or nothing when time is up.</param>
    public IExecution Watch(IReadOnlyList<byte[]> keys, int database, long milliseconds, IExecutionListener listener)
    {
        var command = new RoutedCommand(RoutedArguments.Write([.. keys.Prepend("WATCHING"u8.ToArray())]));
        var execution = new RoutedExecution(keyspace, command, listener, logger) { Database = database };
        execution.Add(
            new CommandSpec(
                "WATCHING", -2, CommandFlags.ReadOnly | CommandFlags.Blocking | CommandFlags.NoTouch, KeySpec.All,
                (in CommandCall call) => AnyExists(call) ? Reply.Ok
                    : call.Retry == CallRetry.TimedOut ? Reply.NilArray
                    : Reply.WaitForKeys(milliseconds)),
            RoutedArguments.Read(command.Arguments)[0]);
        Queue(execution);
        return execution;
    }

    /// <summary>Has a copy brought of the key that a command counts up; see <see cref="CopyingCall"/>.</summary>
    /// <returns>Null when there is one, or the command counts nothing.</returns>
    public Task? WhenCopied(int database, CommandSpec command, CommandArgs args) => command.Routing is { IsCounter: true }
        ? keyspace.WhenCopied(keyspace.StoredNameOf(database, args[command.Keys.First]))
        : null;

    private static void Queue(IThreadPoolWorkItem work) => ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);

    private static void Run(IThreadPoolWorkItem work) => work.Execute();

    private static void RunIfFast(RoutedExecution execution)
    {
        if (execution.IsFast)
        {
            Run(execution);
        }
        else
        {
            Queue(execution);
        }
    }

    private static void RunInPipeline(RoutedExecution execution)
    {
        execution.LeavesSync = true;
        Run(execution);
    }

    private ValueTask WhenSafe(long position) => keyspace.SyncBeforeReply ? keyspace.WhenSynced(position) : default;

    /// <summary>Begins what another node's host asks of this one; the commands of a pipeline come so too.</summary>
    /// <returns>Null when it is nothing of that kind.</returns>
    private IExecution? TryStartQuestion(RoutedCommand command, IExecutionListener listener)
    {
        if (PeerQuestion.TryRead(command) is not { } words)
        {
            return null;
        }

        if (Owns is { } owns && PipelineFormat.TrySplit(command, words) is { } commands)
        {
            var pipeline = new PipelineExecution(
                commands, (one, end) => owns(one.Partition!.Value) ? Start(one, end, asOwner: true, RunInPipeline) : null,
                WhenSafe, listener, time);
            Queue(pipeline);
            return pipeline;
        }

        var answer = QuestionAnswer.TryFind(command, words, Questions);
        answer?.Begin(listener, logger);
        return answer;
    }

    private IExecution Start(RoutedCommand command, IExecutionListener listener, bool asOwner, Action<RoutedExecution> run)
    {
        var execution = new RoutedExecution(keyspace, command, listener, logger) { Scripts = Scripts };
        if ((command.Partition is not null && !keyspace.WriteRefusal.IsEmpty) ||
            !TryRead(command, execution, out LookedAt keys))
        {
            listener.Ended(reply: null, journalPosition: 0);
            return execution;
        }

        if (command.Partition is { } partition)
        {
            // Said before the lead is looked at: see RunsHere.
            Runs?.Begin(execution);
            execution.Runs = Runs;
            bool isLed = Lead is not null && (Lead.IsAgreed || keys.IsSeveral || keys.Partition != partition);
            if (isLed && partition != OneLead.Partition &&
                Lead!.TrySendOn(command, execution.MayWait, listener) is { } forwarded)
            {
                Runs?.End(execution);
                return forwarded;
            }

            execution.Lead = isLed ? Lead : null;
            execution.PossibleLead = Lead;
            execution.Succession = asOwner && !isLed ? Succession : null;
        }

        run(execution);
        return execution;
    }

    private static bool AnyExists(in CommandCall call)
    {
        bool any = false;
        for (int i = 1; i < call.Args.Count; i++)
        {
            any |= call.Open(call.Args[i]).Exists;
        }

        return any;
    }

    /// <summary>Finds the commands, and that they are such that run for others.</summary>
    private bool TryRead(RoutedCommand command, RoutedExecution execution, out LookedAt keys)
    {
        keys = default;
        IReadOnlyList<ArgumentRange[]> commands;
        IReadOnlyList<ExpectedKey> watched;
        try
        {
            commands = RoutedArguments.Read(command.Arguments, out watched);
        }
        catch (RecordFormatException)
        {
            return false;
        }

        int count = commands.Count;
        foreach (ArgumentRange[] ranges in commands)
        {
            var args = new CommandArgs(command.Arguments, ranges);
            if (args.Count == 2 && args[0].SequenceEqual(RoutedArguments.As))
            {
                count--;
                if (!execution.TryBind(table, args[1]))
                {
                    return false;
                }

                continue;
            }

            if (args.Count == 2 && args[0].SequenceEqual(RoutedArguments.In))
            {
                count--;
                if (!DatabaseNumber.TryParse(args[1], keyspace.Databases, out int database, out _))
                {
                    return false;
                }

                execution.Database = database;
                continue;
            }

            if (table.Find(args, out _)?.Spec is not { } spec || !spec.Accepts(args.Count) || !(command.IsTransaction
                ? TransactionParts.Goes(spec, args)
                : RunsAlone(spec, args, command)))
            {
                return false;
            }

            if (command.Partition is not null && (!command.IsTransaction || Looks(spec, args)))
            {
                RoutingRules.Look(spec, args, command.IsTransaction, ref keys);
                if (command.Partition == OneLead.Partition && spec.Has(CommandFlags.RunsCommands) &&
                    (keys.IsNone || command.IsTransaction))
                {
                    keys.AddUnknown();
                }
            }

            execution.Add(spec, ranges);
        }

        if (command.Partition is not null && execution.Transaction is { } transaction)
        {
            RoutingRules.AddReadAndWritten(transaction, ref keys);
        }

        foreach (ExpectedKey key in watched)
        {
            keys.Add(KeyAddress.PartitionOf(key.Name));
            execution.Add(key);
        }

        return (command.IsTransaction ? count > 0 : count == 1) &&
            (command.Partition is { } partition ? IsFor(partition, keys) : !command.IsTransaction);
    }

    /// <summary>Whether a command belongs where its sender says: to the soft owner of the partition that it looks at,
    /// or to the one lead. Only this node may have learnt that a script uses more keys than it names.</summary>
    private bool IsFor(ushort partition, LookedAt keys) => !keys.IsNone && (keys.IsSeveral
        ? Lead is not null
        : keys.Partition == partition || (Lead is not null && partition == OneLead.Partition));

    private static bool RunsAlone(CommandSpec spec, CommandArgs args, RoutedCommand command) =>
        command.Partition is null ? AcknowledgementCount.IsAsked(spec) || EveryNodeCall.IsAsked(spec)
        : spec.Routing?.AppliesTo(args) == true;
}
