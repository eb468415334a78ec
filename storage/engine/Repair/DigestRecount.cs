using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Replaces the provisional digest of a published collection while a peer reads it. A peer that builds the collection from its
/// elements has the exact digest, and repair would otherwise never end.</summary>
internal static class DigestRecount
{
    /// <summary>The key is locked.</summary>
    /// <param name="data">The data.</param>
    /// <param name="entry">The key.</param>
    /// <param name="records">All its records in a range.</param>
    /// <param name="from">The start of that range.</param>
    /// <param name="next">Its end; null for that of the key.</param>
    public static void Advance(KeyspaceData data, KeyEntry entry, List<StoredElement> records, byte[] from, byte[]? next)
    {
        if (entry is not { IsDropped: false, Elements: { Restamp: { RecountFrom: { } cursor } restamp } elements } ||
            from.AsSpan().SequenceCompareTo(cursor) > 0 || (next is not null && next.AsSpan().SequenceCompareTo(cursor) <= 0))
        {
            return;
        }

        var digests = new RecordDigests(data.Types);
        foreach (StoredElement record in records)
        {
            bool isElement = record.Suffix[0] != StorageKeys.RegisterTag && record.Suffix[0] != data.Types.Single?.Kind.Tag;
            restamp.Recounted ^= isElement && record.Suffix.AsSpan().SequenceCompareTo(cursor) >= 0 ? digests.Of(entry, record) : 0;
        }

        restamp.RecountFrom = next;
        if (next is null)
        {
            ulong exact = restamp.Recounted ^ digests.OfRegister(entry);
            data.Partitions.Toggle(StoredName.SpaceOf(entry.Name), entry.Partition, (ulong)entry.DigestSeed, elements.DigestSum ^ exact);
            elements.DigestSum = exact;
        }

        data.ShardOf(entry.Partition).MarkDirty(entry);
    }
}
