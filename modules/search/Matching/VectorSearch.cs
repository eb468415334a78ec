using Marekvs.Hnsw;
using Marekvs.Modules.Search.Indexing;
using Marekvs.Modules.Search.Queries;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Matching;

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

    /// <summary>The nearest among some documents.</summary>
    /// <param name="candidates">In ascending order.</param>
    public List<Neighbor> Nearest(List<ulong> candidates)
    {
        // The graph is searched until enough nodes pass the filter, which takes longer the fewer there are.
        double breakEven = 2 * Math.Sqrt((double)Math.Max(query.Ef, query.Count) * reader.Index.Documents);
        if (_options.IsHnsw && !(query.IsBruteForce ?? candidates.Count <= Math.Max(FewCandidates, breakEven)))
        {
            return SearchGraph(Math.Max(query.Ef, query.BatchSize), document => candidates.BinarySearch(document) >= 0);
        }

        var column = new ColumnReader(reader, query.Field);
        return Top(candidates.Select(document => Measure(document, column.Row(document))).OfType<Neighbor>());
    }

    public Dictionary<ulong, double> Within(double radius)
    {
        Dictionary<ulong, double> found = [];
        foreach (Neighbor near in _options.IsHnsw
            ? ToDocuments(reader.Index.GraphOf(query.Field).SearchRange(Rows, query.Vector, radius, query.Epsilon, filter: null, reader.Budget.Step))
            : ScanColumn().Where(one => one.Distance <= radius))
        {
            reader.Budget.Hold(NeighborBytes);
            found[near.Id] = near.Distance;
        }

        return found;
    }

    private static IEnumerable<Neighbor> ToDocuments(List<Neighbor> nodes) =>
        nodes.Select(static node => node with { Id = GraphRows.DocumentOf(node.Id) }).DistinctBy(static node => node.Id);

    private bool IsInShare(ulong document) => reader.Share.Contains(IndexKeys.PartitionOf(document));

    private List<Neighbor> SearchGraph(int ef, Func<ulong, bool> filter)
    {
        // Several of the nearest vectors may belong to one document.
        for (long count = Math.Min(query.Count, reader.Index.Documents); count > 0; count *= 2)
        {
            reader.Budget.Hold(count * NeighborBytes);
            List<Neighbor> nodes = reader.Index.GraphOf(query.Field).Search(
                Rows, query.Vector, (int)count, (int)Math.Max(ef, count), node => filter(GraphRows.DocumentOf(node)), reader.Budget.Step);
            List<Neighbor> documents = Top(ToDocuments(nodes));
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
}
