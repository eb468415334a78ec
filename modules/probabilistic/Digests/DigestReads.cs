using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Probabilistic.Common;
using static Marekvs.Modules.Probabilistic.Common.Arguments;

namespace Marekvs.Modules.Probabilistic.Digests;

/// <summary>The handlers of the TDIGEST.* commands that only read.</summary>
internal static class DigestReads
{
    // What Redis counts for its structures.
    private const int Overhead = 80;
    private const int CentroidBytes = 16;

    private delegate double Answer(Distribution distribution, ReadOnlySpan<byte> argument);

    public static Reply Min(in CommandCall call) => Write(call, ReadRange(call).Min);

    public static Reply Max(in CommandCall call) => Write(call, ReadRange(call).Max);

    public static Reply Quantile(in CommandCall call) => WriteEach(call, static (distribution, argument) =>
        Real(argument, "ERR T-Digest: error parsing quantile") is >= 0 and <= 1 and double quantile
            ? distribution.ValueAt(quantile * distribution.Weight)
            : throw new SketchException("ERR T-Digest: quantile should be in [0,1]"));

    public static Reply Cdf(in CommandCall call) =>
        WriteEach(call, static (distribution, argument) => distribution.RankOf(Real(argument, "ERR T-Digest: error parsing cdf")) / distribution.Weight);

    public static Reply ByRank(in CommandCall call) => WriteEach(call, static (distribution, argument) => ValueAt(distribution, argument, isReverse: false));

    public static Reply ByReverseRank(in CommandCall call) => WriteEach(call, static (distribution, argument) => ValueAt(distribution, argument, isReverse: true));

    public static Reply Rank(in CommandCall call) => WriteRanks(call, isReverse: false);

    public static Reply ReverseRank(in CommandCall call) => WriteRanks(call, isReverse: true);

    public static Reply TrimmedMean(in CommandCall call)
    {
        Distribution distribution = Load(call);
        double low = Real(call.Args[2], "ERR T-Digest: error parsing low_cut_percentile");
        double high = Real(call.Args[3], "ERR T-Digest: error parsing high_cut_percentile");
        return low is < 0 or > 1 || high is < 0 or > 1 ? Reply.Error("ERR T-Digest: low_cut_percentile and high_cut_percentile should be in [0,1]"u8)
            : low >= high ? Reply.Error("ERR T-Digest: low_cut_percentile should be lower than high_cut_percentile"u8)
            : Write(call, distribution.TrimmedMean(low, high));
    }

    public static Reply Info(in CommandCall call)
    {
        Key key = call.Open(call.Args[1]);
        TDigest digest = DigestWrites.Existing(key);
        (long merged, long buffered, double weight) = (0, 0, 0);
        foreach (DigestPart part in digest.All)
        {
            Centroids centroids = part.Load(key);
            (merged, buffered, weight) = (merged + centroids.Merged, buffered + centroids.All.Count - centroids.Merged, weight + centroids.Weight);
        }

        int capacity = Centroids.CapacityFor(digest.Compression);
        return Replies.Info(
            call.Writer,
            ("Compression", digest.Compression),
            ("Capacity", capacity),
            ("Merged nodes", merged),
            ("Unmerged nodes", buffered),
            ("Merged weight", (long)weight - buffered),
            ("Unmerged weight", buffered),
            ("Observations", (long)weight),
            ("Total compressions", digest.Compressions),
            ("Memory usage", Overhead + (CentroidBytes * capacity)));
    }

    private static (double Min, double Max) ReadRange(in CommandCall call)
    {
        Key key = call.Open(call.Args[1]);
        var range = new Centroids();
        foreach (DigestPart part in DigestWrites.Existing(key).All)
        {
            part.ReadRange(key, range);
        }

        return range.Min <= range.Max ? (range.Min, range.Max) : (double.NaN, double.NaN);
    }

    private static Distribution Load(in CommandCall call)
    {
        Key key = call.Open(call.Args[1]);
        return new Distribution(DigestWrites.Existing(key).Combine(key));
    }

    private static double ValueAt(Distribution distribution, ReadOnlySpan<byte> argument, bool isReverse)
    {
        long rank = InRange(Integer(argument, "ERR T-Digest: error parsing rank"), 0, long.MaxValue, "ERR T-Digest: rank needs to be non negative");
        return distribution.Weight == 0 ? double.NaN
            : rank == 0 ? (isReverse ? distribution.Max : distribution.Min)
            : rank >= distribution.Weight ? (isReverse ? double.NegativeInfinity : double.PositiveInfinity)
            : distribution.ValueAt(isReverse ? distribution.Weight - rank - 1 : rank);
    }

    private static Reply Write(in CommandCall call, double value)
    {
        call.Writer.Double(value);
        return Reply.Written;
    }

    private static Reply WriteEach(in CommandCall call, Answer answer)
    {
        Distribution distribution = Load(call);
        call.Writer.Array(call.Args.Count - 2);
        for (int i = 2; i < call.Args.Count; i++)
        {
            call.Writer.Double(answer(distribution, call.Args[i]));
        }

        return Reply.Written;
    }

    /// <summary>A rank is rounded half down. It is -1 before the first observation, and -2 without any.</summary>
    private static Reply WriteRanks(in CommandCall call, bool isReverse)
    {
        Distribution distribution = Load(call);
        call.Writer.Array(call.Args.Count - 2);
        for (int i = 2; i < call.Args.Count; i++)
        {
            double value = Real(call.Args[i], "ERR T-Digest: error parsing value");
            double below = distribution.RankOf(value);
            call.Writer.Integer(distribution.Weight == 0 ? -2
                : (isReverse ? value > distribution.Max : value < distribution.Min) ? -1
                : (long)Math.Ceiling((isReverse ? distribution.Weight - below : below) - 0.5));
        }

        return Reply.Written;
    }
}
