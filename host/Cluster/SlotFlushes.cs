using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Host.Builtins;
using Marekvs.Host.Commands;

namespace Marekvs.Host.Cluster;

/// <summary>SFLUSH and CLUSTER FLUSHSLOT. Each is one DEL of the keys that this node has in the slots: they go on all
/// nodes, and what others write meanwhile stays.</summary>
internal sealed class SlotFlushes(ServerContext server)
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
            SlotRanges.OfSelf(server.Cluster.View).Where(slot => asked.Contains(slot) && server.Cluster.Holds(slot)));
        Delete(call, own);
        List<(int First, int Last)> ranges = own.Ranges();
        call.Writer.Array(ranges.Count);
        foreach ((int first, int last) in ranges)
        {
            call.Writer.Array(2);
            call.Writer.Integer(first);
            call.Writer.Integer(last);
        }

        return Reply.Written;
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

        if (!server.Cluster.Holds(slot))
        {
            return server.ViewFor(call.Session).Redirect(slot);
        }

        int selected = call.Database;
        var slots = new SlotSet(slot);
        for (int database = 0; database < call.Keyspace.Databases; database++)
        {
            if (call.Keyspace.CountKeys(database) > 0)
            {
                call.Keyspace.Database = database;
                Delete(call, slots);
            }
        }

        call.Keyspace.Database = selected;
        return Reply.Ok;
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

    private static void Delete(in CommandCall call, SlotSet slots)
    {
        List<byte[]> names = [];
        SlotKeys.Visit(call.Keyspace, slots, names.Add);
        foreach (byte[] name in names)
        {
            if (call.Open(name).Delete())
            {
                call.Keyspace.Notify(KeyspaceEvents.Generic, "del", name);
            }
        }
    }
}
