using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Host.Commands;
using Marekvs.Host.Connections;
using Marekvs.Host.Resp;

namespace Marekvs.Host.Routing;

/// <summary>
/// Finds the commands of a pipeline that go along with one that is sent to its owner.
/// <para>They are writes of one key that wait for nothing. The node admits all such commands or none, but for the rules of the
/// user, so what was decided for the first holds for the others. They end before the first command for another owner, since only
/// one node can keep an order without a round trip between them.</para>
/// </summary>
/// <param name="router">The way to other nodes.</param>
/// <param name="self">This node's number.</param>
/// <param name="here">Tells what is routed, and brings copies.</param>
/// <param name="table">The commands.</param>
/// <param name="isParallel">Whether those for other owners go along too, and only the order for each key is kept.</param>
internal sealed class PipelineRoutes(ICommandRouter router, ushort self, RoutedExecutor here, CommandTable table, bool isParallel)
{
    /// <summary>Sends a command together with those behind it.</summary>
    /// <param name="session">Who sent them.</param>
    /// <param name="first">The command.</param>
    /// <param name="behind">What the client has sent behind it.</param>
    /// <returns>Null when none goes along, and nothing was sent.</returns>
    public RoutedPipeline? TrySend(Session session, in FirstCommand first, ReadOnlySpan<byte> behind)
    {
        int room = Limits.RoutedPipelineBytesMax - first.Command.Arguments.Length;
        if (behind.IsEmpty || room <= 0 || !MayGoAlong(session.LastCommand!.Spec))
        {
            return null;
        }

        var pipeline = new RoutedPipeline();
        pipeline.Add(first.Owner, first.Command, first.Copied);
        var reader = new RespReader();
        reader.SetLimits(session.Clients.Settings.ProtoMaxBulkLength, isTrusted: true);
        AddFollowers(pipeline, session, first, reader, behind[..Math.Min(behind.Length, room)]);
        reader.Close();
        if (pipeline.Count == 1)
        {
            return null;
        }

        pipeline.Send(router);
        return pipeline;
    }

    private static bool MayGoAlong(CommandSpec command) => RoutingRules.HasOneKey(command) && command.Has(CommandFlags.Write) &&
        !command.Has(CommandFlags.Blocking | CommandFlags.RunsCommands);

    private void AddFollowers(RoutedPipeline pipeline, Session session, in FirstCommand first, RespReader reader, ReadOnlySpan<byte> behind)
    {
        // Asked once for each partition: owners may change meanwhile, and the commands of a key have to stay together.
        var owners = new Dictionary<ushort, ushort> { [first.Command.Partition!.Value] = first.Owner };
        for (int at = 0; pipeline.Count < Limits.RoutedPipelineCommandsMax && reader.Read(behind, ref at) == ReadStatus.Command;)
        {
            CommandArgs args = reader.Args(behind);
            if (FindFollower(session, args) is not { } command)
            {
                return;
            }

            ushort partition = first.IsLed ? OneLead.Partition : RoutingRules.OnlyPartitionOf(command, args)!.Value;
            if (!owners.TryGetValue(partition, out ushort owner))
            {
                owners[partition] = owner = router.SoftOwnerOf(partition);
            }

            if (owner != first.Owner && !isParallel)
            {
                return;
            }

            if (owner == self || owner == 0)
            {
                pipeline.AddOwn();
                continue;
            }

            pipeline.Add(
                owner,
                first.Command with { Arguments = RoutedArguments.Write(args, session.Database), Partition = partition },
                here.WhenCopied(session.Database, command, args));
        }
    }

    private CommandSpec? FindFollower(Session session, CommandArgs args) =>
        table.FindOffered(args, out _) is { MayBeRouted: true, Spec: var command } entry && command.Accepts(args.Count) &&
        MayGoAlong(command) && here.Looks(command, args) &&
        ((session.Flags & SessionFlags.Restricted) == 0 || session.User.Rules.Check(entry, args, session.Database).IsNone)
            ? command
            : null;
}

/// <summary>A command that is about to be sent.</summary>
/// <param name="Owner">Where to.</param>
/// <param name="Command">The command.</param>
/// <param name="Copied">What it waits for; see <see cref="CopyingCall"/>.</param>
/// <param name="IsLed">Whether that node is the one lead, which runs all such commands.</param>
internal readonly record struct FirstCommand(ushort Owner, RoutedCommand Command, Task? Copied, bool IsLed);
