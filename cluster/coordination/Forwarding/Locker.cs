using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Records;

namespace Marekvs.Cluster.Coordination;

/// <summary>Takes coordinator locks for the calls that are not forwarded to the coordinators of their keys. A grant
/// arrives after the coordinator's writes, and the release after the client's.</summary>
internal sealed class Locker(RoutingContext context, Coordinators coordinators, Forwarder forwarder)
{
    /// <summary>Starts at the time, because a coordinator may still have a lock of this node's last process.</summary>
    private long _lastNumber = context.Time.GetUtcNow().UtcTicks;

    /// <summary>Orders a call that needs no coordinator, and so runs here, with the coordinated calls on the keys that
    /// it deletes.</summary>
    public Route OrderDeletes(ClientRouting client, in Call call, ReadOnlySpan<byte> input)
    {
        if (LockDeletedKeys(client, call, coordinators.Self, input, out CallPartitions local) == Route.Wait)
        {
            return Route.Wait;
        }

        if (local.IsEmpty)
        {
            return Route.RunHere;
        }

        // The engine orders it with the calls that run here, but not with the holder of an exclusive lock.
        client.Begin(context.Time);
        client.Guard.Enter(local);
        return coordinators.Locks.Admit(client.Guard) is { } free
            ? client.Await(PendingCall.After(free))
            : Route.RunHere;
    }

    /// <summary>Locks the keys that a call deletes, and those of the pipelined deletes that follow it.</summary>
    /// <param name="client">The client.</param>
    /// <param name="call">Its call.</param>
    /// <param name="runsAt">The node that will run it, whose own keys need no lock.</param>
    /// <param name="input">The client's input after the call.</param>
    /// <param name="unlocked">The partitions of those keys.</param>
    /// <returns><see cref="Route.RunHere"/> if the client has the locks that it needs.</returns>
    public Route LockDeletedKeys(
        ClientRouting client, in Call call, ushort runsAt, ReadOnlySpan<byte> input, out CallPartitions unlocked)
    {
        if (client.Lock?.Shares.ContainsKey(runsAt) == true)
        {
            // Placement has changed, and the call would wait for its own lock.
            client.Unlock();
        }

        bool isLocked = client.Lock is not null;
        unlocked = AddDeletedKeys(client, call, runsAt, addsKeys: !isLocked);
        if (isLocked || client.Lock is not { } wanted)
        {
            return Route.RunHere;
        }

        if (call.Transaction is null && !input.IsEmpty)
        {
            ReadAhead(client, input[..Math.Min(input.Length, Limits.RoutedPipelineBytesMax)]);
        }

        client.Begin(context.Time);
        return client.Await(PendingCall.After(AcquireSharedAsync(client, wanted)));
    }

    /// <summary>Stops a coordinator, so that a call that cannot be forwarded can run here in its place.</summary>
    public async Task<HandoffResult> AcquireExclusiveAsync(
        ClientRouting client, ushort node, Destination role, CallPartitions partitions)
    {
        client.Unlock();
        ClientLock wanted = client.Lock = Create(client, isExclusive: true);
        ClientLock.Share share = wanted.Shares[node] = new();
        share.Partitions.UnionWith(Enumerable.Range(0, partitions.Count).Select(i => partitions[i]));
        RoutedReply reply = await Send(node, new LockRequest(wanted.Id, Role: role));
        if (reply.Bytes is not [(byte)HandoffResult.Done])
        {
            client.Unlock();
            return reply.Bytes is [(byte)HandoffResult.TimedOut] ? HandoffResult.TimedOut : HandoffResult.Unavailable;
        }

        // Earlier holders of the role or of the lock may be other nodes. Any reply arrives after its sender's writes.
        Observe(client, node, reply.Reach, share);
        List<(ushort Node, Task<RoutedReply> Reply)> others =
            [.. coordinators.PeersOf(role.Role).Except([node]).Select(peer => (peer, Send(peer, new(wanted.Id))))];
        foreach ((ushort peer, Task<RoutedReply> other) in others)
        {
            Observe(client, peer, (await other).Reach, share);
        }

        return HandoffResult.Done;
    }

