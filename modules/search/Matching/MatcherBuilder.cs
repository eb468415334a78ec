using Marekvs.Hnsw;
using Marekvs.Modules.Search.Indexing;
using Marekvs.Modules.Search.Queries;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Text;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Matching;

/// <summary>Turns a parsed query into matchers.</summary>
/// <param name="reader">The index.</param>
/// <param name="expander">For words.</param>
/// <param name="scorer">For words too.</param>
/// <param name="scoredTermsMax">The further terms of a pattern match, but have no score and no positions.</param>
internal sealed class MatcherBuilder(IndexReader reader, WordExpander expander, Scorer scorer, int scoredTermsMax)
{
    /// <summary>A matcher of a list, with its head and a page of blocks.</summary>
    private const int ListBytes = 4096;

    /// <summary>What the range queries that name their distance have found.</summary>
    public Dictionary<string, DistanceOf> Distances { get; } = [];

    public Matcher Build(QueryNode node) => Build(node, needsPositions: false);

    private Matcher Build(QueryNode node, bool needsPositions)
    {
        reader.Budget.Step();
        Matcher matcher = node switch
        {
            AllNode => All(),
            AndNode and => And(and, needsPositions),
            OrNode or => Or(or.Parts.Select(part => Build(part, needsPositions))),
            NotNode not => new NotMatcher(reader.Budget, All(), Build(not.Part)),
            OptionalNode optional => new OptionalMatcher(All(), Build(optional.Part)),
            WordNode word => Or(expander.Expand(word).Select(one => Text(one.Term, reader.Head(one.Term), one.Fields))),
            WordPatternNode words => WordPattern(words, needsPositions),
            TermNode term => List(term.Term, "TAG", term.Label),
            TagPatternNode tags => Collect("TAG", tags.Pattern, reader.Heads(tags.Field.Number, tags.Pattern).Select(one => new PostingMatcher(reader, one.Term, one.Head, "", ""))),
            RangeNode range => new RangeMatcher(reader, range),
            KeysNode keys => Set("ID-LIST", keys.Keys.Select(reader.IdOf).OfType<ulong>()),
            VectorRangeNode near => VectorRange(near),
            _ => Or([]),
        };
        matcher.Weight *= node.Weight;
        return matcher;
    }

    private PostingMatcher All() => List(Term.AllDocuments, "WILDCARD", "");

    private PostingMatcher List(Term term, string kind, string label)
    {
        reader.Budget.Hold(ListBytes);
        return new PostingMatcher(reader, term, reader.Head(term), kind, label);
    }

    private TextMatcher Text(Term term, PostingHead head, IReadOnlyList<FieldDefinition>? fields)
    {
        reader.Budget.Hold(ListBytes);
        return new TextMatcher(reader, term, head, fields, scorer);
    }

    private AndMatcher And(AndNode node, bool needsPositions)
    {
        bool isNear = (node.Slop is not null || node.IsInOrder) && node.Parts.Count(static part => part.Texts.Any()) > 1;
        if (isNear && reader.Index.Definition.Has(IndexOptions.NoOffsets))
        {
            throw Errors.Of("An index with NOOFFSETS cannot search for phrases, or with SLOP or INORDER");
        }

        Matcher[] parts = [.. node.Parts.Select(part => Build(part, needsPositions || isNear))];
        return new AndMatcher(reader.Budget, parts, isNear ? new Proximity(Array.FindAll(parts, static part => part.HasPositions), node.Slop ?? int.MaxValue, node.IsInOrder) : null);
    }

    private Matcher Or(IEnumerable<Matcher> parts)
    {
        Matcher[] any = [.. parts.Where(static part => part.Estimate > 0)];
        return any is [var only] ? only : new OrMatcher(reader.Budget, any, scorer.TakesBestOfUnion);
    }

    private Matcher WordPattern(WordPatternNode node, bool needsPositions)
    {
        List<Matcher> scored = [];
        var others = new SetMatcher(reader.Budget, "TEXT", node.Pattern.Label);
        foreach ((Term term, PostingHead head) in reader.Heads(Term.Words, node.Pattern))
        {
            if (scored.Count < scoredTermsMax || needsPositions)
            {
                scored.Add(Text(term, head, node.Fields));
            }
            else
            {
                others.AddAll(new TextMatcher(reader, term, head, node.Fields, scorer));
            }
        }

        return Or([.. scored, others]);
    }

    private SetMatcher Collect(string kind, TermPattern pattern, IEnumerable<Matcher> lists)
    {
        var set = new SetMatcher(reader.Budget, kind, pattern.Label);
        foreach (Matcher list in lists)
        {
            set.AddAll(list);
        }

        return set;
    }

    private SetMatcher Set(string kind, IEnumerable<ulong> documents)
    {
        var set = new SetMatcher(reader.Budget, kind);
        foreach (ulong document in documents)
        {
            set.Add(document);
        }

        return set;
    }

    private SetMatcher VectorRange(VectorRangeNode node)
    {
        (IEnumerable<Neighbor> found, DistanceOf distances) = new VectorSearch(reader, node.Query).Within(node.Radius);
        if (node.Query.DistanceName is { } name)
        {
            Distances[name] = distances;
        }

        return Set("VECTOR", found.Select(static near => near.Id));
    }
}
