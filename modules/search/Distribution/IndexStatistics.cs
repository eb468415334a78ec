using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Modules.Search.Indexing;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Distribution;

/// <summary>The figures of FT.INFO for some partitions.</summary>
/// <param name="Documents">Exact.</param>
/// <param name="LastDocument">The highest sequence number of any node.</param>
/// <param name="Words">The distinct words of the node with the most.</param>
/// <param name="Postings">A node that answers for a part of its documents counts that part of them.</param>
/// <param name="Failures">Of the node with the most.</param>
/// <param name="Scanned">The progress of the slowest node's scan, from 0 to 1.</param>
/// <param name="LastError">Why a document could not be indexed.</param>
/// <param name="LastErrorKey">Its key.</param>
internal sealed record IndexStatistics(long Documents, long LastDocument, long Words, long Postings, long Failures, double Scanned, string LastError, string LastErrorKey)
{
    public static IndexStatistics Of(LocalIndex index, PartitionSet share)
    {
        long documents = index.DocumentsIn(share);
        long postings = (long)((index.Postings - index.Documents) * (documents / (double)Math.Max(1, index.Documents)));
        return new(documents, (long)index.Sequence, index.Words, postings, index.Failures, index.Scanned / (double)Limits.Partitions, index.LastError, index.LastErrorKey);
    }

    public static IndexStatistics Of(Row row)
    {
        Value[] values = row.Payload.List!;
        long Count(int i) => (long)values[i].Number!.Value;
        return new(Count(0), Count(1), Count(2), Count(3), Count(4), values[5].Number!.Value, values[6].Text!, values[7].Text!);
    }

    public Row ToRow() => new() { Payload = Value.Of([Documents, LastDocument, Words, Postings, Failures, Scanned, LastError, LastErrorKey]) };

    public IndexStatistics Add(IndexStatistics other) => (Failures >= other.Failures ? this : other) with
    {
        Documents = Documents + other.Documents,
        LastDocument = Math.Max(LastDocument, other.LastDocument),
        Words = Math.Max(Words, other.Words),
        Postings = Postings + other.Postings,
        Scanned = Math.Min(Scanned, other.Scanned),
    };
}
