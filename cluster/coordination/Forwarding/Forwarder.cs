using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Storage.Engine;

namespace Marekvs.Cluster.Coordination;

/// <summary>Sends a client's call to another node, together with the pipelined commands that can share its round trip.</summary>
internal sealed class Forwarder(RoutingContext context, Coordinators coordinators)
{
    private readonly WriteDependencies _writes = new();

    private Keyspace Keyspace => context.Keyspace;

    public long MillisecondsWaited(ClientRouting client) => (long)context.Time.GetElapsedTime(client.Since).TotalMilliseconds;

    /// <param name="client">The client.</param>
    /// <param name="call">Its call.</param>
    /// <param name="node">The receiver.</param>
    /// <param name="destination">The receiver's role.</param>
    /// <param name="input">The client's input after the call.</param>
    public Route Send(ClientRouting client, in Call call, ushort node, Destination destination, ReadOnlySpan<byte> input)
    {
        CallPartitions partitions = context.Rules.PartitionsOf(call);
        byte[] arguments = Encode(client.Session, call, destination);
        Task? cached = CacheCounters(client.Session, call);
        int room = Math.Min(input.Length, Limits.RoutedPipelineBytesMax - arguments.Length);
        (int changes, client.CoordinatorChanges) = (client.CoordinatorChanges, 0);
        if (room > 0 && (CanBatch(call.Command) || IsGlobalScript(call, partitions)))
        {
            var batch = new ForwardedBatch();
            batch.Add(node, destination, arguments, cached);
            bool isSent = TrySendBatch(client, batch, (node, destination), partitions, input[..room]);
            client.CoordinatorChanges = batch.EndsAtOtherCoordinator ? changes + 1 : 0;
            if (isSent)
            {
                return client.Await(batch);
            }
        }

        RoutedCommand request = Header(client, partitions, isOrdered: destination.Role != Role.Replica && !partitions.IsSeveral) with
        {
            Arguments = arguments,
            Partition = destination.RegionalPartition,
            IsTransaction = call.Transaction is not null,
            RaisesFence = destination.Role == Role.PartitionCoordinator && partitions.IsSeveral && Keyspace.UsesFences,
        };
        request = AfterGrants(request, client);
        return client.Await(PendingCall.Send(coordinators.Router, node, request, cached), destination);
    }

    /// <summary>The client's part of a request; see <see cref="WriteDependencies.Before"/>.</summary>
    public RoutedCommand Header(ClientRouting client, in CallPartitions partitions, bool isOrdered) => new([])
    {
        ProtocolVersion = client.Session.ProtocolVersion,
        After = client.Session.Ticket.JournalPosition,
        AfterOthers = _writes.Before(client, partitions, isOrdered),
        WaitedMilliseconds = MillisecondsWaited(client),
    };

    /// <summary>Makes the client's later calls see what a reply reflects, even if it wrote nothing: a client that was denied a lock
    /// must not read next that there is none.</summary>
    public void Observe(ClientRouting client, in Call call, ushort node, RoutedReply reply)
    {
        CallTicket ticket = client.Session.Ticket;
        if (node == 0)
        {
            ticket.JournalPosition = Math.Max(ticket.JournalPosition, reply.JournalPosition);
            return;
        }

        CallPartitions partitions = context.Rules.PartitionsOf(call);
        if (reply.JournalPosition > 0)
        {
            _writes.Add(client, node, reply.JournalPosition, partitions);
        }

        // A script may have used undeclared keys, but not all reads may be made to wait for another region.
        bool isAnywhere = (partitions.HasUnknown || partitions.IsEmpty || call.RunsCommands) && partitions.OfGlobalKey is null;
        long seen = Math.Max(reply.JournalPosition, reply.Reach);
        for (int i = 0; seen > 0 && i < (isAnywhere ? 1 : partitions.Count); i++)
        {
            Keyspace.NoteWriteElsewhere(ticket, node, seen, isAnywhere ? null : partitions[i]);
        }
    }

    /// <summary>The replica that serves a client's large collections in a partition: the nearest at first use. 0 if there is none.</summary>
    public ushort ReplicaOf(ClientRouting client, ushort partition)
    {
        ushort excluded = client.Refusals?.Excluded ?? 0;
        if (!client.Replicas.TryGetValue(partition, out ushort node) || node == excluded || !coordinators.Router.RegionPeers.Contains(node))
        {
            node = Keyspace.NearestReplicaOf(partition);
            client.Replicas[partition] = node = node == excluded ? coordinators.Router.SoftOwnerOf(partition, excluded) : node;
        }

        return node == coordinators.Self ? (ushort)0 : node;
    }

