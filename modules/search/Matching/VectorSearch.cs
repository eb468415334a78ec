using System.Runtime.InteropServices;
using Marekvs.Hnsw;
using Marekvs.Modules.Search.Indexing;
using Marekvs.Modules.Search.Queries;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Matching;

/// <returns>Null unless the document is a result of the vector query.</returns>
internal delegate double? DistanceOf(ulong document);

/// <summary>Finds the documents near a vector. The distance of a document is that of its nearest vector.</summary>
internal sealed class VectorSearch(IndexReader reader, VectorQuery query)
{
    private const int NeighborBytes = 48;

    /// <summary>So few candidates are always compared one by one, which is exact.</summary>
    private const int FewCandidates = 256;

    private readonly VectorOptions _options = query.Field.Vector!;

    private GraphRows Rows => new(reader.Index.Keys.Graph(query.Field.Number), new RowTransaction(reader.Store));

    /// <summary>The nearest documents of the query's share.</summary>
    public List<Neighbor> Nearest() => _options.IsHnsw ? SearchGraph(query.Ef, IsInShare) : Top(ScanColumn());

    /// <summary>The nearest among some documents, which are searched in batches.</summary>
    /// <param name="candidates">In ascending order.</param>
    public List<Hit> Nearest(IEnumerable<Hit> candidates)
    {
        List<Hit> nearest = [];
        foreach (Candidate[] batch in reader.Budget.Batch(candidates.Select(static hit => new Candidate(hit.Document, hit.Score)), Candidate.Bytes))
        {
            List<Neighbor> found = NearestIn(batch);
            reader.Budget.Hold(-Math.Max(0, nearest.Count + found.Count - query.Count) * NeighborBytes);
            nearest.AddRange(found.Select(near => new Hit(near.Id, batch[IndexIn(batch, near.Id)].Score, near.Distance)));
            nearest.Sort(Hit.ByDistance);
            CollectionsMarshal.SetCount(nearest, (int)Math.Min(nearest.Count, query.Count));
        }

        return nearest;
    }

    /// <summary>If the documents are too many to hold, all vectors are compared instead, and a distance is computed again when it is needed.</summary>
    public (IEnumerable<Neighbor> Documents, DistanceOf Distances) Within(double radius)
    {
        int countMax = reader.Budget.CountThatFits(NeighborBytes);
        IEnumerable<Neighbor> all = ScanColumn().Where(one => one.Distance <= radius);
        List<Neighbor> first = _options.IsHnsw
            ? reader.Index.GraphOf(query.Field).SearchRange(Rows, query.Vector, radius, query.Epsilon, filter: null, reader.Budget.Step, countMax)
            : [.. all.Take(countMax)];
        if (first.Count < countMax)
        {
            reader.Budget.Hold((long)first.Count * NeighborBytes);
            first = _options.IsHnsw ? [.. ToDocuments(first)] : first;
            return (first, Remember(first));
        }

        var column = new ColumnReader(reader, query.Field);
        return (all, document => Measure(document, column.Row(document)) is { } near && near.Distance <= radius ? near.Distance : null);
    }

    public static DistanceOf Remember(IEnumerable<Neighbor> documents)
    {
        var distances = documents.ToDictionary(static near => near.Id, static near => near.Distance);
        return document => distances.TryGetValue(document, out double distance) ? distance : null;
    }

    private static int IndexIn(Candidate[] batch, ulong document) => batch.AsSpan().BinarySearch(new Candidate(document, Score: 0));

    private static IEnumerable<Neighbor> ToDocuments(List<Neighbor> nodes) =>
        nodes.Select(static node => node with { Id = GraphRows.DocumentOf(node.Id) }).DistinctBy(static node => node.Id);

    private bool IsInShare(ulong document) => reader.Share.Contains(IndexKeys.PartitionOf(document));

    private List<Neighbor> NearestIn(Candidate[] batch)
    {
        // The graph is searched until enough nodes pass the filter, which takes longer the fewer there are.
        double breakEven = 2 * Math.Sqrt((double)Math.Max(query.Ef, query.Count) * reader.Index.Documents);
        if (_options.IsHnsw && !(query.IsBruteForce ?? batch.Length <= Math.Max(FewCandidates, breakEven)))
        {
            return SearchGraph(Math.Max(query.Ef, query.BatchSize), document => IndexIn(batch, document) >= 0);
        }

        var column = new ColumnReader(reader, query.Field);
        return Top(batch.Select(one => Measure(one.Document, column.Row(one.Document))).OfType<Neighbor>());
    }

    private List<Neighbor> SearchGraph(int ef, Func<ulong, bool> filter)
    {
        // Several of the nearest vectors may belong to one document.
        for (long count = Math.Min(query.Count, reader.Index.Documents); count > 0; count *= 2)
        {
            reader.Budget.Hold(count * NeighborBytes);
            List<Neighbor> nodes = reader.Index.GraphOf(query.Field).Search(
                Rows, query.Vector, (int)count, (int)Math.Max(ef, count), node => filter(GraphRows.DocumentOf(node)), reader.Budget.Step);
            List<Neighbor> documents = Top(ToDocuments(nodes));
            reader.Budget.Hold(-count * NeighborBytes);
            if (documents.Count == query.Count || nodes.Count < count)
            {
                return documents;
            }
        }

        return [];
    }

    private IEnumerable<Neighbor> ScanColumn() =>
        reader.ColumnRows(query.Field, from: 0).Where(one => IsInShare(one.Document)).Select(one => Measure(one.Document, one.Row)).OfType<Neighbor>();

    private Neighbor? Measure(ulong document, byte[]? row)
    {
        reader.Budget.Step();
        return StoredDocument.ReadColumn(row) is { Length: > 0 } vectors
            ? new Neighbor(document, vectors.Min(vector => _options.Space.Distance(query.Vector, vector.Text!.ToBytes())))
            : null;
    }

    private List<Neighbor> Top(IEnumerable<Neighbor> all)
    {
        QuerySort<Hit> top = reader.Budget.CreateSort<Hit>(Hit.ByDistance, query.Count);
        long count = 0;
        foreach (Neighbor one in all)
        {
            reader.Budget.Hold(count++ < query.Count ? NeighborBytes : 0);
            top.Add(new Hit(one.Id, Score: 0, one.Distance));
        }

        return [.. top.Drain().Select(static hit => new Neighbor(hit.Document, hit.Distance))];
    }

    private readonly record struct Candidate(ulong Document, double Score) : IComparable<Candidate>
    {
        public const int Bytes = sizeof(ulong) + sizeof(double);

        public int CompareTo(Candidate other) => Document.CompareTo(other.Document);
    }
}
