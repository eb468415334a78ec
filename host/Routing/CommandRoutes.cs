using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Host.Commands;
using Marekvs.Host.Connections;
using Marekvs.Host.Settings;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Routing;

/// <summary>
/// Sends the commands of this node's clients that must run in one place to the soft owner of their keys. What that node
/// has not run, runs here.
/// </summary>
internal sealed class CommandRoutes
{
    /// <summary>After so many nodes that would not, while owners stay the same, the command runs here.</summary>
    public const int TriesMax = 3;

    private readonly ICommandRouter _router;
    private readonly ushort _self;
    private readonly ManyOwners _owners;
    private readonly PipelineRoutes _pipelines;
    private readonly RoutingSettings _settings;
    private readonly ClientRegistry _clients;
    private volatile int _round;

    /// <summary>Begins to route.</summary>
    /// <param name="router">The way to other nodes.</param>
    /// <param name="self">This node's number.</param>
    /// <param name="here">Runs parts of commands here.</param>
    /// <param name="settings">What is routed.</param>
    /// <param name="clients">The connections.</param>
    /// <param name="table">The commands; those that may be routed are marked.</param>
    public CommandRoutes(
        ICommandRouter router, ushort self, RoutedExecutor here, RoutingSettings settings, ClientRegistry clients,
        CommandTable table)
    {
        (_router, _self, _settings, _clients) = (router, self, settings, clients);
        _owners = new ManyOwners(router, self, here, clients.Time);
        _pipelines = new PipelineRoutes(router, self, here, table, settings.SendsInParallel);
        here.Looks = IsRoutedAlone;
        here.Owns = partition => router.SoftOwnerOf(partition) == self;
        foreach (CommandEntry entry in table.All)
        {
            entry.MayBeRouted = IsRoutedAtAll(entry.Spec);
        }

        router.OnOwnersChange(Reconsider);
    }

    /// <summary>Is told too that soft owners may have changed, and so other nodes may be connected.</summary>
    public Action OwnersChanged { get; init; } = () => { };

    /// <summary>Tells whether this node records its changes for Redis replicas.</summary>
    public Func<bool> HasReplicas { get; init; } = static () => false;

    /// <summary>Sends a command that has just come, if its soft owner is another node.</summary>
    /// <param name="session">Who sent it.</param>
    /// <param name="entry">The command; it may be routed.</param>
    /// <param name="args">Its arguments.</param>
    /// <param name="behind">What the client has sent behind it, of which some may go along.</param>
    /// <returns>False when it runs here.</returns>
    public bool TrySend(Session session, CommandEntry entry, CommandArgs args, ReadOnlySpan<byte> behind)
    {
        if (AcknowledgementCount.IsAsked(entry.Spec))
        {
            session.Routing.Begin(_clients.Time.GetTimestamp());
            session.Routing.Acknowledgements = session.Routing.Writes is { } writes
                ? new AcknowledgementCount(writes) { WaitsHere = entry.Spec.Name == "WAIT" && HasReplicas() }
                : null;
            return TryAskNext(session, args);
        }

        if (EveryNodeCall.IsAsked(entry.Spec))
        {
            return TryAskAll(session, args);
        }

        session.Routing.MayUseAnyKey = false;
        if (!IsRouted(session, entry, args, out LookedAt keys))
        {
            return TryPrepare(session, entry.Spec, args, isNew: true);
        }

        session.Routing.Begin(_clients.Time.GetTimestamp());
        return TrySend(session, entry, args, keys, countsLocal: true, behind) ||
            TryPrepare(session, entry.Spec, args, isNew: false);
    }

    /// <summary>Sends a command that has waited here, if its soft owner is another node by now.</summary>
    public bool TrySendOnward(Session session, CommandEntry entry, CommandArgs args)
    {
        if (Lead is { IsAgreed: true } || session.Routing.Round != _round)
        {
            // A node that refused it may be about to lead, or to own it, and waits until nothing is left here.
            (session.Routing.Refuser, session.Routing.Tries) = (0, 0);
        }

        return IsRouted(session, entry, args, out LookedAt keys) &&
            TrySend(session, entry, args, keys, countsLocal: false);
    }

    /// <summary>A node has not run a command: sends it to the next that may be its soft owner.</summary>
    /// <returns>False when it runs here.</returns>
    public bool TrySendElsewhere(Session session, CommandEntry entry, CommandArgs args, ushort refuser)
    {
        SessionRouting routing = session.Routing;
        if (routing.Partition is { } partition && Succession is not null)
        {
            routing.Follow(new PreparedCall(refuser, Succession.AgreeAsync(refuser, partition)), partition: null);
            return true;
        }

        int round = _round;
        (routing.Refuser, routing.Tries, routing.Round) = (refuser, routing.Round == round ? routing.Tries + 1 : 1, round);

        // Where not all nodes know how to agree on one lead, it runs where it was sent.
        return (IsRouted(session, entry, args, out LookedAt keys) &&
                (!keys.IsSeveral || Lead is { IsAgreed: true }) &&
                TrySend(session, entry, args, keys, countsLocal: true)) ||
            TryPrepare(session, entry.Spec, args, isNew: false);
    }

