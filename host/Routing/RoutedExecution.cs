using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Messaging;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Scripts;
using Marekvs.Abstractions.Storage;
using Marekvs.Host.Access;
using Marekvs.Host.Commands;
using Marekvs.Host.Connections;
using Marekvs.Storage.Engine;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.Routing;

/// <summary>One command, or transaction, of another node's client, and the session it runs in.</summary>
internal sealed class RoutedExecution : IExecution, ISession, ITicketHolder, IThreadPoolWorkItem, ILeadSeeker
{
    private const int Goes = -1;

    private readonly Keyspace _keyspace;
    private readonly RoutedCommand _command;
    private readonly IExecutionListener _listener;
    private readonly ILogger _logger;
    private readonly RespWriter _writer = new(capacity: 256);
    private readonly List<(CommandSpec Spec, ArgumentRange[] Ranges)> _commands = [];
    private int _stop = Goes;
    private AclUser? _user;
    private Task _awaited = Task.CompletedTask;
    private bool _mayUseAnyKey;
    private bool _seeksLead;
    private volatile bool _waitsForKeys;

    public RoutedExecution(Keyspace keyspace, RoutedCommand command, IExecutionListener listener, ILogger logger)
    {
        (_keyspace, _command, _listener, _logger) = (keyspace, command, listener, logger);
        _writer.ProtocolVersion = command.ProtocolVersion;
        Transaction = command.IsTransaction ? new Transaction() : null;
        Ticket = new CallTicket
        {
            IsRouted = command.Partition is not null,
            JournalPosition = command.LastWrite,
            LastPartition = command.LastPartition,
            WaitedMilliseconds = command.WaitedMilliseconds,
        };
    }

    public CallTicket Ticket { get; }

    /// <summary>No connection of this node has the number 0.</summary>
    long ISession.Id => 0;

    bool ISession.InTransaction => Transaction is not null;

    /// <summary>The database that the client has selected.</summary>
    public int Database { get; set; }

    Subscriptions IPushTarget.Subscriptions { get; } = new();

    int IPushTarget.ProtocolVersion => _command.ProtocolVersion;

    /// <summary>The commands, when they are a transaction.</summary>
    public Transaction? Transaction { get; }

    /// <summary>Is told when it is over; null where nobody wants to know.</summary>
    public RunsHere? Runs { get; set; }

    /// <summary>Set when this node has to lead for all before it runs.</summary>
    public OneLead? Lead { get; set; }

    /// <summary>The one lead there may be, for a command that comes upon keys of several owners.</summary>
    public OneLead? PossibleLead { get; set; }

    /// <summary>Set when it runs only while this node is the soft owner of its partition.</summary>
    public Succession? Succession { get; set; }

    /// <summary>Whether its listener waits for the disk, once for several commands.</summary>
    public bool LeavesSync { get; set; }

    /// <summary>The partition for whose soft owner it is.</summary>
    public ushort Partition => _command.Partition ?? 0;

    /// <summary>Whether it has had no effect, and will look who the owner is before it runs again.</summary>
    public bool WaitsForKeys => _waitsForKeys;

    /// <summary>Tells whether a script keeps this node busy.</summary>
    public ScriptStatus Scripts { get; init; } = new();

    AclUser? ILeadSeeker.RestrictedUser => _user;

    bool ILeadSeeker.MayUseAnyKey => _mayUseAnyKey || Lead is not null;

    bool ISession.MayReadEveryKey => _user is null || _user.Rules.ReadsEveryKey;

    /// <summary>Holds what scripts run to the rules of a user.</summary>
    /// <param name="table">All commands.</param>
    /// <param name="line">The user as a line.</param>
    /// <returns>False when this node does not understand all of them.</returns>
    public bool TryBind(CommandTable table, ReadOnlySpan<byte> line)
    {
        var lines = new AclLines();
        lines.Add("peer", Encoding.Latin1.GetString(line), 1);
        List<string> mistakes = [];
        Dictionary<string, AclRules> users = lines.Resolve(() => new AclRules(table, allChannels: false), mistakes);
        if (mistakes.Count > 0 || users.Count != 1)
        {
            return false;
        }

        _user = new AclUser(users.Keys.Single(), users.Values.Single());
        return true;
    }

