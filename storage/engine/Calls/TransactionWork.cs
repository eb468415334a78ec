using System.Collections.Immutable;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The commands of a transaction: one visit to the shards of all their keys, one entry in the journal. A command that
/// fails takes back its own changes alone.
/// </summary>
internal readonly struct TransactionWork(Transaction transaction, TimeProvider time) : ICallWork
{
    public CommandFlags Flags => transaction.Grows ? CommandFlags.DenyOom : CommandFlags.None;

    public bool Writes => transaction.MayWrite;

    public GlanceUse GlanceUse => GlanceUse.None;

    public bool RunsCommands => true;

    public bool OnlyDeletes => transaction.OnlyDeletes;

    public bool FreesSpace => transaction.FreesSpace;

    public bool CanRunAgain => transaction.CanRunAgain;

    public ReadOnlySpan<byte> FindRefusal(WriteRefusals refusals, CallTicket ticket) =>
        transaction.Writes ? refusals.Find(FreesSpace, ticket) : [];

    public ulong FindShards(ShardLocks locks, List<int> indexes, ref KeysAhead ahead)
    {
        ulong mask = 0;
        for (int i = 0; i < transaction.Count; i++)
        {
            mask |= locks.Of(transaction.CommandAt(i), transaction.ArgsAt(i), indexes, ref ahead);
        }

        foreach (KeyWatch watch in transaction.Watches)
        {
            mask |= locks.Of(watch.Name);
        }

        foreach (ExpectedKey key in transaction.Expected)
        {
            mask |= locks.Of(key.Name);
        }

        return mask;
    }

    public bool HoldBack(ShardLocks locks, ulong mask, EngineCall call, CallTicket ticket)
    {
        for (int i = 0; i < transaction.Count; i++)
        {
            if (locks.HoldBack(mask, transaction.CommandAt(i), transaction.ArgsAt(i), call.Names, call.Space, ticket))
            {
                return true;
            }
        }

        return false;
    }

    /// <inheritdoc/>
    /// <remarks>Watched keys are among them: what changed while there was no lease is noticed when they are brought in.
    /// </remarks>
    public void RequireLeases(EngineCall call, List<int> indexes)
    {
        for (int i = 0; i < transaction.Count; i++)
        {
            CommandArgs args = transaction.ArgsAt(i);
            indexes.Clear();
            if (!call.BlindWrites.Allows(transaction.CommandAt(i), args))
            {
                transaction.CommandAt(i).Keys.TryFind(args, indexes);
            }

            foreach (int index in indexes)
            {
                call.RequireLease(call.NameOf(args[index]));
            }

            call.Footprint.Add(transaction.CommandAt(i), args);
        }

        foreach (KeyWatch watch in transaction.Watches)
        {
            call.RequireLease(watch.Name);
            call.Footprint.AddRead();
        }

        foreach (ExpectedKey key in transaction.Expected)
        {
            call.RequireLease(key.Name);
            call.Footprint.AddRead();
        }

        call.RequireFence();
    }

    public Reply Run(EngineCall call, ISession session, RespWriter writer, CallRetry retry)
    {
        if (!IsAsWatched(call))
        {
            // Whether it is cannot be told before all that is missing is there.
            transaction.IsAborted = call.Needs.IsEmpty;
            return Reply.NilArray;
        }

        ImmutableDictionary<Type, object> state = session.State;
        bool isComplete = false;
        try
        {
            RunSteps(call, session, writer);
            isComplete = call.Needs.IsEmpty;
        }
        finally
        {
            if (!isComplete && session.State != state)
            {
                session.State = state;
            }
        }

        return Reply.Written;
    }

    public void FindQueues(KeyspaceData data, EngineCall call, List<int> indexes, List<WaitQueue> queues) =>
        throw new InvariantException("a command in a transaction does not wait");

    public void Track(ISession session)
    {
        // The call has noted what each command read.
    }

    private bool IsAsWatched(EngineCall call)
    {
        foreach (KeyWatch watch in transaction.Watches)
        {
            if (watch.HasChangedBy(call.Moment.Passed) || (watch.Existed && call.Flushes.AwaitsSweep(watch.Name)))
            {
                return false;
            }
        }

        bool isExpected = true;
        foreach (ExpectedKey key in transaction.Expected)
        {
            isExpected &= call.DigestOf(call.OpenStored(key.Name)) == key.Digest;
        }

        return isExpected;
    }

    private void RunSteps(EngineCall call, ISession session, RespWriter writer)
    {
        writer.Array(transaction.Count);
        for (int i = 0; i < transaction.Count && call.Needs.IsEmpty; i++)
        {
            if (transaction.ReplyAt(i) is { } reply)
            {
                writer.Raw(reply);
            }
            else
            {
                RunStep(call, i, session, writer);
                while (call.Direct.IsActive && call.Needs.IsOfStore)
                {
                    // Another run of the transaction would repeat all its direct reads.
                    call.Direct.SupplyNow(call.Ticket!);
                    RunStep(call, i, session, writer);
                }
            }
        }
    }

    private void RunStep(EngineCall call, int index, ISession session, RespWriter writer)
    {
        CommandSpec command = transaction.CommandAt(index);
        long started = time.GetTimestamp();
        int mark = writer.Length;
        object? found = transaction.FoundAt(index);
        call.BeginCommand(command, transaction.ArgsAt(index));
        if (!call.TryRun(command, transaction.ArgsAt(index), session, writer, ref found, out Reply answer))
        {
            return;
        }

        writer.Write(answer);
        transaction.Conclude(index, found, writer.Written[mark..], time.GetTimestamp() - started);
    }
}
