using System.Runtime.CompilerServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Probabilistic.Common;
using static Marekvs.Modules.Probabilistic.Common.Arguments;

namespace Marekvs.Modules.Probabilistic.Digests;

/// <summary>
/// One writer's observations in a t-digest. Its pages are in the array ID + compressions.
/// <code>
/// payload   compression u32 | configured u64 | compressions u64 | merged u32 | buffered u32
/// page 0    min f64 | max f64 | merged x { mean f64 | weight f64 }
/// others    the values of one add, f64 each
/// </code>
/// </summary>
internal sealed class DigestPart : OwnedPart
{
    /// <summary>Every read scans the buffered values, so a high compression does not get Redis's whole buffer.</summary>
    private const int BufferedMax = 8192;

    public int Compression { get; set; }

    /// <summary>When the compression was chosen. The latest choice governs the key.</summary>
    public Stamp Configured { get; set; }

    public long Compressions { get; set; }

    private int Merged { get; set; }

    private int Buffered { get; set; }

    protected override RecordKind Kind => TDigest.Parts;

    private ulong Array => Id + (ulong)Compressions;

    public static DigestPart Create(Key key, int compression)
    {
        var part = new DigestPart { Compression = compression, Configured = key.Dot.Stamp };
        part.Claim(key);
        return part;
    }

    public static DigestPart Read(ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload)
    {
        var part = new DigestPart();
        RecordReader reader = part.BeginRead(name, payload);
        (part.Compression, part.Configured) = ((int)Field(reader.ReadUInt32(), 1, Limits.DigestCompressionMax), new Stamp(reader.ReadUInt64()));
        (part.Compressions, part.Merged, part.Buffered) = (reader.ReadInt64(), (int)Field(reader.ReadUInt32(), 0, int.MaxValue / 2), (int)Field(reader.ReadUInt32(), 0, BufferedMax));
        return part;
    }

    /// <summary>Adds the content of a page to a digest.</summary>
    /// <exception cref="RecordFormatException">It is invalid.</exception>
    public static void ReadPage(ReadOnlySpan<byte> name, ReadOnlySpan<byte> page, Centroids digest)
    {
        Require(name.Length == SketchRecords.PageNameBytes, "name of a page");
        var reader = new RecordReader(page);
        bool isMerged = SketchRecords.IndexIn(name) == 0;
        if (isMerged)
        {
            digest.Cover(ReadFinite(ref reader), ReadFinite(ref reader));
        }

        while (reader.Remaining > 0)
        {
            var centroid = new Centroid(ReadFinite(ref reader), isMerged ? ReadFinite(ref reader) : 1);
            Require(!isMerged || IsNext(digest, centroid), "centroid");
            digest.Add(centroid);
        }

        if (isMerged)
        {
            digest.MarkMerged();
        }
    }

    /// <summary>Whether a centroid can follow the compressed ones of a digest.</summary>
    public static bool IsNext(Centroids digest, Centroid centroid) =>
        double.IsFinite(centroid.Mean) && double.IsInteger(centroid.Weight) && centroid.Weight is >= 1 and <= Centroids.WeightMax &&
        (digest.All.Count == 0 || digest.All[^1].Mean <= centroid.Mean);

    /// <param name="key">The key.</param>
    /// <param name="names">Receives the names of the pages, for <see cref="Replace"/>.</param>
    public Centroids Load(Key key, List<byte[]>? names = null)
    {
        var digest = new Centroids();
        for (ElementCursor walk = ScanPages(key); MoveNextPage(walk);)
        {
            ReadPage(walk.Element, walk.Value.Payload, digest);
            names?.Add(walk.Element.ToArray());
        }

        return digest;
    }

    /// <summary>Widens the range of a digest to this part's, without reading the centroids.</summary>
    public void ReadRange(Key key, Centroids digest)
    {
        for (ElementCursor walk = ScanPages(key); MoveNextPage(walk);)
        {
            var reader = new RecordReader(SketchRecords.IndexIn(walk.Element) == 0 ? walk.Value.Payload[..(2 * sizeof(double))] : walk.Value.Payload);
            while (reader.Remaining > 0)
            {
                double value = ReadFinite(ref reader);
                digest.Cover(value, value);
            }
        }
    }

    /// <summary>Buffers values, and compresses whenever the buffer is full.</summary>
    public void Add(Key key, ReadOnlySpan<double> values)
    {
        if (values.Length > Room(Merged) - Buffered)
        {
            List<byte[]> names = [];
            Centroids digest = Load(key, names);
            int compressions = 0;
            do
            {
                int taken = Math.Clamp(Room(digest.Merged) - (digest.All.Count - digest.Merged), 0, values.Length);
                foreach (double value in values[..taken])
                {
                    digest.Add(new Centroid(value, 1));
                }

                values = values[taken..];
                digest.Compress(Compression);
                compressions++;
            }
            while (values.Length > Room(digest.Merged));

            Replace(key, names, digest, compressions);
        }

        if (!values.IsEmpty)
        {
            var page = new RecordWriter(values.Length * sizeof(double));
            foreach (double value in values)
            {
                WriteDouble(page, value);
            }

            key.Put(TDigest.Pages, SketchRecords.PageName(Array, Buffered + 1), page.Written);
            Buffered += values.Length;
        }

        Save(key);
    }

    /// <summary>Replaces the pages with compressed centroids. The caller saves the part.</summary>
    public void Replace(Key key, List<byte[]> names, Centroids digest, int compressions)
    {
        foreach (byte[] name in names)
        {
            key.Remove(TDigest.Pages, name);
        }

        (Compressions, Merged, Buffered) = (Compressions + compressions, digest.All.Count, 0);
        if (Merged == 0)
        {
            return;
        }

        var page = new RecordWriter();
        WriteDouble(page, digest.Min);
        WriteDouble(page, digest.Max);
        foreach ((double mean, double weight) in digest.All)
        {
            WriteDouble(page, mean);
            WriteDouble(page, weight);
        }

        key.Put(TDigest.Pages, SketchRecords.PageName(Array, 0), page.Written);
    }

    protected override bool HasParametersOf(OwnedPart other) => true;

    protected override OwnedPart CreateEmpty() => new DigestPart();

    protected override void Write(RecordWriter payload)
    {
        payload.WriteUInt32((uint)Compression);
        payload.WriteUInt64(Configured.Value);
        payload.WriteInt64(Compressions);
        payload.WriteUInt32((uint)Merged);
        payload.WriteUInt32((uint)Buffered);
    }

    private static void WriteDouble(RecordWriter page, double value) => page.WriteInt64(Unsafe.BitCast<double, long>(value));

    private static double ReadFinite(ref RecordReader reader)
    {
        double value = Unsafe.BitCast<long, double>(reader.ReadInt64());
        Require(double.IsFinite(value), "value of a t-digest");
        return value;
    }

    private ElementCursor ScanPages(Key key) => key.Scan(TDigest.Pages, SketchRecords.PageName(Array, 0));

    private bool MoveNextPage(ElementCursor walk) => walk.MoveNext() && SketchRecords.IdIn(walk.Element) == Array;

    /// <summary>The size of the buffer beside so many centroids.</summary>
    private int Room(int merged) => Math.Clamp(Centroids.CapacityFor(Compression) - 1 - merged, 1, BufferedMax);
}