    public static bool CanBatch(CommandSpec command) => RoutingRules.HasOneKey(command) &&
        command.Has(CommandFlags.Write | CommandFlags.ReadOnly) && !command.Has(CommandFlags.Blocking | CommandFlags.RunsCommands);

    /// <summary>A script on global keys is batched too: it would cost a round trip between regions, and it is never rolled back to run
    /// elsewhere. Parallel pipelines order commands by their first key only, which is not enough for it.</summary>
    private bool IsGlobalScript(in Call call, in CallPartitions keys) =>
        call.IsScript && keys is { OfGlobalKey: not null, HasSeveralHomes: false } && !context.Rules.Settings.SendsInParallel;

    /// <summary>A delete must see what the coordinators of its keys wrote before they granted its lock.</summary>
    private RoutedCommand AfterGrants(RoutedCommand request, ClientRouting client) => client.Lock is not { } held
        ? request
        : request with
        {
            After = Math.Max(request.After, held.Grants.Find(grant => grant.Node == coordinators.Self).Position),
            AfterOthers = [.. request.AfterOthers, .. held.Grants.Where(grant => grant.Node != coordinators.Self)],
        };

    private static byte[] Encode(IRoutedSession session, in Call call, Destination destination)
    {
        string? rules = session.AccessRules is { } access && call.NeedsAccessRules ? access.Serialize() : null;
        return call.Transaction is { } transaction
            ? RoutedArguments.Write(TransactionParts.SentOf(transaction), session.Database, rules, destination)
            : RoutedArguments.Write(call.Args, session.Database, rules, destination);
    }

    /// <summary>Caches the remote counters of a call, so that this node can count on from the last reply if all owners become unreachable.
    /// </summary>
    private Task? CacheCounters(IRoutedSession session, in Call call)
    {
        Task? all = null;
        for (int i = 0; i < call.Count; i++)
        {
            if (call[i].Command.Routing is { } routing && routing.AppliesTo(call[i].Args) &&
                routing.OnlyCounts(call[i].Args))
            {
                all = Work.Both(all, Keyspace.WhenCopied(StoredKeyOf(session, call[i])));
            }
        }

        return all;
    }

    private byte[] StoredKeyOf(IRoutedSession session, in Call call) => Keyspace.StoredNameOf(session.Database, call.Args[call.Command.Keys.First]);

    /// <summary>Adds the following commands to a batch of one. It ends before a command for another node, because two nodes need a round
    /// trip to keep an order. Parallel pipelines keep only the order within each partition.</summary>
    private bool TrySendBatch(
        ClientRouting client, ForwardedBatch batch, (ushort Node, Destination Role) first, CallPartitions partitions, ReadOnlySpan<byte> input)
    {
        bool isOrdered = first.Role.Role != Role.Replica && !partitions.IsSeveral;
        var nodes = new Dictionary<ushort, ushort> { [partitions[0]] = first.Node };
        context.Host.ReadAhead(client.Session, input, call =>
        {
            CallPartitions key = context.Rules.PartitionsOf(call);
            if (!CanBatch(call.Command) && !IsGlobalScript(call, key))
            {
                return false;
            }

            if (FindReceiver(client, call, key) is not var (node, destination) || (!nodes.TryAdd(key[0], node) && nodes[key[0]] != node))
            {
                return false;
            }

            if (node != first.Node && !context.Rules.Settings.SendsInParallel)
            {
                batch.EndsAtOtherCoordinator = destination.Role == Role.PartitionCoordinator && first.Role.Role == Role.PartitionCoordinator;
                return false;
            }

            if (node == 0 || node == coordinators.Self)
            {
                batch.AddLocal();
            }
            else
            {
                batch.Add(node, destination, Encode(client.Session, call, destination), CacheCounters(client.Session, call));
                partitions.Add(key);
                isOrdered &= destination.Role != Role.Replica && !key.IsSeveral;
            }

            return batch.Count < Limits.RoutedPipelineCommandsMax;
        });
        if (batch.Count > 1)
        {
            batch.Send(coordinators.Router, Header(client, partitions, isOrdered));
        }

        return batch.Count > 1;
    }

    private (ushort Node, Destination Role)? FindReceiver(ClientRouting client, in Call call, in CallPartitions key)
    {
        if (context.Rules.IsCoordinated(call))
        {
            Destination destination = coordinators.DestinationOf(key);
            return (coordinators.CoordinatorOf(destination), destination);
        }

        return Keyspace.IsLargeRemote(StoredKeyOf(client.Session, call)) && RoutingRules.CanRunAtReplica(call)
            ? (ReplicaOf(client, key[0]), new Destination(Role.Replica, key[0]))
            : GapReads.FindReplica(coordinators, context.Rules, client, call);
    }
}
