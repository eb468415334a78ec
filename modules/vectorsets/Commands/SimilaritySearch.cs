using Marekvs.Abstractions.Records;
using Marekvs.Hnsw;
using Marekvs.Modules.VectorSets.Records;

namespace Marekvs.Modules.VectorSets.Commands;

/// <summary>An element, and its distance from 0 to 2.</summary>
internal readonly record struct Match(byte[] Name, float Distance)
{
    public double Score => 1 - (Distance / 2.0);

    public static Match Of(byte[] name, double distance) => new(name, (float)Math.Clamp(distance, 0, 2));
}

/// <summary>Finds the nearest elements. It never waits for the indexer: it searches the graph and compares the pending elements
/// directly, or without a graph all of them.</summary>
internal sealed class SimilaritySearch(VectorShape shape, SimilarityQuery query, QueryBudget budget)
{
    private const int BytesPerStep = 64 * 1024;
    private const int ElementOverheadBytes = 256;

    /// <summary>The worse of two matches comes first. Names break ties, so that exact results are the same on every node.</summary>
    private static readonly Comparer<Match> WorstFirst = Comparer<Match>.Create(
        static (a, b) => a.Distance != b.Distance ? b.Distance.CompareTo(a.Distance) : b.Name.AsSpan().SequenceCompareTo(a.Name));

    private readonly VectorSpace _space = shape.Space;
    private readonly PriorityQueue<Match, Match> _best = new(WorstFirst);
    private long _comparedBytes;

    /// <returns>The nearest first.</returns>
    public Match[] Run(Key key, GraphLease? graph)
    {
        if (graph is null)
        {
            Scan(key);
        }
        else
        {
            SearchGraph(key, graph);
            ComparePending(key, graph);
        }

        var sorted = new Match[_best.Count];
        for (int i = sorted.Length - 1; i >= 0; i--)
        {
            sorted[i] = _best.Dequeue();
        }

        return sorted;
    }

    private void Scan(Key key)
    {
        AttributeCursor? attributes = query.Filter is null ? null : new(key);
        for (ElementCursor cursor = key.Scan(VectorRecords.Vector); cursor.MoveNext();)
        {
            float distance = DistanceTo(new StoredVector(cursor.Value.Payload).In(shape));
            if (IsNearEnough(distance) && (attributes is null || (attributes.TryAdvanceTo(cursor.Element, out ReadOnlySpan<byte> json) && Passes(json))))
            {
                Keep(new Match(cursor.Element.ToArray(), distance));
            }
        }
    }

    private void SearchGraph(Key key, GraphLease graph)
    {
        // A lambda cannot capture a key, so it is put together again.
        (KeyspaceCall call, KeyHandle handle, byte[] keyName) = (key.Call, key.Handle, key.Name.ToArray());
        Func<ulong, bool>? isWanted = query.Filter is null && graph.Pending.Count == 0 ? null
            : id => graph.NameOf(id) is var name && !graph.Pending.Contains(name) && Passes(new Key(call, keyName, handle), name);
        long rejectionsMax = Math.Min(query.FilterEf, int.MaxValue) + graph.Pending.Count;
        foreach (Neighbor found in graph.Hnsw.Search(graph.Rows, query.Vector, query.Count, query.Ef, isWanted, rejectionsMax, budget.Step))
        {
            if (Match.Of(graph.NameOf(found.Id), found.Distance) is var match && IsNearEnough(match.Distance))
            {
                Keep(match);
            }
        }
    }

    private void ComparePending(Key key, GraphLease graph)
    {
        foreach (byte[] name in graph.Pending)
        {
            if (VectorRecords.TryGetVector(key, name, shape, out StoredVector vector) && DistanceTo(vector) is var distance &&
                IsNearEnough(distance) && Passes(key, name))
            {
                Keep(new Match(name, distance));
            }
        }
    }

    private float DistanceTo(StoredVector vector)
    {
        _comparedBytes += ElementOverheadBytes + vector.Encoded.Length;
        if (_comparedBytes >= BytesPerStep)
        {
            _comparedBytes = 0;
            budget.Step();
        }

        return Match.Of([], _space.Distance(query.Vector, vector.Encoded)).Distance;
    }

    private bool IsNearEnough(float distance) => distance / 2 <= query.Epsilon && (_best.Count < query.Count || distance <= _best.Peek().Distance);

    private bool Passes(Key key, byte[] name) => query.Filter is null || (VectorRecords.TryGetAttributes(key, name, out ReadOnlySpan<byte> json) && Passes(json));

    private bool Passes(ReadOnlySpan<byte> json)
    {
        budget.CheckTime();
        return query.Filter!.Accepts(json);
    }

    private void Keep(Match match)
    {
        if (_best.Count < query.Count)
        {
            _best.Enqueue(match, match);
        }
        else
        {
            _best.EnqueueDequeue(match, match);
        }
    }
}
