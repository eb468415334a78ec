using System.Runtime.CompilerServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Scripts;
using Marekvs.Abstractions.Services;
using Marekvs.Abstractions.Storage;
using Marekvs.Cluster.Coordination;
using Marekvs.Host.Connections;
using Marekvs.Host.Diagnostics;
using Marekvs.Storage.Engine;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.Commands;

/// <summary>
/// Brings a command from a session to its handler. The fast path looks the row up, checks the arity and runs it; one
/// comparison sends everything else (no password yet, a pause, a monitor, replies switched off) through
/// <see cref="Admit"/> before and <see cref="Finish"/> after.
/// </summary>
internal sealed class Dispatcher
{
    private readonly CommandTable _table;
    private readonly ClientRegistry _clients;
    private readonly ServerStatistics _statistics;
    private readonly CallTimes _callTimes;
    private readonly CallAccounts _accounts;
    private readonly TransactionQueue _transactions;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;

    // Null until the data is open; commands on data are refused until then.
    private Keyspace? _keyspace;

    /// <summary>Creates the dispatcher of a node.</summary>
    /// <param name="keyspace">Runs the commands; null while it is being opened.</param>
    /// <param name="table">All commands.</param>
    /// <param name="clients">All connections.</param>
    /// <param name="logger">Where failing handlers are reported.</param>
    public Dispatcher(Keyspace? keyspace, CommandTable table, ClientRegistry clients, ILogger<Dispatcher> logger)
    {
        ArgumentNullException.ThrowIfNull(clients);
        _keyspace = keyspace;
        _table = table;
        _clients = clients;
        _transactions = new TransactionQueue(clients) { Keyspace = keyspace };
        _statistics = clients.Statistics;
        _callTimes = clients.CallTimes;
        _accounts = clients.Accounts;
        _time = clients.Time;
        _logger = logger;
    }

    /// <summary>Decides where calls run; null on a standalone node. Setting it marks the commands that it has to see.</summary>
    public CallRouter? Router
    {
        get;
        set
        {
            field = value;
            foreach (CommandEntry entry in _table.All)
            {
                entry.MayBeRouted = value?.Rules.MayRoute(entry.Spec) == true;
            }
        }
    }

    /// <summary>The keyspace on its way to being open; runs what needs no data.</summary>
    public KeyspaceOpening? Opening { get; init; }

    /// <summary>The keyspace commands run in; null until it is open.</summary>
    public Keyspace? Keyspace
    {
        get => _keyspace;
        set => (_keyspace, _transactions.Keyspace) = (value, value);
    }

    /// <summary>Runs a command.</summary>
    /// <param name="session">Who sent it.</param>
    /// <param name="args">The command.</param>
    /// <param name="behind">What the client has sent behind it, as far as that is at hand.</param>
    public Step Dispatch(Session session, CommandArgs args, ReadOnlySpan<byte> behind = default)
    {
        CommandEntry? entry = _table.FindOffered(args, out CommandEntry? container);
        if (entry is null)
        {
            return RejectUnknown(session, args, container);
        }

        if (!entry.Spec.Accepts(args.Count))
        {
            return Reject(session, entry, CommandErrors.WrongArity(entry.DisplayName));
        }

        session.LastCommand = entry;
        return session.Routing.IsInBatch ? TakeFromBatch(session, entry, args) : Start(session, entry, args, behind);
    }

    /// <summary>Whether the ACL rules no longer allow a command that was admitted.</summary>
    /// <param name="session">Who sent it.</param>
    /// <param name="args">The command.</param>
    public static bool IsForbidden(Session session, CommandArgs args) =>
        (session.Flags & SessionFlags.Restricted) != 0 && !session.User.Rules.Check(session.LastCommand!, args, session.Database).IsNone;

    /// <summary>Whether a pause holds a command now.</summary>
    /// <param name="session">Who sent it.</param>
    /// <param name="entry">The command.</param>
    public bool IsHeld(Session session, CommandEntry entry) =>
        (_clients.Pause.Holds(entry.Spec) && !(session.IsReplica && entry.Spec.Name == "REPLCONF")) ||
        _transactions.IsHeld(session, entry);

    /// <summary>Runs a command that was held by a pause or a subscription, or deferred.</summary>
    /// <param name="session">Who sent it.</param>
    /// <param name="args">The command.</param>
    public Step Release(Session session, CommandArgs args) => Start(session, session.LastCommand!, args, behind: default);

    /// <summary>The row of a command; null when there is none of that name.</summary>
    public CommandSpec? Find(ReadOnlySpan<byte> name) => _table.Find(name)?.Spec;

