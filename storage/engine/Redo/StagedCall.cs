using System.Collections.Immutable;
using System.Runtime.ExceptionServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Storage.Engine.Execution;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>Runs the commands of a transaction or script on staged keys, as the handler of one sliced command.</summary>
/// <param name="live">The call of that handler.</param>
/// <param name="session">The client's session. It may be used only while its connection waits for the handler.</param>
internal sealed class StagedCall(SlicedCall live, ISession session) : StagedKeyspace(live)
{
    private readonly List<Action> _undos = [];
    private readonly List<(CommandSpec Command, KeptArguments Args)> _tracked = [];

    // A script's interpreter must not see an exception, so it is thrown when the script has returned.
    private ExceptionDispatchInfo? _failure;

    // The depth of a command that is not nested.
    private int _topDepth;

    public override bool IsNested => Step.Depth > _topDepth;

    public override bool IsSliced => Step.IsSliced;

    public override bool HasRunInSlices => Step.HasRunInSlices;

    public override object? WaitState { get; set; }

    public override object? Found { get; set; }

    public void Run(Transaction transaction, RespWriter writer) => Run(() =>
    {
        transaction.IsAborted = transaction.Watches.Any(Live.ReserveAndFindChanged) || transaction.Expected.Any(Live.ReserveAndFindChanged);
        if (transaction.IsAborted)
        {
            writer.Write(Reply.NilArray);
            return;
        }

        writer.Array(transaction.Count);
        for (int i = 0; i < transaction.Count; i++)
        {
            if (transaction.ReplyAt(i) is { } settled)
            {
                writer.Raw(settled);
                continue;
            }

            (long started, int mark, object? found) = (Live.Services.Time.GetTimestamp(), writer.Length, transaction.FoundAt(i));
            Reply reply = Run(transaction.CommandAt(i), transaction.ArgsAt(i), session, writer, ref found);
            _failure?.Throw();
            writer.Write(reply);
            transaction.Conclude(i, found, writer.Written[mark..], Live.Services.Time.GetTimestamp() - started);
        }
    });

    public void Run(CommandSpec script, KeptArguments args, RespWriter writer) => Run(() =>
    {
        _topDepth = 1;
        object? found = null;
        writer.Write(Run(script, args.Value, session, writer, ref found));
        _failure?.Throw();
    });

    public override bool TryRun(CommandSpec command, CommandArgs args, ISession session, RespWriter writer, out Reply reply)
    {
        reply = Reply.None;
        try
        {
            object? found = null;
            reply = _failure is null ? Run(command, args, session, writer, ref found) : reply;
        }
#pragma warning disable CA1031 // It is thrown again.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            _failure ??= ExceptionDispatchInfo.Capture(failure);
        }

        return _failure is null;
    }

    public override bool TryRunInSlices() => !Step.IsSliced && (Step.RunsAgain = true);

    public override void RunAgainAfterSlices() => Step.RunsAgain = true;

    public override void RunElsewhere() => _failure ??= ExceptionDispatchInfo.Capture(new NotStageableException());

    public override void TakeBackAll()
    {
        EndLayers(outer: null);
        Live.Notices.TakeBackTo(Step.Events);
        Undo(kept: Step.Undos);
    }

    public override void OnTakeBack(Action undo) => _undos.Add(undo);

    public override void AfterCommit(Action effect) => Live.AfterCommit(effect);

    /// <summary>The redo file is synced in any case.</summary>
    public override void SyncBeforeReply()
    {
    }

    /// <summary>A nested command does not wait.</summary>
    public override void AwaitArrivals()
    {
    }

    public override void AwaitTime(long milliseconds)
    {
    }

    public override bool Notifies(KeyspaceEvents events) => Live.Notifies(events);

    public override void Notify(KeyspaceEvents eventClass, string eventName, ReadOnlySpan<byte> name) => Live.Notify(eventClass, eventName, name);

    public override void NotifySubkeys(KeyspaceEvents eventClass, string eventName, ReadOnlySpan<byte> name, IReadOnlyList<byte[]> subkeys) =>
        Live.NotifySubkeys(eventClass, eventName, name, subkeys);

    private void Run(Action commands)
    {
        ImmutableDictionary<Type, object> state = session.State;
        try
        {
            commands();
            WriteRedo();
            if (Live.HasConflict)
            {
                throw new KeyVanishedException();
            }

            Live.AfterReply = _tracked.Count > 0 ? InvalidateReads : null;
        }
        catch
        {
            session.State = state;
            Undo(kept: 0);
            if (Live.HasConflict)
            {
                // Reads that disagree can make a handler fail in any way.
                throw new KeyVanishedException();
            }

            throw;
        }
    }

    /// <summary>The client must not cache what it has read: the keys were released before it gets the reply.</summary>
    private void InvalidateReads()
    {
        _tracked.ForEach(read => session.Track(read.Command, read.Args.Value));
        var notices = new CallNotices(Live.Services.Notifications);
        foreach (byte[] name in Names)
        {
            notices.AddChange(name);
        }

        notices.Tell(by: null, hasFlushed: false);
    }

    /// <summary>Runs a command, and again if its handler asks for slices. An error rolls back what it did, except the commands that it ran.</summary>
    private Reply Run(CommandSpec command, CommandArgs args, ISession caller, RespWriter writer, scoped ref object? found)
    {
        (StagedStep outer, int? database, int mark) = (Step, Database, writer.Length);
        CallRetry retry = command.Has(CommandFlags.Blocking) ? CallRetry.TimedOut : CallRetry.None;
        for (StagedStep? last = null; ; writer.RollBackTo(mark))
        {
            bool isSliced = last is { IsSliced: false };
            Step = last = new StagedStep(outer.Depth + 1, Live.Notices.Count, _undos.Count)
            {
                IsReading = command.Has(CommandFlags.ReadOnly),
                IsSliced = isSliced,
                HidesOwnWrites = isSliced && command.Slicing != Slicing.Elements,
                HasRunInSlices = last is { IsSliced: true },
            };
            RenewDot();
            (Found, found) = (found, Found);
            Reply reply = command.Run(new CommandCall(command, args, this, writer, caller, retry));
            (Found, found) = (found, Found);
            Invariant.That(reply.Kind != ReplyKind.Wait, "a command that another runs does not wait");
            if (_failure is not null)
            {
                return Reply.None;
            }

            bool runsOthers = command.Has(CommandFlags.RunsCommands);
            bool isRolledBack = (reply.IsError && !runsOthers) || last is { RunsAgain: true, IsSliced: false };
            if (isRolledBack)
            {
                TakeBackAll();
            }

            EndLayers(outer);
            (Step, Database) = (outer, runsOthers || isRolledBack || last.RunsAgain ? database : Database);
            if (reply.IsError)
            {
                writer.RollBackTo(mark);
            }

            if (session.TracksReads && last.IsReading)
            {
                _tracked.Add((command, new KeptArguments(args)));
            }

            if (!last.RunsAgain || (reply.IsError && isSliced))
            {
                return reply;
            }
        }
    }

    private void Undo(int kept)
    {
        for (int i = _undos.Count - 1; i >= kept; i--)
        {
            _undos[i]();
            _undos.RemoveAt(i);
        }
    }
}