    private ClientLock Create(ClientRouting client, bool isExclusive) =>
        new(new LockId(coordinators.Self, Interlocked.Increment(ref _lastNumber)), held => Release(client, held))
        {
            IsExclusive = isExclusive,
        };

    /// <returns>The partitions of the deleted keys that the running node coordinates.</returns>
    private CallPartitions AddDeletedKeys(ClientRouting client, in Call call, ushort runsAt, bool addsKeys)
    {
        CallPartitions own = default;
        for (int i = 0; i < call.Count; i++)
        {
            if (!context.Rules.IsPlainDelete(call[i]))
            {
                continue;
            }

            foreach (int index in RoutingRules.KeysOf(call[i]))
            {
                ReadOnlySpan<byte> key = call[i].Args[index];
                ushort node = coordinators.CoordinatorOf(coordinators.DestinationOf(context.Rules.PartitionsOf(key)));
                if (node == runsAt)
                {
                    own.Add(KeyAddress.PartitionOf(key));
                }
                else if (node != 0 && addsKeys)
                {
                    Dictionary<ushort, ClientLock.Share> shares = (client.Lock ??= Create(client, false)).Shares;
                    ClientLock.Share share = shares.GetValueOrDefault(node) ?? (shares[node] = new());
                    share.Stripes.Add(KeyStripes.Of(key));
                    share.Partitions.Add(KeyAddress.PartitionOf(key));
                }
            }
        }

        return own;
    }

    /// <summary>Extends the new lock over the following deletes, and the short local commands between them.</summary>
    private void ReadAhead(ClientRouting client, ReadOnlySpan<byte> input)
    {
        int count = 1;
        context.Host.ReadAhead(client.Session, input, call =>
        {
            count++;
            if (context.Rules.IsPlainDelete(call))
            {
                AddDeletedKeys(client, call, coordinators.Self, addsKeys: true);
                client.Lock!.Commands = count;
            }
            else if (!Forwarder.CanBatch(call.Command) || context.Rules.IsCoordinated(call))
            {
                return false;
            }

            return count < Limits.RoutedPipelineCommandsMax;
        });
    }

    /// <summary>A delete does not fail: it does without a coordinator that is lost, or that stays busy.</summary>
    private async Task AcquireSharedAsync(ClientRouting client, ClientLock wanted)
    {
        List<(ushort Node, Task<RoutedReply> Reply)> requests =
            [.. wanted.Shares.Select(share => (share.Key, Request(share.Key, share.Value.Stripes)))];
        foreach ((ushort node, Task<RoutedReply> request) in requests)
        {
            long position = (await request).Reach;
            wanted.Grants.Add((node, position));
            Observe(client, node, position, wanted.Shares[node]);
        }

        async Task<RoutedReply> Request(ushort node, HashSet<ushort> stripes)
        {
            if (node != coordinators.Self)
            {
                return await Send(node, new LockRequest(wanted.Id, stripes));
            }

            await coordinators.Locks.Acquire(wanted.Id, stripes);
            return PendingCall.NotRun with { Reach = context.Keyspace.JournalPositions.End };
        }
    }

    /// <summary>Makes the client's cached remote keys include a node's writes.</summary>
    private void Observe(ClientRouting client, ushort node, long position, ClientLock.Share keys)
    {
        if (position > 0 && node != coordinators.Self)
        {
            foreach (ushort partition in keys.Partitions)
            {
                context.Keyspace.NoteWriteElsewhere(client.Session.Ticket, node, position, partition);
            }
        }
    }

    private Task<RoutedReply> Send(ushort node, LockRequest request) =>
        coordinators.Router.Send(node, LockMessages.Write(request)).Reply;

    private void Release(ClientRouting client, ClientLock held)
    {
        byte[] release = LockMessages.Write(new LockRequest(held.Id)).Arguments;
        foreach ((ushort node, ClientLock.Share share) in held.Shares)
        {
            if (node == coordinators.Self)
            {
                coordinators.Locks.Release(held.Id);
                continue;
            }

            CallPartitions partitions = default;
            foreach (ushort partition in share.Partitions)
            {
                partitions.Add(partition);
            }

            RoutedCommand header = forwarder.Header(client, partitions, isOrdered: false);
            coordinators.Router.Send(node, header with { Arguments = release });
        }
    }
}