    /// <summary>Runs a command again that was parked.</summary>
    /// <param name="session">Who sent it.</param>
    /// <param name="args">The command.</param>
    public Step Resume(Session session, CommandArgs args)
    {
        CommandEntry entry = session.LastCommand!;
        session.Tally.Resume(_time.GetTimestamp());
        if (session.Ticket is { IsBlocked: false, IsBuilding: false } && FindBusy(entry) is { IsEmpty: false } busy &&
            !session.Transaction.Commands.IsPartlySettled)
        {
            session.Ticket.Abandon();
            return Reject(session, entry, busy);
        }

        // Rules may have changed while it waited for keys.
        if (session.Ticket.IsBlocked && (session.Flags & SessionFlags.Restricted) != 0 &&
            _clients.Users.Check(session, entry, args, session.Database) is { IsNone: false } denial)
        {
            session.Ticket.Abandon();
            return Reject(session, entry, denial.Refusal(session.User, entry, args));
        }

        if (entry.MayBeRouted && session.Ticket.IsBlocked && Router!.Begin(session.Routing, CallOf(session, entry, args)) == Route.Wait)
        {
            session.Ticket.Abandon();
            return SetOff(session);
        }

        return Run(session, entry, args);
    }

    /// <summary>Takes the reply of a command that another node was to run, or runs it here if it has not.</summary>
    /// <param name="session">Who sent it.</param>
    /// <param name="args">The command.</param>
    public Step Return(Session session, CommandArgs args)
    {
        CommandEntry entry = session.LastCommand!;
        session.Tally.Resume(_time.GetTimestamp());
        return session.Routing.Pending is ForwardedBatch ? TakeFromBatch(session, entry, args) : TakeReply(session, entry, args);
    }

