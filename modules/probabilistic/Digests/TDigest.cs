using Marekvs.Abstractions;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Probabilistic.Common;
using static Marekvs.Modules.Probabilistic.Common.Arguments;

namespace Marekvs.Modules.Probabilistic.Digests;

/// <summary>
/// A t-digest, opened for one command.
/// <code>
/// RDB   compression | min | max | capacity | n | buffered, 0 | compressions | weight | buffered weight, 0 | n means | n weights
/// </code>
/// </summary>
internal sealed class TDigest(List<DigestPart> parts)
{
    private const string Name = "TDIS-TYPE";

    public static RecordKind Pages { get; } = SketchRecords.Pages(48, "t-digest page", static (name, page) =>
    {
        DigestPart.ReadPage(name, page, new Centroids());
        return true;
    });

    public static RecordKind Parts { get; } = SketchRecords.Parts(49, "t-digest part", DigestPart.Read);

    public static KeyType Type { get; } = new(Name, order: 94, isSingle: false, static _ => "raw", Pages, Parts)
    {
        Rdb = RdbForm.OfModule(new RdbModuleType(Name, version: 0), Save, Load)
            .Unless(static (key, _) => Open(key).Exists ? null : "the digest has not arrived completely"),
    };

    public IReadOnlyList<DigestPart> All => parts;

    public bool Exists => parts.Count > 0;

    public int Compression => Model.Compression;

    public long Compressions => parts.Aggregate(0L, static (sum, part) => sum + part.Compressions);

    private DigestPart Model => parts.Count == 1 ? parts[0] : parts.MaxBy(static part => (part.Configured, part.Compression))!;

    public static TDigest Open(Key key) => new(SketchRecords.ReadParts(key, Parts, DigestPart.Read));

    public DigestPart Own(Key key)
    {
        DigestPart model = Model;
        DigestPart own = OwnedPart.Own(key, parts, model);
        (own.Compression, own.Configured) = (model.Compression, model.Configured);
        return own;
    }

    /// <summary>The observations of all writers, compressed.</summary>
    public Centroids Combine(Key key)
    {
        Centroids combined = parts[0].Load(key);
        foreach (DigestPart part in parts.Skip(1))
        {
            combined.Add(part.Load(key));
        }

        combined.Compress(Compression);
        return combined;
    }

    private static void Save(Key key, RdbModuleWriter writer)
    {
        if (Open(key) is not { Exists: true } digest)
        {
            return;
        }

        Centroids combined = digest.Combine(key);
        writer.WriteDouble(digest.Compression);
        writer.WriteDouble(combined.Min);
        writer.WriteDouble(combined.Max);
        writer.WriteInt64(Centroids.CapacityFor(digest.Compression));
        writer.WriteInt64(combined.All.Count);
        writer.WriteInt64(0);
        writer.WriteInt64(digest.Compressions);
        writer.WriteDouble(combined.Weight);
        writer.WriteDouble(0);
        combined.All.ForEach(centroid => writer.WriteDouble(centroid.Mean));
        combined.All.ForEach(centroid => writer.WriteDouble(centroid.Weight));
    }

    /// <remarks>The weights are summed anew. Redis compresses before it saves, so buffered values are never in the file.</remarks>
    private static void Load(ref RdbModuleReader reader, Key key)
    {
        (double compression, double min, double max) = (reader.ReadDouble(), reader.ReadDouble(), reader.ReadDouble());
        Require(compression is >= 1 and <= Limits.DigestCompressionMax && double.IsFinite(min) && double.IsFinite(max), "parameters of a t-digest");
        reader.ReadInt64();
        double[] means = new double[Field(reader.ReadUInt64(), 0, Math.Min(Centroids.CapacityFor((int)compression), reader.Remaining / sizeof(double)))];
        reader.ReadInt64();
        var part = DigestPart.Create(key, (int)compression);
        part.Compressions = reader.ReadInt64();
        reader.ReadDouble();
        reader.ReadDouble();
        for (int i = 0; i < means.Length; i++)
        {
            means[i] = reader.ReadDouble();
        }

        // Rounding can leave Redis's means slightly out of order.
        var centroids = new Centroid[means.Length];
        for (int i = 0; i < means.Length; i++)
        {
            centroids[i] = new Centroid(means[i], reader.ReadDouble());
        }

        var digest = new Centroids();
        foreach (Centroid centroid in centroids.OrderBy(static centroid => centroid.Mean))
        {
            Require(DigestPart.IsNext(digest, centroid), "centroid");
            digest.Add(centroid);
        }

        digest.Cover(min, max);
        part.Replace(key, [], digest, compressions: 0);
        part.Save(key);
    }
}
