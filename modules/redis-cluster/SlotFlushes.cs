using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.RedisCluster;

/// <summary>SFLUSH and CLUSTER FLUSHSLOT. Each is one DEL of the keys that this node has in the slots: they go on all
/// nodes, and what others write meanwhile stays. Too many keys or counters for one call are left to a <see cref="SlotSweep"/>.</summary>
internal sealed class SlotFlushes(IClusterTopology cluster, IKeyspaceCalls calls, IBackgroundTasks tasks)
{
    /// <summary>Empties those of some slots that this node is the first owner of, in the selected database.</summary>
    public Reply FlushRanges(in CommandCall call)
    {
        CommandArgs args = call.Args;
        int end = IsMode(args[args.Count - 1]) ? args.Count - 1 : args.Count;
        if (end % 2 == 0)
        {
            return Reply.Error(CommandErrors.WrongArity("sflush"));
        }

        var asked = new SlotSet();
        for (int i = 1; i < end; i += 2)
        {
            if (AddRange(asked, args[i], args[i + 1]) is { } mistake)
            {
                return Reply.Error($"ERR {mistake}");
            }
        }

        var own = new SlotSet(
            SlotRanges.OfSelf(cluster.View).Where(slot => asked.Contains(slot) && cluster.Holds(slot)));
        var reply = new RespWriter();
        List<(int First, int Last)> ranges = own.Ranges();
        reply.Array(ranges.Count);
        foreach ((int first, int last) in ranges)
        {
            reply.Array(2);
            reply.Integer(first);
            reply.Integer(last);
        }

        return Delete(call, own, [call.Database], reply.Written.ToArray());
    }

    /// <summary>Empties a slot in all databases.</summary>
    public Reply FlushSlot(in CommandCall call)
    {
        if (call.Args.Count > 4)
        {
            return Reply.Error(CommandErrors.SubcommandSyntax(call.Args));
        }

        if (!SlotNumber.TryParse(call.Args[2], out ushort slot))
        {
            return SlotNumber.Invalid;
        }

        if (call.Args.Count == 4 && !IsMode(call.Args[3]))
        {
            return Reply.SyntaxError;
        }

        if (!cluster.Holds(slot))
        {
            return cluster.ViewFor(call.Session).Redirect(slot);
        }

        KeyspaceCall keyspace = call.Keyspace;
        int[] databases = [.. Enumerable.Range(0, keyspace.Databases).Where(database => keyspace.CountKeys(database) > 0)];
        return Delete(call, new SlotSet(slot), databases, [.. "+OK\r\n"u8]);
    }

    private static string? AddRange(SlotSet slots, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        if (!SlotNumber.TryParse(from, out ushort first) || !SlotNumber.TryParse(to, out ushort last))
        {
            return SlotNumber.Mistake;
        }

        for (int slot = first; slot <= last; slot++)
        {
            if (!slots.Add(slot))
            {
                return $"Slot {slot} specified multiple times";
            }
        }

        return first > last ? $"start slot number {first} is greater than end slot number {last}" : null;
    }

    private static bool IsMode(ReadOnlySpan<byte> word) =>
        Ascii.EqualsIgnoreCase(word, "SYNC"u8) || Ascii.EqualsIgnoreCase(word, "ASYNC"u8);

    private Reply Delete(in CommandCall call, SlotSet slots, int[] databases, byte[] reply)
    {
        KeyspaceCall keyspace = call.Keyspace;
        IClientSession? waiting = call.IsNested ? null : call.Session as IClientSession;
        long room = waiting is null ? long.MaxValue : keyspace.WorkingBytes;
        int selected = call.Database;
        List<(int Database, byte[] Name)> keys = [];
        foreach (int database in databases)
        {
            keyspace.Database = database;
            SlotKeys.Visit(calls, keyspace, slots, name =>
            {
                room -= SlotSweep.BytesPerKey + name.Length;
                if (room >= 0)
                {
                    keys.Add((database, name));
                }
            });
        }

        bool isDone = room >= 0;
        for (int i = 0; isDone && i < keys.Count; i++)
        {
            keyspace.Database = keys[i].Database;
            SlotSweep.Delete(keyspace, keys[i].Name);
        }

        keyspace.Database = selected;
        if (!isDone)
        {
            var sweep = new SlotSweep(calls, slots, waiting!);
            keyspace.AfterCommit(() => waiting!.ReplyLater(tasks.Run(async stop => await sweep.RunAsync(databases, stop) ?? reply)));
            return Reply.None;
        }

        call.Writer.Raw(reply);
        return Reply.Written;
    }
}
