using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.RedisCluster;

/// <summary>
/// CLUSTERSCAN. A node that holds all that is asked for walks through it alone; otherwise the scan follows a
/// <see cref="ScanRoute"/>. A position means something only to the process that gave it, and a place on the route only
/// while owners stay. The cursor's fingerprint tells both, and where it does not fit the scan begins again: keys may come
/// twice, and none is left out.
/// </summary>
internal sealed class ClusterScan(IClusterTopology cluster, string runId)
{
    private static readonly SlotSet AllSlots = new(Enumerable.Range(0, Limits.Slots));

    private readonly string _process = runId[..10];
    private volatile ScanRoute? _route;

    public Reply Scan(in CommandCall call)
    {
        if (!ClusterCursor.TryParse(call.Args[1], out ClusterCursor cursor))
        {
            return Reply.Error("ERR Invalid cursor"u8);
        }

        if (TakeSlot(call.Args, out int? slot, out ArgumentRange[] others) is { } mistake)
        {
            return Reply.Error($"ERR {mistake}");
        }

        var rest = new CommandArgs(call.Args.Bytes, others);
        if (!ScanOptions.TryParse(rest, 2, takesType: true, takesNoValues: false, out ScanOptions options, out Reply error))
        {
            return error;
        }

        string type = Encoding.UTF8.GetString(options.TypeName);
        if (!call.Keyspace.Types.Any(known => IsOfType(known, type)))
        {
            return Reply.Error($"ERR unknown type name '{type}'");
        }

        var wanted = new Wanted(AllSlots, options.Pattern.ToArray(), type, options.Count);
        return slot is null ? ScanAll(call, cursor, wanted) : ScanSlot(call, cursor, wanted, slot.Value);
    }

    private Reply ScanSlot(in CommandCall call, ClusterCursor cursor, Wanted wanted, int slot)
    {
        if (cursor != ClusterCursor.Start && cursor.Slot != slot)
        {
            return Reply.Error("ERR Cursor slot mismatch with SLOT argument"u8);
        }

        // Clients send the cursor 0 anywhere, and the next one to the slot's owner.
        if (cursor == ClusterCursor.Start)
        {
            return Answer(call, new ClusterCursor("0", slot, 0), []);
        }

        wanted = wanted with { Slots = new SlotSet(slot), Count = Math.Max(wanted.Count, SlotKeys.Step) };
        return cluster.Holds(slot)
            ? Walk(call, Resumed(cursor, $"s{_process}"), wanted, ClusterCursor.Start)
            : cluster.ViewFor(call.Session).Redirect(slot);
    }

    private Reply ScanAll(in CommandCall call, ClusterCursor cursor, Wanted wanted)
    {
        ClusterView view = cluster.View;
        ScanRoute route = _route is { } known && ReferenceEquals(known.View, view) ? known : _route = new ScanRoute(view);
        if (Holds(AllSlots))
        {
            return Walk(call, Resumed(cursor, _process) with { Slot = route.Entrance }, wanted, ClusterCursor.Start);
        }

        if (!cursor.Fingerprint.StartsWith(route.Fingerprint, StringComparison.Ordinal))
        {
            return Answer(call, new ClusterCursor(route.Fingerprint, 0, 0), []);
        }

        if (!route.Own.Contains(cursor.Slot) || !Holds(route.Own))
        {
            return cluster.ViewFor(call.Session).Redirect(cursor.Slot);
        }

        ClusterCursor then = route.NextEntrance is int next ? new(route.Fingerprint, next, 0) : ClusterCursor.Start;
        return Walk(call, Resumed(cursor, route.Fingerprint + _process), wanted with { Slots = route.Own }, then);
    }

    /// <summary>Whether this node has complete copies of some whole partitions.</summary>
    private bool Holds(SlotSet slots)
    {
        for (int slot = 0; slot < Limits.Slots; slot += SlotRanges.SlotsPerPartition)
        {
            if (slots.Contains(slot) && !cluster.Holds(slot))
            {
                return false;
            }
        }

        return true;
    }

    private static ClusterCursor Resumed(ClusterCursor cursor, string fingerprint) =>
        cursor.Fingerprint == fingerprint ? cursor : new ClusterCursor(fingerprint, cursor.Slot, 0);

    private static Reply Walk(in CommandCall call, ClusterCursor at, Wanted wanted, ClusterCursor afterLast)
    {
        List<byte[]> names = [];
        ulong position = call.Keyspace.ScanKeys(at.Position, wanted.Count, (name, type) =>
        {
            if (wanted.Slots.Contains(KeyAddress.SlotOf(name)) && IsOfType(type, wanted.Type) &&
                (wanted.Pattern is [(byte)'*'] || GlobPattern.Matches(wanted.Pattern, name)))
            {
                names.Add(name.ToArray());
            }
        });
        return Answer(call, position == 0 ? afterLast : at with { Position = position }, names);
    }

    private static Reply Answer(in CommandCall call, ClusterCursor next, List<byte[]> names)
    {
        call.Writer.Array(2);
        call.Writer.Bulk(next.ToString());
        call.Writer.Array(names.Count);
        foreach (byte[] name in names)
        {
            call.Writer.Bulk(name);
        }

        return Reply.Written;
    }

    private static bool IsOfType(KeyType type, string name) =>
        name.Length == 0 || type.Name.Equals(name, StringComparison.OrdinalIgnoreCase);

    /// <summary>Takes the option SLOT out of the command; what is left are the arguments of SCAN.</summary>
    /// <returns>Null, or what is wrong.</returns>
    private static string? TakeSlot(CommandArgs args, out int? slot, out ArgumentRange[] others)
    {
        (slot, others) = (null, args.Ranges.ToArray());
        for (int i = 2; i + 1 < args.Count; i += 2)
        {
            if (!Ascii.EqualsIgnoreCase(args[i], "SLOT"u8))
            {
                continue;
            }

            if (slot is not null)
            {
                return "SLOT option can only be specified once";
            }

            if (!SlotNumber.TryParse(args[i + 1], out ushort number))
            {
                return SlotNumber.Mistake;
            }

            slot = number;
            others = [.. args.Ranges[..i], .. args.Ranges[(i + 2)..]];
        }

        return null;
    }

    private sealed record Wanted(SlotSet Slots, byte[] Pattern, string Type, long Count);
}