    /// <summary>Answers a command that ran but was given up with an error.</summary>
    /// <param name="session">Who sent it.</param>
    /// <param name="error">Code and message.</param>
    public Step GiveUp(Session session, ReadOnlySpan<byte> error)
    {
        CommandEntry entry = session.LastCommand!;
        session.Routing.End();
        int mark = session.Writer.Length;
        long now = _time.GetTimestamp();
        session.Tally.Resume(now);
        session.Tally.Add(entry, now);
        entry.CountFailed();
        _statistics.Errors.Count(error);
        session.Writer.Error(error);
        return Finish(session, entry, mark);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Step Start(Session session, CommandEntry entry, CommandArgs args, ReadOnlySpan<byte> behind)
    {
        if (KeyNameLimit.IsExceeded(entry.Spec, args) && !session.IsImporting)
        {
            return Reject(session, entry, KeyNameLimit.Error);
        }

        if ((session.Flags != SessionFlags.None || _clients.NeedsAttention) && Admit(session, entry, args) is Step step)
        {
            return step;
        }

        if (entry.RetainsArguments && !_clients.Memory.TryReserve(ClientMemory.SizeOf(args, Limits.ClientEntryBytes)))
        {
            return Reject(session, entry, RespErrors.OutOfMemory);
        }

        if ((entry.MayBeRouted || Router is { HasGap: true }) && Router!.Begin(session.Routing, CallOf(session, entry, args), behind) == Route.Wait)
        {
            session.Tally.PublishBefore(entry);
            return SetOff(session);
        }

        return Run(session, entry, args, behind);
    }

    private static Call CallOf(Session session, CommandEntry entry, CommandArgs args) =>
        new(entry.Spec, args, session.Transaction.IsRunning ? session.Transaction.Commands : null);

    /// <summary>The command was forwarded with others. If it has run, nothing can refuse it any more.</summary>
    private Step TakeFromBatch(Session session, CommandEntry entry, CommandArgs args) =>
        session.Routing.TryAdvanceBatch() ? TakeReply(session, entry, args) : Start(session, entry, args, behind: default);

    private Step TakeReply(Session session, CommandEntry entry, CommandArgs args) =>
        Router!.Resume(session.Routing, CallOf(session, entry, args), out byte[] reply) switch
        {
            Route.RunHere => Run(session, entry, args),
            Route.Wait => SetOff(session),
            _ => TakeAnswer(session, entry, args, reply),
        };

    private Step Redirect(Session session, CommandEntry entry, CommandArgs args, ReadOnlySpan<byte> behind) =>
        Router!.Redirect(session.Routing, CallOf(session, entry, args), behind) == Route.Wait ? SetOff(session) : Run(session, entry, args);

    /// <summary>Passes on what another node has answered. Of a transaction some commands may be left to run here.</summary>
    private Step TakeAnswer(Session session, CommandEntry entry, CommandArgs args, byte[] reply)
    {
        if (reply.AsSpan().StartsWith("-UNBLOCKED"u8) && IsForbidden(session, args) &&
            _clients.Users.Check(session, entry, args, session.Database) is { IsNone: false } denial)
        {
            return Reject(session, entry, denial.Refusal(session.User, entry, args));
        }

        _clients.Tracking.InvalidateReadElsewhere(session, entry.Spec, args);
        Transaction commands = session.Transaction.Commands;
        commands.IsAborted = session.Transaction.IsRunning && reply is ([(byte)'*', (byte)'-', ..] or [(byte)'_' or (byte)'-', ..]);
        if (session.Transaction.IsRunning && !commands.IsAborted && TransactionParts.IsDivided(commands))
        {
            return TransactionParts.TrySettle(commands, reply) ? Run(session, entry, args) : ConcludeInDoubt(session, entry, args);
        }

        int mark = session.Writer.Length;
        session.Writer.Raw(reply);
        return Conclude(session, entry, args, mark);
    }

    private Step ConcludeInDoubt(Session session, CommandEntry entry, CommandArgs args)
    {
        int mark = session.Writer.Length;
        session.Transaction.End();
        session.Writer.Error(RoutingErrors.InDoubt);
        return Conclude(session, entry, args, mark);
    }

    /// <summary>The command is on its way to another node.</summary>
    private Step SetOff(Session session)
    {
        session.Tally.Pause(_time.GetTimestamp());
        return Step.Away;
    }

    private Step Run(Session session, CommandEntry entry, CommandArgs args, ReadOnlySpan<byte> behind = default)
    {
        RespWriter writer = session.Writer;
        int mark = writer.Length;
        session.Tally.PublishBefore(entry);
        try
        {
            if (_keyspace is not { } keyspace)
            {
                return !session.Transaction.IsRunning &&
                    Opening!.TryExecute(entry.Spec, args, session, writer, session.Ticket)
                    ? Conclude(session, entry, args, mark)
                    : Reject(session, entry, AwaitedCluster.Loading);
            }

            session.Ticket.CanForward = Router is not null && session.Routing.CanForward;
            ExecuteOutcome outcome = Execute(keyspace, session, entry, args);
            if (outcome == ExecuteOutcome.Parked)
            {
                session.Tally.Pause(_time.GetTimestamp());
                session.Routing.Park();
                if (session.Ticket.IsBlocked && _clients.Monitors.HasAny && IsToBeShown(session, entry))
                {
                    _clients.Monitors.Show(session, args);
                    session.Flags |= SessionFlags.Shown;
                }

                return Step.Parked;
            }

            if (outcome == ExecuteOutcome.Forward || session.Guard.HasEscaped)
            {
                writer.RollBackTo(mark);
                return Redirect(session, entry, args, behind);
            }

            if (outcome == ExecuteOutcome.Revoked)
            {
                return Step.Close;
            }

            if (outcome == ExecuteOutcome.Streamed)
            {
                session.Flags |= SessionFlags.LateReply;
            }
        }
        catch (StorageException failure)
        {
            OnStorageFailure(session, entry, mark, failure);
        }
        catch (OutOfMemoryException) when (session.IsDeferred)
        {
            writer.RollBackTo(mark);
            session.Routing.End();
            return Step.Deferred;
        }
        catch (OutOfMemoryException)
        {
            // The call is taken back as a whole, and what it took is garbage: the others go on.
            writer.RollBackTo(mark);
            writer.Error(RespErrors.OutOfMemory);
        }
#pragma warning disable CA1031 // Whatever a handler throws, it is this connection's end and nobody else's.
        catch (Exception failure)
        {
            return OnHandlerFailure(session, entry, mark, failure);
        }
#pragma warning restore CA1031

        return Conclude(session, entry, args, mark);
    }

    private static ExecuteOutcome Execute(Keyspace keyspace, Session session, CommandEntry entry, CommandArgs args)
    {
        (session.IsExecuting, session.IsDeferred) = (true, false);
        try
        {
            return session.Transaction.IsRunning
                ? keyspace.Execute(session.Transaction.Commands, session, session.Writer, session.Ticket)
                : keyspace.Execute(entry.Spec, args, session, session.Writer, session.Ticket, session.HashedKey);
        }
        finally
        {
            session.IsExecuting = false;
        }
    }

    /// <summary>A command has its reply.</summary>
    private Step Conclude(Session session, CommandEntry entry, CommandArgs args, int mark)
    {
        session.Routing.End();
        RespWriter writer = session.Writer;
        long ticks = session.Tally.Add(entry, _time.GetTimestamp());
        if (_callTimes.AreNoticed(ticks))
        {
            _callTimes.Notice(session.Caller, entry, args, ticks);
        }

        int replyBytes = writer.Length - mark;
        if (_accounts.IsNoticed(args, replyBytes) && !session.Ticket.IsStreaming)
        {
            _accounts.Book(session.Caller, entry.Spec, args, ticks, replyBytes);
        }

        if (replyBytes > 0 && writer.Written[mark] == (byte)'-')
        {
            entry.CountFailed();
            _statistics.Errors.Count(writer.Written[mark..]);
        }

        if (session.Flags == SessionFlags.None && !_clients.NeedsAttention)
        {
            return Step.Next;
        }

        if (session.Transaction.IsRunning)
        {
            _transactions.End(session);
        }

        bool isToBeShown = IsToBeShown(session, entry);
        Step next = Finish(session, entry, mark);
        session.Streamed = session.Ticket.IsStreaming
            ? new StreamedCall(session.Caller, entry.Spec, new KeptArguments(args), ticks) { ReplyBytes = replyBytes }
            : null;
        if (isToBeShown)
        {
            _clients.Monitors.Show(session, args);
        }

        session.EndRedaction();
        return next;
    }

    /// <summary>
    /// Decides about a command that does not take the fast path. Transactions queue and access rules refuse here, in
    /// Redis's order: a client that was killed, authentication, access rules, a node that must not serve, pause, queue.
    /// </summary>
    /// <returns>Null to run it.</returns>
    private Step? Admit(Session session, CommandEntry entry, CommandArgs args)
    {
        if ((session.Flags & SessionFlags.Killed) != 0)
        {
            return Step.Close;
        }

        session.TakePushes();
        if (!session.IsAuthenticated && !entry.Spec.Has(CommandFlags.NoAuth) && _clients.Users.NeedsPassword)
        {
            return Reject(session, entry, CommandErrors.NoAuth);
        }

        if ((session.Flags & SessionFlags.Restricted) != 0 &&
            _clients.Users.Check(session, entry, args, session.Transaction.Database) is { IsNone: false } denial)
        {
            return Reject(session, entry, denial.Refusal(session.User, entry, args));
        }

        if (_clients.Refusal is { IsEmpty: false } refusal && NeedsData(session, entry))
        {
            bool isReadOnly = entry.Spec.Has(CommandFlags.Write) && _clients.Scripts.Bans == (ReplicaBans.Writes | ReplicaBans.StaleData);
            return Reject(session, entry, isReadOnly ? RespErrors.ReadOnly : refusal);
        }

        if (session is { IsSubscribed: true, ProtocolVersion: 2 } && !entry.Spec.Has(CommandFlags.AllowedWhenSubscribed))
        {
            return Reject(session, entry, CommandErrors.WhileSubscribed(entry.DisplayName));
        }

        if (FindBusy(entry) is { IsEmpty: false } busy)
        {
            return Reject(session, entry, busy);
        }

        if (IsHeld(session, entry))
        {
            return Step.Held;
        }

        // The command may cause a message, as a request does that is pipelined behind the subscription to its reply.
        if (!session.Announced.IsCompleted && !entry.Spec.Has(CommandFlags.AllowedWhenSubscribed))
        {
            return Step.AfterSend;
        }

        if ((session.Flags & SessionFlags.Queues) == 0 ||
            _transactions.RunsNow(session, entry, args, out ReadOnlySpan<byte> error))
        {
            return null;
        }

        return error.IsEmpty ? Finish(session, entry, session.Writer.Length) : Reject(session, entry, error);
    }

    /// <summary>Whether a node that must not serve refuses a command, or one that was queued while it still did.</summary>
    private bool NeedsData(Session session, CommandEntry entry) => NeedsData(entry.Spec) ||
        (entry.Spec.Name == TransactionQueue.Exec && session.Transaction.Entries.Any(queued => NeedsData(queued.Spec)));

    /// <summary>A script says itself whether it can do with the stale data of a replica; for any other reason it is refused.
    /// </summary>
    private bool NeedsData(CommandSpec command) => !command.Has(CommandFlags.Loading) &&
        (_keyspace is null || !command.Has(CommandFlags.Stale) ||
            (command.Has(CommandFlags.RunsCommands) && !_clients.Refusal.SequenceEqual(RespErrors.MasterDown)));

    /// <summary>The error a command gets because a script has run for too long; empty when it may run.</summary>
    private ReadOnlySpan<byte> FindBusy(CommandEntry entry) =>
        entry.Spec.Has(CommandFlags.AllowBusy) ? default : _clients.Scripts.Refusal;

    /// <summary>Applies CLIENT REPLY to the command that ended, lets what it pushed to its own connection follow the reply,
    /// and sees whether the session ends.</summary>
    private static Step Finish(Session session, CommandEntry? entry, int mark)
    {
        SessionFlags flags = session.Flags;
        if (flags == SessionFlags.None)
        {
            return Step.Next;
        }

        bool isLate = (flags & SessionFlags.LateReply) != 0;
        if ((flags & (SessionFlags.ReplyOff | SessionFlags.ReplySkip)) != 0 && !IsAnsweredByPush(session, entry, mark))
        {
            session.Writer.RollBackTo(mark);
            session.TakeLateReply();
            session.Ticket.EndStream();
            isLate = false;
        }

        flags &= ~(SessionFlags.ReplySkip | SessionFlags.LateReply | SessionFlags.Shown);
        if ((flags & SessionFlags.ReplySkipNext) != 0)
        {
            flags = (flags & ~SessionFlags.ReplySkipNext) | SessionFlags.ReplySkip;
        }

        session.Flags = flags;
        if ((flags & (SessionFlags.Tracks | SessionFlags.Queues)) == SessionFlags.Tracks && !IsAboutClient(entry))
        {
            // CLIENT CACHING was about this command, or about the transaction it ended.
            session.Tracking.IsCachingGiven = false;
        }

        if (!isLate)
        {
            session.TakePushes();
        }

        return (flags & SessionFlags.CloseAfterReply) != 0 ? Step.Close : isLate ? Step.Send : Step.Next;
    }

    private static bool IsToBeShown(Session session, CommandEntry entry) =>
        (session.Flags & SessionFlags.Shown) == 0 && !entry.Spec.Has(CommandFlags.SkipMonitor | CommandFlags.Admin);

    private static bool IsAboutClient(CommandEntry? entry) =>
        entry?.Spec.Name.StartsWith("CLIENT|", StringComparison.Ordinal) == true;

    /// <summary>Pushes are sent whatever CLIENT REPLY says, but not the error where there was one.</summary>
    private static bool IsAnsweredByPush(Session session, CommandEntry? entry, int mark) =>
        entry is { Spec.AnswersByPush: true } && (session.Flags & SessionFlags.Queues) == 0 &&
        session.Writer.Length > mark && session.Writer.Written[mark] != (byte)'-';

    private Step RejectUnknown(Session session, CommandArgs args, CommandEntry? container)
    {
        if (container is null && CommandErrors.IsHttp(args[0]))
        {
            // A web page that makes a browser talk to this port must not get a second line in.
            _logger.LogWarning(
                "Client addr={Address} closed: it speaks HTTP, which may be an attack on a local server through a "
                + "browser", session.RemoteAddress);
            return Step.Close;
        }

        return Reject(session, null, container is null
            ? CommandErrors.UnknownCommand(args)
            : CommandErrors.UnknownSubcommand(args));
    }

    /// <summary>Answers a command that there was no memory to read.</summary>
    /// <param name="session">Who sent it.</param>
    public Step RejectUnread(Session session) => Reject(session, entry: null, RespErrors.OutOfMemory);

    private Step Reject(Session session, CommandEntry? entry, ReadOnlySpan<byte> error)
    {
        int mark = session.Writer.Length;
        session.Routing.End();
        entry?.CountRejected();
        if (entry?.Spec.Name == TransactionQueue.Exec && !error.StartsWith("EXECABORT"u8))
        {
            error = TransactionQueue.Abort(session, error);
        }

        _statistics.Errors.Count(error);
        session.Writer.Error(error);
        session.Transaction.HasFailed |= (session.Flags & SessionFlags.Queues) != 0;
        return Finish(session, entry, mark);
    }

    private void OnStorageFailure(Session session, CommandEntry entry, int mark, StorageException failure)
    {
        _logger.LogError(failure, "{Command} failed: the storage provider failed", entry.Spec.Name);
        _statistics.CountStorageFailure();
        session.Writer.RollBackTo(mark);
        session.Writer.Error(failure.InnerException is RecordFormatException ? "IOERR the stored data is damaged, see the log"u8 : RespErrors.StorageFailed);
    }

    private Step OnHandlerFailure(Session session, CommandEntry entry, int mark, Exception failure)
    {
        _logger.LogError(failure, "Internal error in {Command} of module {Module}; closing client id={Id} addr={Address}",
            entry.Spec.Name, entry.Module, session.Id, session.RemoteAddress);
        _statistics.CountHandlerFailure();
        session.Writer.RollBackTo(mark);
        return Step.Close;
    }
}