    /// <summary>A command has come upon a key of another owner, and was taken back: sends it to the one lead.</summary>
    /// <returns>False when it runs here, whatever keys it uses.</returns>
    public bool TrySendToLead(Session session, CommandEntry entry, CommandArgs args)
    {
        LookedAt keys = default;
        keys.AddUnknown();
        session.Routing.Begin(_clients.Time.GetTimestamp());
        (session.Routing.MayUseAnyKey, session.Routing.SeeksLead) = (true, false);
        return TrySend(session, entry, args, keys, countsLocal: true);
    }

    /// <summary>WAIT and WAITAOF: takes what a node has counted, and asks the next that the client has written to.
    /// </summary>
    /// <returns>False when only this node is left.</returns>
    public bool TryCountOn(Session session, CommandArgs args, RoutedReply reply)
    {
        session.Routing.Acknowledgements!.Take(reply);
        return TryAskNext(session, args);
    }

    private OneLead? Lead => _owners.Here.Lead;

    private Succession? Succession => _owners.Here.Succession;

    /// <summary>Lets a command that runs here wait for what it needs from other nodes, once.</summary>
    private bool TryPrepare(Session session, CommandSpec command, CommandArgs args, bool isNew)
    {
        if ((session.Routing.IsPrepared && !isNew) ||
            RoutingRules.Prepare(session.Transaction, command, args) is not { } prepared)
        {
            return false;
        }

        if (isNew)
        {
            session.Routing.Begin(_clients.Time.GetTimestamp());
        }

        session.Routing.IsPrepared = true;
        session.Routing.Follow(new PreparedCall(prepared), partition: null);
        return true;
    }

    private bool TrySend(
        Session session, CommandEntry entry, CommandArgs args, LookedAt keys, bool countsLocal, ReadOnlySpan<byte> behind = default)
    {
        // Said before the owner is looked at: see RunsHere.
        SessionRouting routing = session.Routing;
        routing.Keys = keys;
        routing.IsHere = true;
        if (routing.Tries < TriesMax && TrySendToMany(session, entry.Spec, args))
        {
            return true;
        }

        bool isLed = Lead is not null && ((keys.IsSeveral && !Lead.IsSuspended()) || Lead.IsAgreed);
        if (keys.IsSeveral && !isLed)
        {
            return false;
        }

        routing.MayUseAnyKey |= isLed;
        ushort partition = isLed ? OneLead.Partition : keys.Partition;
        ushort owner = routing.Tries < TriesMax ? _router.SoftOwnerOf(partition, routing.Refuser) : (ushort)0;
        if (isLed && owner == _self && !(Lead!.IsAgreed && Lead.IsReady))
        {
            routing.Follow(new PreparedCall(Lead.PrepareAsync()), partition: null);
            return true;
        }

        if (!isLed && owner == _self && Succession?.MayRun(partition) == false && _router.SoftOwnerOf(partition) == _self)
        {
            routing.Follow(new PreparedCall(Succession.WhenClaimed()), partition: null);
            return true;
        }

        if (owner == _self || owner == 0)
        {
            if (countsLocal && (owner == 0 || routing.Refuser != 0))
            {
                _router.CountLocal();
            }

            return false;
        }

        bool isTransaction = session.Transaction.IsRunning;
        Task? copied = isTransaction
            ? WhenCopied(session, session.Transaction.Commands)
            : _owners.Here.WhenCopied(session.Database, entry.Spec, args);
        string? rules = ((ILeadSeeker)session).RestrictedUser is { } user && RoutingRules.NeedsRules(session, entry)
            ? user.ToLine(isKept: true)
            : null;
        byte[] commands = isTransaction
            ? RoutedArguments.Write(TransactionParts.SentOf(session.Transaction.Commands), session.Database, rules)
            : RoutedArguments.Write(args, session.Database, rules);
        bool spansPartitions = RoutingRules.SpansPartitions(session.Transaction, entry.Spec, args, keys);
        var command = new RoutedCommand(commands)
        {
            Partition = partition,
            ProtocolVersion = session.ProtocolVersion,
            IsTransaction = isTransaction,
            After = session.Ticket.JournalPosition,
            AfterOthers = routing.WritesToAwait(spansPartitions),
            RaisesFence = spansPartitions && _owners.Here.UsesFences,
            WaitedMilliseconds = Waited(session),
        };
        if (_pipelines.TrySend(session, new FirstCommand(owner, command, copied, isLed), behind) is { } pipeline)
        {
            routing.Follow(pipeline);
            return true;
        }

        routing.Follow(
            copied is null ? _owners.Send(owner, command) : new CopyingCall(_router, owner, command, copied),
            partition);
        return true;
    }