    bool ILeadSeeker.SeeksLead
    {
        set => _seeksLead = value;
    }

    /// <summary>Whether it waits for keys that have nothing.</summary>
    public bool MayWait => Transaction is null && !_command.NeverWaits &&
        _commands[0].Spec.Has(CommandFlags.Blocking);

    /// <summary>Whether it is one command, which takes constant or logarithmic time. Its flag says that of each element, and more
    /// arguments than it needs may be a count or a list of them.</summary>
    public bool IsFast => Transaction is null && _commands[0] is var (spec, ranges) && spec.Has(CommandFlags.Fast) &&
        ranges.Length == Math.Abs(spec.Arity);

    /// <summary>Adds a command to be run.</summary>
    public void Add(CommandSpec spec, ArgumentRange[] ranges)
    {
        _commands.Add((spec, ranges));
        Transaction?.Add(spec, new CommandArgs(_command.Arguments, ranges));
    }

    /// <summary>Adds a key that is watched at the other node.</summary>
    public void Add(ExpectedKey key) => Transaction?.Add(key);

    public void Stop(CallStop how)
    {
        Volatile.Write(ref _stop, (int)how);
        Ticket.RunAgain();
    }

    void ISession.HoldReply(Task done) => _awaited = Task.WhenAll(_awaited, done);

    void IThreadPoolWorkItem.Execute() => _ = RunAsync();

    private async Task RunAsync()
    {
        if (Lead is not null && await Lead.PrepareAsync().ConfigureAwait(false) is not LeadClaim.Won and var claim)
        {
            EndUnled(claim);
            return;
        }

        if (!IsWelcome)
        {
            End(reply: null, journalPosition: 0);
            return;
        }

        await PrepareAsync().ConfigureAwait(false);
        await AnswerAsync().ConfigureAwait(false);
    }

    /// <summary>Brings what the commands need from other nodes.</summary>
    private Task PrepareAsync()
    {
        List<Task>? all = null;
        foreach ((CommandSpec spec, ArgumentRange[] ranges) in _commands)
        {
            if (spec.Preparation?.Invoke(new CommandArgs(_command.Arguments, ranges)) is { } one)
            {
                (all ??= []).Add(one);
            }
        }

        return all is null ? Task.CompletedTask : Task.WhenAll(all);
    }

    /// <summary>It has come upon a key of another owner, and was taken back: the one lead runs it.</summary>
    private async Task GoToLeadAsync()
    {
        (_seeksLead, _mayUseAnyKey) = (false, true);
        _writer.Clear();
        if (PossibleLead!.TrySendOn(_command, mayWait: false, _listener) is not null)
        {
            Runs?.End(this);
            return;
        }

        LeadClaim claim = await PossibleLead.PrepareAsync().ConfigureAwait(false);
        if (claim == LeadClaim.Open || (claim == LeadClaim.Lost && PossibleLead.IsAgreed))
        {
            EndUnled(claim);
            return;
        }

        await AnswerAsync().ConfigureAwait(false);
    }

    /// <summary>This node does not lead: the sender looks for another, or the client is told to try again.</summary>
    private void EndUnled(LeadClaim claim)
    {
        Answer(CommandErrors.NoLead);
        End(claim == LeadClaim.Open ? _writer.Written.ToArray() : null, journalPosition: 0);
    }

    private void End(byte[]? reply, long journalPosition)
    {
        Runs?.End(this);
        _listener.Ended(reply, journalPosition);
    }

    bool IPushTarget.Push(ReadOnlySpan<byte> bytes) => false;

