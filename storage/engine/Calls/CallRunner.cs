using System.Numerics;
using System.Runtime.CompilerServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Runs commands and transactions, all in one way: enter the shards of the keys, run the
/// handlers, commit one journal entry, conclude. What ends otherwise is taken back whole: a call whose data is missing, or
/// that has opened keys in shards it had not entered, runs again with them at hand.
/// </summary>
/// <param name="data">The data.</param>
/// <param name="context">What is applied.</param>
/// <param name="locks">Enters shards.</param>
/// <param name="calls">The contexts that they run in.</param>
/// <param name="commit">Makes what they do true.</param>
/// <param name="reader">Brings in what they miss.</param>
/// <param name="refusals">Says whether clients may write.</param>
/// <param name="waits">Those that are put aside.</param>
/// <param name="outside">What commands without keys see.</param>
/// <param name="time">The clock.</param>
internal sealed class CallRunner(
    KeyspaceData data, CausalContext context, ShardLocks locks, CallContexts calls, CallCommit commit,
    ColdReader reader, WriteRefusals refusals, CallWaits waits, OutsideCall outside, TimeProvider time)
{
    private long _coldCalls;
    private long _fetchingCalls;

    /// <summary>Copies the keys of a read that failed validation.</summary>
    public required Func<CallFootprint, IReadValidation, IReadSnapshot> TakeSnapshot { private get; init; }

    /// <summary>Calls that had to be put aside because their data was not in memory.</summary>
    public long ColdCalls => Volatile.Read(ref _coldCalls);

    /// <summary>Calls that had to be put aside because another node had to be asked.</summary>
    public long FetchingCalls => Volatile.Read(ref _fetchingCalls);

    private static ReadOnlySpan<byte> OutOfReach =>
        "CLUSTERDOWN no node that has this key can be reached: the command was not executed"u8;

    private static ReadOnlySpan<byte> PartOutOfReach =>
        "CLUSTERDOWN no node answers for a part of the keys: the command was not executed"u8;

    private static ReadOnlySpan<byte> TooSlow =>
        "TRYAGAIN other nodes took too long with the keys of this command: it was not executed"u8;

    public ExecuteOutcome Execute(
        CommandSpec command, CommandArgs args, ISession session, RespWriter writer, CallTicket ticket, HashedKey hashed = default)
    {
        ThrowFailure(ticket);
        if (ticket.Read is { } read)
        {
            return AwaitRead(read, writer, ticket);
        }

        var work = new CommandWork(command, args);
        KeySpec keys = command.Keys;
        if (keys.Finder is null && keys.First > 0 && keys.Last == keys.First && args.Count > keys.First &&
            !work.RunsCommands && !ticket.TakesLong && ticket.Shards == 0)
        {
            KeyIdentity key = hashed.Offset > 0 && hashed.Offset == args.Ranges[keys.First].Offset
                ? new KeyIdentity(args[keys.First], KeyHash.PartitionOf(hashed.Hash), hashed.Hash)
                : data.Identify(args[keys.First]);
            Shard shard = data.ShardOf(key.Partition);
            if (!ShardLocks.TryEnter(shard, ticket))
            {
                return ExecuteOutcome.Parked;
            }

            EngineCall call = calls.Take(ticket.SocketThread);
            try
            {
                call.Names.Hint(key);
                if (shard.HasColdKeys)
                {
                    LoadAtOnce(call, shard, session, key.Name);
                }

                return Run(ref work, call, 1UL << shard.Index, session, writer, ticket);
            }
            finally
            {
                call.Release();
                shard.Lock.Exit();
            }
        }

        return ExecuteOnAnyKeys(command, args, session, writer, ticket);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    public ExecuteOutcome Execute(Transaction transaction, ISession session, RespWriter writer, CallTicket ticket)
    {
        ThrowFailure(ticket);
        var work = new TransactionWork(transaction, time);
        var ahead = new KeysAhead(data, work.Writes);
        ulong mask = work.FindShards(locks, ticket.KeyIndexes, ref ahead);
        ahead.Fetch();
        return Enter(ref work, mask, session, writer, ticket);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void LoadAtOnce(EngineCall call, Shard shard, ISession session, scoped ReadOnlySpan<byte> name) =>
        reader.AtOnce.LoadKey(shard, call.Names.Identify(data.Databases.Spaces[session.Database], name));

    private static void ThrowFailure(CallTicket ticket)
    {
        if (ticket.Supplies.Failure is { } failure)
        {
            ticket.Finish();
            throw failure;
        }
    }

    /// <remarks>It is not inlined, or single-key commands would pay for clearing its large stack frame.</remarks>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private ExecuteOutcome ExecuteOnAnyKeys(CommandSpec command, CommandArgs args, ISession session, RespWriter writer, CallTicket ticket)
    {
        var work = new CommandWork(command, args);
        var ahead = new KeysAhead(data, work.Writes);
        ulong mask = work.FindShards(locks, ticket.KeyIndexes, ref ahead);

        // What reads without naming keys may count them, and for that may have to wait for other nodes or for a flush.
        if (mask == 0 && !work.RunsCommands && !((context.Presence.IsPartial || !data.Unswept.IsEmpty) && command.Has(CommandFlags.ReadOnly)))
        {
            return RunOutside(command, args, session, writer, ticket);
        }

        ahead.Fetch();
        return Enter(ref work, mask, session, writer, ticket);
    }

    private ExecuteOutcome Enter<TWork>(
        scoped ref TWork work, ulong mask, ISession session, RespWriter writer, CallTicket ticket)
        where TWork : struct, ICallWork, allows ref struct
    {
        // What runs commands runs in some shard, even if it names no keys.
        mask |= ticket.Shards;
        if (!(mask == 0 ? locks.TryEnterAny(ticket, out mask) : locks.TryEnter(mask, ticket)))
        {
            return ExecuteOutcome.Parked;
        }

        bool mayTakeLong = work.RunsCommands || ticket.TakesLong;
        EngineCall call = calls.Take(mayTakeLong ? 0 : ticket.SocketThread);
        try
        {
            if (mayTakeLong)
            {
                locks.BeginLong(mask);
            }

            call.Names.Hint(default);
            return Run(ref work, call, mask, session, writer, ticket);
        }
        finally
        {
            call.Release();
            if (mayTakeLong)
            {
                locks.LeaveLong(mask);
            }
            else
            {
                locks.Leave(mask);
            }
        }
    }

    private ExecuteOutcome RunOutside(
        CommandSpec command, CommandArgs args, ISession session, RespWriter writer, CallTicket ticket)
    {
        if (ticket.IsRevoked)
        {
            return ticket.EndRevoked();
        }

        if (refusals.IsReadOnly && command.Has(CommandFlags.Write) && !ticket.IsOfMaster)
        {
            return Refuse(RespErrors.ReadOnly, writer, ticket);
        }

        int mark = writer.Length;
        Reply reply = command.Handler(
            new CommandCall(command, args, outside, writer, session, ticket.Retry));
        if (reply.Kind == ReplyKind.Wait)
        {
            // Time alone ends this wait, or what CallTicket.RunAgain tells of.
            writer.RollBackTo(mark);
            if (reply.AwaitedRead is { } read)
            {
                return BeginRead(read, writer, ticket);
            }

            ticket.Block(waits.Counts, [], time, reply, state: null);
            return ExecuteOutcome.Parked;
        }

        if (reply.IsError)
        {
            writer.RollBackTo(mark);
        }

        writer.Write(reply);
        ticket.Finish();
        return ExecuteOutcome.Done;
    }

    private ExecuteOutcome Run<TWork>(
        scoped ref TWork work, EngineCall call, ulong mask, ISession session, RespWriter writer, CallTicket ticket)
        where TWork : struct, ICallWork, allows ref struct
    {
        if (ticket.IsRevoked)
        {
            return ticket.EndRevoked();
        }

        // A call whose wait has timed out takes nothing, so it need not wait once more. One with a fence does not
        // either: who has the turn may wait for that to be lifted.
        (call.Database, call.Entered) = (session.Database, mask);
        if (ticket.Retry != CallRetry.TimedOut && ticket.Peers?.Fence is null && ticket.Reservation is null &&
            work.HoldBack(locks, mask, call, ticket))
        {
            return ExecuteOutcome.Parked;
        }

        ticket.Withdraw();
        if (context.Cluster.UsesFences && HoldForPeers(ref work, call, writer, ticket) is { } waiting)
        {
            return waiting;
        }

        bool writes = work.Writes;
        using Lending loans = data.Packing.BeginWrite(writes ? mask : 0, call.Loans);
        Shard first = locks.First(mask);
        Dot dot = default;
        Moment now = ReadClock(mask, ticket);
        if (writes)
        {
            if (work.FindRefusal(refusals, ticket) is { IsEmpty: false } refusal)
            {
                return Refuse(refusal, writer, ticket);
            }

            bool grows = (work.Flags & CommandFlags.DenyOom) != 0 || (work.RunsCommands && !work.OnlyDeletes);
            if (waits.Backlog.IsExceeded && grows && waits.Backlog.Hold(ticket))
            {
                return ExecuteOutcome.Parked;
            }

            if (data.Ledger is not null && grows && HoldForRoom(work.Flags, writer, ticket) is { } bounded)
            {
                return bounded;
            }

            if (waits.Memory.Hold(mask, grows, ticket, writer) is { } held)
            {
                return held;
            }

            if (ticket.IsOfMaster)
            {
                now = now.SparingAll();
            }

            dot = context.BeginWrite(first, now.Now);
        }

        int mark = writer.Length;
        Begin(ref work, call, now, dot, session, ticket);
        try
        {
            Reply reply = work.Run(call, session, writer, ticket.Retry);
            while (!call.Needs.IsEmpty && writes && !work.RunsCommands && call.Direct.IsStarving(ticket))
            {
                call.TakeBack();
                writer.RollBackTo(mark);
                reader.ReadAtOnce(call.Needs.For(ticket));
                call.End();
                Begin(ref work, call, now, dot, session, ticket);
                reply = work.Run(call, session, writer, ticket.Retry);
            }

            call.CheckWriteLimit();
            if (!call.Needs.IsEmpty || reply.Kind == ReplyKind.Wait)
            {
                call.TakeBack();
                writer.RollBackTo(mark);
                return call.Needs.IsEmpty && reply.AwaitedRead is { } read ? BeginRead(read, writer, ticket)
                    : call.Needs.IsEmpty ? ParkForKeys(ref work, call, ticket, reply)
                    : call.Needs.Obstacle is { } obstacle ? ticket.WaitFor(obstacle, writer)
                    : call.Needs.IsOutOfReach ? Refuse(OutOfReach, writer, ticket)
                    : TryParkForGlance(ref work, call, ticket) ? ExecuteOutcome.Parked
                    : ParkForNeeds(call, writer, ticket);
            }

            if (reply.IsError)
            {
                call.TakeBackFailed();
                writer.RollBackTo(mark);
            }

            // Nothing may fail once the entry is in the journal, so the reply is written first.
            writer.Write(reply);
            if (commit.Append(call, writes, ticket, first, writes && work.FreesSpace) is { IsEmpty: false } refusal)
            {
                call.TakeBack();
                writer.RollBackTo(mark);
                return call.Needs.IsOfThread ? ParkForNeeds(call, writer, ticket) : Refuse(refusal, writer, ticket);
            }
        }
        catch (RecordTooLongException)
        {
            return TakeBack(call, mark, commit.TooLarge, writer, ticket);
        }
        catch (WriteLimitException)
        {
            return TakeBack(call, mark, WriteLimit.ErrorFor(data.LargeKeys.WriteLimit), writer, ticket);
        }
        catch (Exception failure)
        {
            call.TakeBack();
            writer.RollBackTo(mark);
            if (failure is OutOfMemoryException && work.CanRunAgain && waits.Memory.MayRetry(ticket))
            {
                return waits.Memory.ParkForUnloading(ticket);
            }

            ticket.Finish();
            throw;
        }
        finally
        {
            call.End();
            if (writes)
            {
                context.EndWrite(first);
            }
        }

        return Conclude(ref work, call, first, session, ticket);
    }

    /// <summary>Consecutive commands of a pipeline share one reading, unless a call in one of their shards has seen a later time.</summary>
    private Moment ReadClock(ulong mask, CallTicket ticket)
    {
        if (ticket.SharedMoment is not { } now || !BitOperations.IsPow2(mask) || locks.First(mask).LastCallAt > now.Now)
        {
            now = context.Times.Read();
            ticket.SharedMoment = ticket.SharesClock ? now : null;
        }

        for (; mask != 0; mask &= mask - 1)
        {
            locks.First(mask).LastCallAt = now.Now;
        }

        return now;
    }

    private static void Begin<TWork>(scoped ref TWork work, EngineCall call, Moment now, Dot dot, ISession session, CallTicket ticket)
        where TWork : struct, ICallWork, allows ref struct
    {
        CommandFlags flags = work.Flags;
        call.Begin(
            now, dot, (flags & CommandFlags.ReadOnly) != 0, ticket, session,
            noTouch: (flags & CommandFlags.NoTouch) != 0 || session.NoTouch, work.RunsCommands);
    }

    private ExecuteOutcome Conclude<TWork>(
        scoped ref TWork work, EngineCall call, Shard first, ISession session, CallTicket ticket)
        where TWork : struct, ICallWork, allows ref struct
    {
        first.Hits += call.Keys.Hits;
        first.Misses += call.Keys.Misses;
        if (session.TracksReads)
        {
            call.Reads.Track(session, areWrittenLater: true);
            commit.Conclude(call);
            call.Reads.Track(session, areWrittenLater: false);
            work.Track(session);
            InvalidateSnapshot(call, ticket);
        }
        else
        {
            commit.Conclude(call);
        }

        for (ulong mask = call.Pages.HasReadAtOnce ? call.Entered : 0; mask != 0; mask &= mask - 1)
        {
            data.Memory.EvictExcess(locks.First(mask));
        }

        ticket.Finish();
        if (call.TakeStream() is not { } stream)
        {
            return ExecuteOutcome.Done;
        }

        ticket.Follow(reader, stream);
        return ExecuteOutcome.Streamed;
    }

    /// <summary>A client must not cache what it read from a snapshot: the keys may have changed before they were tracked.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void InvalidateSnapshot(EngineCall call, CallTicket ticket)
    {
        if (ticket.Peers is { Snapshot: not null } peers)
        {
            call.Notices.Begin();
            foreach (KeyName key in peers.ReadKeys)
            {
                call.Notices.AddChange(key.Name);
            }

            call.Notices.Tell(by: null, hasFlushed: false);
        }
    }

    /// <summary>Holds a write back that finds the data at its bound: it waits for the evictor, once, and is refused
    /// when nothing could go. One that has waited for keys was let in before.</summary>
    /// <returns>Null when the write goes on.</returns>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private ExecuteOutcome? HoldForRoom(CommandFlags flags, RespWriter writer, CallTicket ticket)
    {
        if (ticket.HasRoom is null && data.Allowance.IsExhausted && !ticket.IsBlocked && !ticket.IsOfMaster)
        {
            ticket.Park();
            data.Allowance.Wait(ticket.ResumeAfterEviction);
            return ExecuteOutcome.Parked;
        }

        return ticket.HasRoom == false && (flags & CommandFlags.DenyOom) != 0
            ? Refuse(RespErrors.OutOfMemory, writer, ticket)
            : null;
    }

    /// <summary>Holds a call back that is known to need copies or a fence before it runs.</summary>
    /// <returns>Null when it goes on.</returns>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private ExecuteOutcome? HoldForPeers<TWork>(scoped ref TWork work, EngineCall call, RespWriter writer, CallTicket ticket)
        where TWork : struct, ICallWork, allows ref struct
    {
        if (ticket.Peers?.Surveys is { HasFailed: true })
        {
            return Refuse(PartOutOfReach, writer, ticket);
        }

        if (ticket is { WantsBarrier: true, Retry: CallRetry.TimedOut })
        {
            ticket.WantsBarrier = false;
            ticket.Peers?.Unlock();
        }

        if (ticket.Peers?.Fence is { } fence)
        {
            if (!fence.IsDecided)
            {
                // Something else has woken it, and the fence may be decided before it is parked again.
                ticket.Park();
                Interlocked.MemoryBarrier();
                if (fence.IsDecided)
                {
                    ticket.Resume();
                }

                return ExecuteOutcome.Parked;
            }

            if (fence.HasLapsed)
            {
                return Refuse(TooSlow, writer, ticket);
            }

            ticket.Peers.Token ??= (ticket.Token ?? new CausalToken()).With(fence);
        }

        if (ticket.Peers?.Snapshot?.TryComplete() == false)
        {
            ticket.Peers.Snapshot = null;
        }

        call.Needs.Clear();
        call.Footprint.Begin(ticket, work.Writes, work.RunsCommands, reads: (work.Flags & CommandFlags.RunsCommands) != 0);
        call.GlanceUse = ticket.Glances is null ? GlanceUse.None : work.GlanceUse;
        for (int i = 0; i < ticket.Peers?.ReadKeys.Count; i++)
        {
            call.RequireLease(ticket.Peers.ReadKeys[i].Name);
        }

        work.RequireLeases(call, ticket.KeyIndexes);
        return call.Needs.IsEmpty ? null : ParkForNeeds(call, writer, ticket);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static ExecuteOutcome TakeBack(
        EngineCall call, int mark, ReadOnlySpan<byte> error, RespWriter writer, CallTicket ticket)
    {
        call.TakeBack();
        writer.RollBackTo(mark);
        return Refuse(error, writer, ticket);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static ExecuteOutcome Refuse(ReadOnlySpan<byte> error, RespWriter writer, CallTicket ticket)
    {
        writer.Error(error);
        ticket.Finish();
        return ExecuteOutcome.Done;
    }

    /// <summary>Puts a call aside until what it missed is at hand.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private ExecuteOutcome ParkForNeeds(EngineCall call, RespWriter writer, CallTicket ticket)
    {
        ticket.Shards |= call.Needs.Shards;
        ticket.TakesLong = call.Needs.IsOfThread || ticket.Supplies.ReadsDirectly;
        return call.Needs.IsOfPeers ? ParkForPeers(call, writer, ticket) : ParkForData(call, ticket);
    }

    /// <summary>Lets a call that lacks copies first try to do without.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private bool TryParkForGlance<TWork>(scoped ref TWork work, EngineCall call, CallTicket ticket)
        where TWork : struct, ICallWork, allows ref struct
    {
        if (call.Needs.Unleased.Count is 0 or > Limits.KeysFetchedAheadMax || context.Cluster.Leases is not { Glances: true } ||
            ticket.Peers is not null || call.Needs.ForwardTo is not null || ticket.Glances is { ConcernCall: true } ||
            !call.Keys.MayGlance(work.GlanceUse))
        {
            return false;
        }

        ticket.Park();
        ticket.Glances = new SessionGlances(data, context, ticket);
        ticket.Glances.AddOwn(call.Needs.Unleased, work.GlanceUse);
        return true;
    }

    private ExecuteOutcome ParkForPeers(EngineCall call, RespWriter writer, CallTicket ticket)
    {
        if (call.Needs.ForwardTo is { } partition)
        {
            ticket.Finish();
            ticket.ForwardPartition = partition;
            return ExecuteOutcome.Forward;
        }

        PeerWaits peers = ticket.Peers ??= new PeerWaits(context.Cluster.Fences!, ticket.Resume, time);
        if (call.Needs.Fence is { } kind)
        {
            ticket.Park();
            peers.Lock(kind, call.Footprint.Partitions, call.Footprint.KeysToLock);
            return ExecuteOutcome.Parked;
        }

        if (call.Needs.Survey is { } query)
        {
            ticket.Park();
            peers.Survey(query);
            return ExecuteOutcome.Parked;
        }

        if (!peers.TryFetch())
        {
            return Refuse(TooSlow, writer, ticket);
        }

        if (call.Needs.IsFractured)
        {
            return ParkForSnapshot(call, ticket, peers);
        }

        var options = new FetchOptions(call.Footprint.Access, ticket.CanForward, call.Footprint.Token?.Clone());
        peers.HasAskedForPermit |= options.Access == KeyAccess.Write;
        ticket.Park();
        ticket.HasMissedCopies = peers.Fence is null;
        waits.Counts.AddParked(1);
        Interlocked.Increment(ref _fetchingCalls);
        context.Presence.Bring([.. call.Needs.Unleased, .. peers.Surveys?.ListedBehind(call.Needs.Unleased[^1]) ?? []], options, () =>
        {
            waits.Counts.AddParked(-1);
            ticket.Resume();
        });
        return ExecuteOutcome.Parked;
    }

    private ExecuteOutcome ParkForSnapshot(EngineCall call, CallTicket ticket, PeerWaits peers)
    {
        UsedKeys keys = call.Footprint.Keys;
        for (int i = 0; i < keys.Count; i++)
        {
            if (data.ShardOf(keys[i].Partition).IsCold(keys[i].Hash, keys[i].Name))
            {
                call.Needs.Add(new ColdKey(keys[i].Hash, keys[i].Partition, keys[i].Name.ToArray()));
            }
        }

        // A call that has outgrown its snapshot starts again on the live keys.
        bool hadSnapshot = peers.Snapshot is not null;
        (peers.ReadKeys, peers.Snapshot) = (keys.ToArray(), null);
        if (hadSnapshot || call.Needs.HasKeys || call.Footprint.Validation is not { } validation)
        {
            return ParkForData(call, ticket);
        }

        IReadSnapshot snapshot = TakeSnapshot(call.Footprint, validation);
        ticket.Park();
        peers.Repair(snapshot);
        return ExecuteOutcome.Parked;
    }

    private ExecuteOutcome ParkForData(EngineCall call, CallTicket ticket)
    {
        ticket.Park();
        if (call.Needs.IsAtHand)
        {
            ticket.Resume();
        }
        else if (call.Direct.TryStart(ticket.Supplies))
        {
            if (!call.Direct.IsActive)
            {
                // Many such calls may wait for one lock shard.
                ticket.Supplies.Unpin();
            }

            ticket.TakesLong = true;
            ticket.Resume();
        }
        else
        {
            waits.Counts.AddParked(1);
            Interlocked.Increment(ref _coldCalls);
            (ticket.AwaitsStore, ticket.HasMissedKeys) = (true, call.Needs.HasKeys);
            if (ticket.LoadsItself)
            {
                ticket.PendingLoad = reader.Defer(call.Needs.For(ticket));
            }
            else
            {
                reader.Ask(call.Needs.For(ticket), ticket.HasMissedKeys ? NextKeysOf(call, ticket) : []);
            }
        }

        return ExecuteOutcome.Parked;
    }

    private List<byte[]> NextKeysOf(EngineCall call, CallTicket ticket) =>
        ticket.NextKeys?.Invoke().ConvertAll(name => StoredName.Of(data.Databases.Spaces[call.Database ?? 0], name)) ?? [];

    [MethodImpl(MethodImplOptions.NoInlining)]
    private ExecuteOutcome BeginRead(LongRead read, RespWriter writer, CallTicket ticket)
    {
        ticket.ReleaseResources();
        ticket.Read = new RunningRead(read, writer.ProtocolVersion, ticket.RunAgain);
        return BlockForRead(ticket);
    }

    private ExecuteOutcome BlockForRead(CallTicket ticket)
    {
        ticket.Block(waits.Counts, [], time, Reply.WaitForKeys(timeoutMilliseconds: 0), state: null);
        return ExecuteOutcome.Parked;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private ExecuteOutcome AwaitRead(RunningRead read, RespWriter writer, CallTicket ticket)
    {
        if (ticket.IsRevoked)
        {
            return ticket.EndRevoked();
        }

        if (!read.HasEnded)
        {
            return ticket.Retry == CallRetry.TimedOut ? Refuse("ERR the command was cancelled"u8, writer, ticket) : BlockForRead(ticket);
        }

        ticket.Finish();
        read.WriteReply(writer);
        return ExecuteOutcome.Done;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private ExecuteOutcome ParkForKeys<TWork>(scoped ref TWork work, EngineCall call, CallTicket ticket, Reply wait)
        where TWork : struct, ICallWork, allows ref struct
    {
        var queues = new List<WaitQueue>();
        work.FindQueues(data, call, ticket.KeyIndexes, queues);

        // Right after a barrier, only the next millisecond can make more entries safe to return.
        bool hadBarrier = ticket.Peers?.Fence is not null;
        bool wantsBarrier = ticket.WantsBarrier = call is { AwaitsArrivals: true, Footprint: { IsFollowing: true, Validation: not null } } &&
            context.Cluster.UsesLocks;
        ticket.RunAgainAfter(time, wantsBarrier && hadBarrier ? 1 : call.AwaitedMilliseconds);
        ticket.Block(waits.Counts, queues, time, wait, call.WaitState, call.Condition);
        if (wantsBarrier && !hadBarrier)
        {
            ticket.RunAgain();
        }
        else if (call.AwaitsArrivals && !wantsBarrier)
        {
            waits.Arrivals.Add(ticket);
            context.Cluster.AskWriters?.Invoke();
        }

        return ExecuteOutcome.Parked;
    }
}