    /// <summary>Has copies brought of the keys that a transaction counts up.</summary>
    /// <returns>Null when there are some.</returns>
    private Task? WhenCopied(Session session, Transaction transaction)
    {
        List<Task>? copies = null;
        for (int i = 0; i < transaction.Count; i++)
        {
            if (_owners.Here.WhenCopied(session.Database, transaction.CommandAt(i), transaction.ArgsAt(i)) is { } copy)
            {
                (copies ??= []).Add(copy);
            }
        }

        return copies is null ? null : Task.WhenAll(copies);
    }

    /// <summary>Sends a command whose keys have different soft owners to each of them, if it can be.</summary>
    private bool TrySendToMany(Session session, CommandSpec spec, CommandArgs args)
    {
        var keys = new List<int>();
        if (!ReferenceEquals(spec.Routing, CommandRouting.FirstWithSome) || !spec.Keys.TryFind(args, keys) ||
            keys.Count < 2)
        {
            return false;
        }

        ushort first = _owners.OwnerOf(KeyAddress.PartitionOf(args[keys[0]]));
        bool differ = false;
        for (int i = 1; i < keys.Count; i++)
        {
            differ |= _owners.OwnerOf(KeyAddress.PartitionOf(args[keys[i]])) != first;
        }

        if (differ)
        {
            var command = new ManyKeysCommand(spec, args, keys, session.Database);
            session.Routing.Follow(
                new ManyOwnersCall(_owners, command, new RoutedCommand([])
                {
                    ProtocolVersion = session.ProtocolVersion,
                    After = session.Ticket.JournalPosition,
                    AfterOthers = session.Routing.WritesToAwait(spansPartitions: false),
                    WaitedMilliseconds = Waited(session),
                }),
                partition: null);
        }

        return differ;
    }

    private bool TryAskAll(Session session, CommandArgs args)
    {
        IReadOnlyList<ushort> peers = _router.Peers;
        if (peers.Count == 0)
        {
            return false;
        }

        session.Routing.Begin(_clients.Time.GetTimestamp());
        session.Routing.Follow(
            new EveryNodeCall(_owners, peers, new RoutedCommand(RoutedArguments.Write(args))
            {
                ProtocolVersion = session.ProtocolVersion,
            }),
            partition: null);
        return true;
    }

    private bool TryAskNext(Session session, CommandArgs args)
    {
        SessionRouting routing = session.Routing;
        if (routing.Acknowledgements?.Next() is not var (node, write))
        {
            return false;
        }

        routing.Follow(_router.Send(node, new RoutedCommand(routing.Acknowledgements.QuestionFor(args))
        {
            LastWrite = write.Position,
            LastPartition = write.Partition,
            WaitedMilliseconds = Waited(session),
        }), partition: null);
        return true;
    }

    private bool IsRoutedAtAll(CommandSpec command) =>
        AcknowledgementCount.IsAsked(command) || EveryNodeCall.IsAsked(command) || command.Preparation is not null ||
        (command.Routing is { IsCounter: true } ? _settings.RoutesCounters
            : _settings.RoutesDestructive && (command.Routing is not null || command.Name == TransactionQueue.Exec));

    private bool IsRouted(Session session, CommandEntry entry, CommandArgs args, out LookedAt keys)
    {
        keys = default;
        if (session.Transaction.IsRunning)
        {
            if (!session.Transaction.HasRefused && TransactionParts.MayGo(session.Transaction.Commands, _owners.Here.UsesFences))
            {
                RoutingRules.Look(session.Transaction.Commands, IsRoutedAlone, ref keys);
            }
        }
        else if (IsRoutedAlone(entry.Spec, args))
        {
            RoutingRules.Look(entry.Spec, args, isInTransaction: false, ref keys);
            if (keys.IsNone && Lead is { IsAgreed: true } && entry.Spec.Has(CommandFlags.RunsCommands))
            {
                keys.AddUnknown();
            }
        }

        return !keys.IsNone;
    }

    private bool IsRoutedAlone(CommandSpec command, CommandArgs args) => command.Routing is { } routing &&
        (routing.IsCounter ? _settings.IsCounterRouted(args[command.Keys.First]) : _settings.RoutesDestructive) &&
        routing.AppliesTo(args);

    /// <summary>Milliseconds since the command came.</summary>
    public long Waited(Session session) =>
        (long)_clients.Time.GetElapsedTime(session.Routing.Since).TotalMilliseconds;

    /// <summary>Soft owners may have changed.</summary>
    private void Reconsider()
    {
        _round++;
        Lead?.Reconsider();
        Succession?.Reconsider();
        OwnersChanged();
        SendWaitingOnward();
    }

    /// <summary>Lets the commands that wait for keys here look whether they are to wait elsewhere.</summary>
    public void SendWaitingOnward()
    {
        foreach (Session session in _clients.Sessions)
        {
            if (session is { Wait: SessionWait.Keys, Routing.Call: null, LastCommand.MayBeRouted: true })
            {
                session.Ticket.RunAgain();
            }
        }
    }
}