    void IPushTarget.OnSubscriptionsChanged()
    {
    }

    private async Task AnswerAsync()
    {
        try
        {
            if (!await TryFinishAsync().ConfigureAwait(false))
            {
                End(reply: null, journalPosition: 0);
                return;
            }

            if (_seeksLead)
            {
                await GoToLeadAsync().ConfigureAwait(false);
                return;
            }

            while (await Ticket.WritePartAsync(_writer).ConfigureAwait(false))
            {
            }

            await _awaited.ConfigureAwait(false);
            if (_keyspace.SyncBeforeReply && !LeavesSync && Ticket.JournalPosition > _command.LastWrite)
            {
                await _keyspace.WhenSynced(Ticket.JournalPosition).ConfigureAwait(false);
            }
        }
        catch (StorageException failure)
        {
            _logger.LogError(failure, "{Command} forwarded by another node failed: the storage provider failed", Name);
            Answer(RespErrors.StorageFailed);
        }
        catch (IOException) when (_keyspace.HasJournalFailed)
        {
            Answer(RespErrors.SyncFailed);
        }
        catch (OutOfMemoryException)
        {
            Answer(RespErrors.OutOfMemory);
        }
#pragma warning disable CA1031 // Whatever a handler throws, the client at the other node is to know that it is over.
        catch (Exception failure)
        {
            _logger.LogError(failure, "Internal error in {Command} forwarded by another node", Name);
            Answer("ERR the command failed at the node that ran it; see its log"u8);
        }
#pragma warning restore CA1031

        bool hasWritten = Ticket.JournalPosition > _command.LastWrite;
        End(_writer.Written.ToArray(), hasWritten ? Ticket.JournalPosition : 0);
    }

    private bool IsWelcome => Succession?.MayRun(Partition) != false;

    private string Name => Transaction is null ? _commands[0].Spec.Name : TransactionQueue.Exec;

    /// <summary>Runs the command until it has its answer.</summary>
    /// <returns>False when it was abandoned before it had an effect.</returns>
    private async Task<bool> TryFinishAsync()
    {
        bool hasWaited = false;
        for (bool isFirst = true; ; isFirst = false)
        {
            if (!Ticket.IsBlocked && !Scripts.Refusal.IsEmpty && !_commands[0].Spec.Has(CommandFlags.AllowBusy))
            {
                if (!isFirst)
                {
                    Ticket.Abandon();
                }

                Answer(Scripts.Refusal);
                return true;
            }

            if (Execute() != ExecuteOutcome.Parked)
            {
                return true;
            }

            if (Ticket.IsBlocked && !hasWaited && !_command.NeverWaits)
            {
                hasWaited = true;
                _listener.Waits();
            }

            if (Ticket.IsBlocked && (_command.NeverWaits || Volatile.Read(ref _stop) == (int)CallStop.TimeOut))
            {
                Ticket.TimeOutNow();
            }

            _waitsForKeys = Ticket.IsBlocked;
            await Ticket.WhenReady().ConfigureAwait(false);
            _waitsForKeys = false;
            switch (Volatile.Read(ref _stop))
            {
                case (int)CallStop.Abandon:
                case Goes when Ticket.IsBlocked && !IsWelcome:
                    Ticket.Abandon();
                    return false;
                case (int)CallStop.Unblock when Ticket.IsBlocked:
                    Ticket.Abandon();
                    Answer(CommandErrors.Unblocked);
                    return true;
            }
        }
    }

    private ExecuteOutcome Execute() => Transaction is null
        ? _keyspace.Execute(
            _commands[0].Spec, new CommandArgs(_command.Arguments, _commands[0].Ranges), this, _writer, Ticket)
        : _keyspace.Execute(Transaction, this, _writer, Ticket);

    private void Answer(ReadOnlySpan<byte> error)
    {
        _writer.Clear();
        _writer.Error(error);
    }
}
