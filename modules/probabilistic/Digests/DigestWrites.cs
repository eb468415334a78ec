using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Probabilistic.Common;
using static Marekvs.Modules.Probabilistic.Common.Arguments;

namespace Marekvs.Modules.Probabilistic.Digests;

/// <summary>The handlers of the TDIGEST.* commands that write.</summary>
internal static class DigestWrites
{
    private const int DefaultCompression = 100;
    private const string WrongKeyword = "ERR T-Digest: wrong keyword";

    public static TDigest Existing(Key key) =>
        TDigest.Open(Typed(key, TDigest.Type)) is { Exists: true } digest ? digest : throw new SketchException("ERR T-Digest: key does not exist");

    public static Reply Create(in CommandCall call)
    {
        if (call.Args.Count is not (2 or 4))
        {
            return Reply.WrongArity(call.Command);
        }

        Key key = Open(call, TDigest.Type);
        if (TDigest.Open(key).Exists)
        {
            return Reply.Error("ERR T-Digest: key already exists"u8);
        }

        int compression = call.Args.Count == 2 ? DefaultCompression : IndexOf(call.Args, "COMPRESSION", 2) >= 0 ? Compression(call.Args[3]) : throw new SketchException(WrongKeyword);
        DigestPart.Create(key, compression).Save(key);
        return Reply.Ok;
    }

    public static Reply Reset(in CommandCall call)
    {
        Key key = call.Open(call.Args[1]);
        (int compression, long deadline) = (Existing(key).Compression, key.Deadline);
        key.Delete();
        DigestPart.Create(key, compression).Save(key);
        if (deadline != Cell.NoDeadline)
        {
            key.SetDeadline(deadline);
        }

        return Reply.Ok;
    }

    public static Reply Add(in CommandCall call)
    {
        Key key = call.Open(call.Args[1]);
        TDigest digest = Existing(key);
        double[] values = new double[call.Args.Count - 2];
        for (int i = 0; i < values.Length; i++)
        {
            values[i] = Real(call.Args[2 + i], "ERR T-Digest: error parsing val parameter");
            if (!double.IsFinite(values[i]))
            {
                return Reply.Error("ERR T-Digest: val parameter needs to be a finite number"u8);
            }
        }

        digest.Own(key).Add(key, values);
        return Reply.Ok;
    }

    /// <summary>Without OVERRIDE it adds to this node's part, so concurrent adds count exactly. As in Redis, the destination loses its TTL.</summary>
    public static Reply Merge(in CommandCall call)
    {
        CommandArgs args = call.Args;
        long count = InRange(Integer(args[2], "ERR T-Digest: error parsing numkeys"), 1, long.MaxValue, "ERR T-Digest: numkeys needs to be a positive integer");
        int options = count <= args.Count - 3 ? 3 + (int)count : throw WrongArity(call);
        Key key = Open(call, TDigest.Type);
        int? given = IndexOf(args, "COMPRESSION", options) is >= 0 and int at ? Compression(At(call, at + 1)) : null;
        bool overrides = IndexOf(args, "OVERRIDE", options) >= 0;
        if (options < args.Count && given is null && !overrides)
        {
            return Reply.Error(WrongKeyword);
        }

        TDigest? kept = !overrides && TDigest.Open(key) is { Exists: true } destination ? destination : null;
        int highest = 0;
        for (int i = 3; i < options; i++)
        {
            highest = Math.Max(highest, Existing(call.Keyspace.OpenToRead(args[i])).Compression);
        }

        int compression = given ?? kept?.Compression ?? highest;
        DigestPart target = kept?.Own(key) ?? DigestPart.Create(key, compression);
        List<byte[]> names = [];
        Centroids merged = kept is null ? new Centroids() : target.Load(key, names);
        HashSet<byte[]> seen = new(BytesComparer.Instance);
        double repeatedSteps = 0;
        for (int i = 3; i < options; i++)
        {
            Key source = call.Keyspace.OpenToRead(args[i]);
            TDigest digest = Existing(source);
            Centroids added = digest.Combine(source);

            // This is the most centroids and buffered values that the source can have stored.
            double steps = Math.Min(added.Weight, Centroids.CapacityFor(digest.Compression));
            repeatedSteps += seen.Add(args[i].ToArray()) ? 0 : steps;
            if (repeatedSteps > Limits.SketchStepsMax && !call.Keyspace.IsOfMaster)
            {
                return Reply.Error("ERR T-Digest: too much work; name each source fewer times"u8);
            }

            merged.Add(added);
            if (merged.All.Count >= Centroids.CapacityFor(compression) || i == options - 1)
            {
                merged.Compress(compression);
            }
        }

        if (merged.Weight >= Centroids.WeightMax)
        {
            return Reply.Error("ERR T-Digest: overflow detected"u8);
        }

        if (kept is null)
        {
            key.Delete();
        }
        else if (key.Deadline != Cell.NoDeadline)
        {
            key.SetDeadline(Cell.NoDeadline);
        }

        (target.Configured, target.Compression) = (target.Compression == compression ? target.Configured : key.Dot.Stamp, compression);
        target.Replace(key, names, merged, compressions: 1);
        target.Save(key);
        return Reply.Ok;
    }

    private static int Compression(ReadOnlySpan<byte> text)
    {
        long value = InRange(Integer(text, "ERR T-Digest: error parsing compression parameter"), 1, long.MaxValue, "ERR T-Digest: compression parameter needs to be a positive integer");
        return (int)InRange(value, 1, Limits.DigestCompressionMax, $"ERR T-Digest: compression parameter may be at most {Limits.DigestCompressionMax}");
    }
}
