using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Search.Indexing;
using Marekvs.Modules.Search.Queries;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Matching;

/// <summary>Documents that are collected and then sorted.</summary>
internal class SetMatcher(QueryBudget budget, string kind, string label = "") : Matcher(kind, label)
{
    private readonly QuerySort<Collected> _documents = budget.CreateSort<Collected>(static (left, right) => left.Document.CompareTo(right.Document));
    private IEnumerator<Collected>? _sorted;
    private ulong _next;
    private long _count;

    public override long Estimate => _count;

    public void Add(ulong document)
    {
        _documents.Add(new Collected(document));
        _count++;
    }

    public void AddAll(Matcher matcher)
    {
        for (ulong document = matcher.Advance(1); document != End; document = matcher.Advance(document + 1))
        {
            Add(document);
        }
    }

    protected override ulong Seek(ulong target)
    {
        _sorted ??= _documents.Drain().GetEnumerator();
        while (_next < target)
        {
            _next = _sorted.MoveNext() ? _sorted.Current.Document : End;
        }

        return _next;
    }

    private readonly record struct Collected(ulong Document) : ISortItem<Collected>
    {
        public long Bytes => sizeof(ulong);

        public static Collected Read(ref RecordReader reader) => new(reader.ReadUInt64());

        public void Write(RecordWriter writer) => writer.WriteUInt64(Document);
    }
}

/// <summary>A range of numbers or places. Its documents are collected only as far as that is cheaper than testing each candidate's column,
/// so a wide range beside a selective condition costs little.</summary>
internal sealed class RangeMatcher(IndexReader reader, RangeNode node) : SetMatcher(reader.Budget, node.Field.Type == FieldType.Geo ? "GEO" : "NUMERIC", node.Label)
{
    /// <summary>Testing so many documents costs about as much as beginning to collect.</summary>
    public const int ProbesPerScan = 32;

    /// <summary>Collecting so many documents costs about as much as testing one.</summary>
    private const int DocumentsPerProbe = 4;

    private readonly IEnumerator<ulong> _uncollected = List(reader, node).GetEnumerator();
    private readonly ColumnReader _column = new(reader, node.Field);
    private bool _isComplete;
    private long _probes;

    public override long Estimate => _isComplete ? base.Estimate : reader.Index.Documents;

    /// <summary>Collects up to so many more documents.</summary>
    /// <returns>Whether that was all.</returns>
    public bool Collect(long count)
    {
        for (; count > 0 && !_isComplete; count--)
        {
            _isComplete = !_uncollected.MoveNext();
            if (!_isComplete)
            {
                Add(_uncollected.Current);
            }
        }

        return _isComplete;
    }

    protected override ulong Seek(ulong target)
    {
        Collect(long.MaxValue);
        return base.Seek(target);
    }

    protected override bool Probe(ulong document) => Collect(++_probes > ProbesPerScan ? DocumentsPerProbe : 0)
        ? base.Probe(document)
        : _column.Values(document)?.SelectMany(value => Term.Of(node.Field, value)).Any(node.Matches) == true;

    private static IEnumerable<ulong> List(IndexReader reader, RangeNode node)
    {
        foreach ((Term term, PostingHead head) in node.Ranges.SelectMany(range => reader.Heads(node.Field.Number, range.First, range.Last)))
        {
            if (node.Matches(term.Text))
            {
                var postings = new PostingMatcher(reader, term, head, "", "");
                for (ulong document = postings.Advance(1); document != End; document = postings.Advance(document + 1))
                {
                    yield return document;
                }
            }
        }
    }
}
