using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Services;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Modules.RedisCluster;

/// <summary>CLUSTER SLOT-STATS: keys and costs of the slots that this node is the first owner of.</summary>
internal sealed class SlotStatistics(IClusterTopology cluster, IKeyspaceCalls keyspace, SlotCosts costs)
{
    private static readonly Metric[] OfKeys = [new("key-count", slot => slot.Keys)];

    private static readonly Metric[] OfKeysAndCosts =
    [
        .. OfKeys,
        new("cpu-usec", slot => slot.Cost.Microseconds),
        new("network-bytes-in", slot => slot.Cost.RequestBytes),
        new("network-bytes-out", slot => slot.Cost.ReplyBytes),
    ];

    private delegate IEnumerable<Figures> Choice(IEnumerable<Figures> slots);

    private Metric[] Metrics => costs.IsOn ? OfKeysAndCosts : OfKeys;

    public Reply Show(in CommandCall call) =>
        call.Args.Count == 5 && Ascii.EqualsIgnoreCase(call.Args[2], "SLOTSRANGE"u8) ? ShowRange(call)
        : Ascii.EqualsIgnoreCase(call.Args[2], "ORDERBY"u8) ? ShowOrdered(call)
        : Reply.Error(CommandErrors.SubcommandSyntax(call.Args));

    private Reply ShowRange(in CommandCall call)
    {
        if (!SlotNumber.TryParse(call.Args[3], out ushort first) || !SlotNumber.TryParse(call.Args[4], out ushort last))
        {
            return SlotNumber.Invalid;
        }

        return first > last
            ? Reply.Error($"ERR Start slot number {first} is greater than end slot number {last}")
            : AnswerLater(call, slots => slots.Where(slot => slot.Number >= first && slot.Number <= last));
    }

    private Reply ShowOrdered(in CommandCall call)
    {
        CommandArgs args = call.Args;
        string name = Encoding.ASCII.GetString(args[3]).ToLowerInvariant();
        if (Array.Find(Metrics, known => known.Name == name) is not { } metric)
        {
            return Reply.Error("ERR Unrecognized sort metric for ORDERBY."u8);
        }

        long limit = Limits.Slots;
        int sign = -1;
        (int limits, int orders) = (0, 0);
        for (int i = 4; i < args.Count; i++)
        {
            string word = Encoding.ASCII.GetString(args[i]).ToUpperInvariant();
            if (word is "ASC" or "DESC")
            {
                sign = word == "ASC" ? 1 : -1;
            }
            else if (word != "LIMIT" || ++i == args.Count)
            {
                return Reply.SyntaxError;
            }
            else if (!RedisNumber.TryParseInt64(args[i], out limit) || limit is < 1 or > Limits.Slots)
            {
                return Reply.Error($"ERR Limit has to lie in between 1 and {Limits.Slots} (maximum number of slots).");
            }

            if ((word == "LIMIT" ? ++limits : ++orders) > 1)
            {
                return Reply.Error("ERR Multiple filters of the same type are disallowed."u8);
            }
        }

        return AnswerLater(call, slots => slots.OrderBy(slot => sign * metric.Of(slot)).Take((int)limit));
    }

    private Reply AnswerLater(in CommandCall call, Choice choose)
    {
        ((IClientSession)call.Session).ReplyLater(AnswerAsync(choose, call.Writer.ProtocolVersion));
        return Reply.None;
    }

    private async Task<byte[]> AnswerAsync(Choice choose, int protocolVersion)
    {
        var writer = new RespWriter { ProtocolVersion = protocolVersion };
        try
        {
            long[] keys = await SlotKeys.CountAsync(keyspace);
            IEnumerable<Figures> own = SlotRanges.OfSelf(cluster.View)
                .Select(slot => new Figures(slot, keys[slot], costs[slot]));
            Write(writer, [.. choose(own)], Metrics);
        }
        catch (Exception e) when (e is StorageException or ObjectDisposedException)
        {
            writer.Error(RespErrors.StorageFailed);
        }

        return writer.Written.ToArray();
    }

    private static void Write(RespWriter writer, Figures[] slots, Metric[] metrics)
    {
        writer.Array(slots.Length);
        foreach (Figures slot in slots)
        {
            writer.Array(2);
            writer.Integer(slot.Number);
            writer.Map(metrics.Length);
            foreach (Metric metric in metrics)
            {
                writer.Bulk(metric.Name);
                writer.Integer(metric.Of(slot));
            }
        }
    }

    private sealed record Metric(string Name, Func<Figures, long> Of);

    private readonly record struct Figures(int Number, long Keys, CallCost Cost);
}
