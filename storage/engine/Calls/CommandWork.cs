using System.Runtime.CompilerServices;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Storage.Engine;

/// <summary>A single command.</summary>
internal readonly ref struct CommandWork(CommandSpec command, CommandArgs args) : ICallWork
{
    private readonly CommandArgs _args = args;

    public CommandFlags Flags => command.Flags;

    public bool Writes => command.Has(CommandFlags.Write) ||
        (command.Flags & (CommandFlags.RunsCommands | CommandFlags.ReadOnly)) == CommandFlags.RunsCommands;

    public bool RunsCommands => command.Has(CommandFlags.RunsCommands);

    public bool OnlyDeletes => command.OnlyDeletes;

    public bool FreesSpace => WriteRefusals.FreesSpace(command);

    public bool CanRunAgain => command.CanRunAgain;

    public GlanceUse GlanceUse => SessionGlances.UseBy(command, _args);

    public ReadOnlySpan<byte> FindRefusal(WriteRefusals refusals, CallTicket ticket) =>
        command.Has(CommandFlags.Write) ? refusals.Find(FreesSpace, ticket) : [];

    public ulong FindShards(ShardLocks locks, List<int> indexes, ref KeysAhead ahead) =>
        locks.Of(command, _args, indexes, ref ahead);

    public bool HoldBack(ShardLocks locks, ulong mask, EngineCall call, CallTicket ticket) =>
        locks.HoldBack(mask, command, _args, call.Names, call.Space, ticket);

    public void RequireLeases(EngineCall call, List<int> indexes)
    {
        // Other handlers open all their keys in the first run; a script stops at the first that is missing.
        if (!RunsCommands)
        {
            return;
        }

        indexes.Clear();
        command.Keys.TryFind(_args, indexes);
        foreach (int index in indexes)
        {
            call.RequireLease(call.NameOf(_args[index]));
        }

        call.RequireFence();
    }

    public Reply Run(EngineCall call, ISession session, RespWriter writer, CallRetry retry)
    {
        call.BeginCommand(command, _args);
        var invocation = new CommandCall(command, _args, call, writer, session, retry);
        Reply reply = Reply.None;
        bool isLarge = false;
        try
        {
            reply = call.Run(command, invocation);
        }
        catch (LargeResultException)
        {
            // What it has written is rolled back, and so must not count against the limit.
            call.Effects.Limit.End();
            isLarge = true;
        }

        if (call.Needs.HasKeys && !MayAccessValues())
        {
            call.Needs.SkipValues();
        }

        call.EndCommand(command, _args);
        if (isLarge && call.Needs.IsEmpty)
        {
            // Only now is it known that the command runs on this node, and sees the writes that precede it.
            (call.Ticket!.WantsBuild, call.Ticket.Seed) = (true, (ulong)call.Random.Next());
            call.RunElsewhere();
        }

        return reply;
    }

    public void FindQueues(KeyspaceData data, EngineCall call, List<int> indexes, List<WaitQueue> queues)
    {
        indexes.Clear();
        command.Keys.TryFind(_args, indexes);
        foreach (int index in indexes)
        {
            byte[] name = call.NameOf(_args[index]).ToArray();
            queues.Add(data.ShardOf(name).Waiters.QueueOf(name));
        }
    }

    public void Track(ISession session)
    {
        if (command.Has(CommandFlags.ReadOnly))
        {
            session.Track(command, _args);
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private bool MayAccessValues() => RunsCommands || command.Keys.FirstUse == KeyUse.None ||
        ((command.Keys.UseFinder?.Invoke(_args) ?? (command.Keys.FirstUse | command.Keys.RestUse)) & KeyUse.Access) != 0;
}
