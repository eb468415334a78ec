using System.Runtime.InteropServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// What a delete deletes: whatever one vector covers; where everything is deleted, in partitions of which the deleter had
/// applied more than in the others, whatever another vector does.
/// <code>
/// vector | n u16 x { vector | m u16 x partition u16 }       little-endian; partitions ascend within a vector
/// </code>
/// The highest bit of n says that space u16 follows n: only keys of that space are deleted.
/// The next bit says that <see cref="AnchorsSince"/> u64 follows. In the journal, the delete of a key is only
/// <c>vector | [AnchorsSince u64]</c>.
/// </summary>
/// <remarks>A FLUSHALL that named only what is applied in all partitions would spare what repair had put ahead in
/// some; those keys would survive on other nodes.</remarks>
internal sealed class ClearVector(VersionVector common)
{
    private const int HasSpace = 0x8000;
    private const int HasAnchors = 0x4000;

    // Null while it is empty. Its methods are not precompiled, so the first flush would wait for the JIT with all shards locked.
    private SortedDictionary<ushort, VersionVector>? _own;

    /// <summary>The vector of all partitions that have no other, and of a key.</summary>
    public VersionVector Common => common;

    /// <summary>The one space of keys that it empties (FLUSHDB); null when it is not confined to one.</summary>
    public int? Space { get; set; }

    /// <summary>The delete of a key also removes the elements whose <see cref="Anchors"/> it covers, from this
    /// timestamp on. Zero if it removes none.</summary>
    public Stamp AnchorsSince { get; set; }

    /// <summary>All vectors, each with its partition, or that which stands for all.</summary>
    public IEnumerable<(ushort Partition, VersionVector Vector)> All =>
        (_own?.Select(own => (own.Key, own.Value)) ?? []).Prepend((JournalEntry.EveryPartition, common));

    /// <summary>What any of the vectors covers.</summary>
    public VersionVector Largest
    {
        get
        {
            VersionVector largest = common.Clone();
            foreach (VersionVector vector in _own?.Values ?? (IEnumerable<VersionVector>)[])
            {
                largest.Join(vector);
            }

            return largest;
        }
    }

    /// <summary>The newest stamp in it.</summary>
    public Stamp Newest => _own is null ? common.Newest : All.Max(of => of.Vector.Newest);

    public bool Reaches(ReadOnlySpan<byte> stored) => Space is null || Space == StoredName.SpaceOf(stored);

    public VersionVector In(ushort partition) => _own is null ? common : _own.GetValueOrDefault(partition, common);

    /// <summary>Whether the delete of a key removes the elements with an anchor.</summary>
    public bool RemovesAnchor(Dot anchor) =>
        AnchorsSince != Stamp.Zero && anchor.Stamp >= AnchorsSince && common.Covers(anchor);

    /// <summary>The <see cref="AnchorsSince"/> of a delete that stands for this one and another.</summary>
    public Stamp AnchorsSinceWith(ClearVector other) => AnchorsSince == Stamp.Zero || other.AnchorsSince == Stamp.Zero
        ? Stamp.Max(AnchorsSince, other.AnchorsSince)
        : Stamp.Min(AnchorsSince, other.AnchorsSince);

    /// <summary>Gives a partition a vector that says more than the common one.</summary>
    public void Put(ushort partition, VersionVector vector) => (_own ??= [])[partition] = vector;

    /// <summary>Whether it deletes all that another does.</summary>
    public bool Includes(ClearVector other) => (Space is null || Space == other.Space) &&
        Includes(common, other.Common) && other._own?.All(own => Includes(In(own.Key), own.Value)) != false;

    /// <summary>Writes the delete of a key as the journal has it.</summary>
    public void WriteOfKey(RecordWriter writer)
    {
        common.Write(writer.Reserve(common.EncodedLength));
        if (AnchorsSince != Stamp.Zero)
        {
            writer.WriteUInt64(AnchorsSince.Value);
        }
    }

    /// <exception cref="RecordFormatException">It does not decode.</exception>
    public static ClearVector ReadOfKey(ReadOnlySpan<byte> source)
    {
        var clear = new ClearVector(VersionVector.Read(source, out int consumed));
        var rest = new RecordReader(source[consumed..]);
        RecordFormat.Require(rest.Remaining is 0 or sizeof(ulong), "bytes follow a clear vector");
        clear.AnchorsSince = new Stamp(rest.Remaining == 0 ? 0 : rest.ReadUInt64());
        return clear;
    }

    public void Write(RecordWriter writer)
    {
        common.Write(writer.Reserve(common.EncodedLength));
        OrderedDictionary<byte[], List<ushort>> groups = _own is null ? [] : GroupByVector(_own);
        int flags = (Space is null ? 0 : HasSpace) | (AnchorsSince == Stamp.Zero ? 0 : HasAnchors);
        writer.WriteUInt16((ushort)(groups.Count | flags));
        if (Space is { } space)
        {
            writer.WriteUInt16((ushort)space);
        }

        if (AnchorsSince != Stamp.Zero)
        {
            writer.WriteUInt64(AnchorsSince.Value);
        }

        foreach ((byte[] vector, List<ushort> partitions) in groups)
        {
            writer.WriteBytes(vector);
            writer.WriteUInt16((ushort)partitions.Count);
            foreach (ushort partition in CollectionsMarshal.AsSpan(partitions))
            {
                writer.WriteUInt16(partition);
            }
        }
    }

    /// <exception cref="RecordFormatException">That is none.</exception>
    public static ClearVector Read(ref RecordReader reader, ReadOnlySpan<byte> source)
    {
        var clear = new ClearVector(PartitionVectors.ReadVector(ref reader, source));
        int count = reader.ReadUInt16();
        clear.Space = (count & HasSpace) == 0 ? null : reader.ReadUInt16();
        clear.AnchorsSince = new Stamp((count & HasAnchors) == 0 ? 0 : reader.ReadUInt64());
        for (int groups = count & ~(HasSpace | HasAnchors); groups > 0; groups--)
        {
            VersionVector vector = PartitionVectors.ReadVector(ref reader, source);
            for (int n = reader.ReadUInt16(); n > 0; n--)
            {
                ushort partition = reader.ReadUInt16();
                RecordFormat.Require(partition < Limits.Partitions, "partition out of range");
                RecordFormat.Require((clear._own ??= []).TryAdd(partition, vector), "a partition has two clear vectors");
            }
        }

        return clear;
    }

    /// <summary>Reads one that nothing follows.</summary>
    /// <exception cref="RecordFormatException">That is none.</exception>
    public static ClearVector Read(ReadOnlySpan<byte> source)
    {
        var reader = new RecordReader(source);
        ClearVector clear = Read(ref reader, source);
        RecordFormat.Require(reader.Remaining == 0, "bytes follow a clear vector");
        return clear;
    }

    public static bool Includes(VersionVector vector, VersionVector other) =>
        other.Entries.All(entry => vector.Covers(new Dot(entry.Value, entry.Key)));

    private static OrderedDictionary<byte[], List<ushort>> GroupByVector(SortedDictionary<ushort, VersionVector> own)
    {
        var groups = new OrderedDictionary<byte[], List<ushort>>(SuffixComparer.Instance);
        foreach ((ushort partition, VersionVector vector) in own)
        {
            byte[] bytes = new byte[vector.EncodedLength];
            vector.Write(bytes);
            if (!groups.TryGetValue(bytes, out List<ushort>? group))
            {
                groups.Add(bytes, group = []);
            }

            group.Add(partition);
        }

        return groups;
    }
}
