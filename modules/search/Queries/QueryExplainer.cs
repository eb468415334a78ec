using System.Globalization;
using Marekvs.Modules.Search.Indexing;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Queries;

/// <summary>Shows a parsed query as an indented tree.</summary>
internal sealed class QueryExplainer(WordExpander expander)
{
    public static string LabelOf(Term term, IReadOnlyList<FieldDefinition>? fields) =>
        ScopeOf(fields) + term.List switch { Term.Stems => "+", Term.Sounds => "<", _ => "" } + term.Text;

    public IEnumerable<string> Explain(ParsedQuery query) => query.Knn is not { } knn ? Explain(query.Root) :
    [
        .. Block("VECTOR", Explain(query.Root)).SkipLast(1),
        string.Create(CultureInfo.InvariantCulture, $"}} => {{K={knn.Count} nearest vectors in @{knn.Field.Name}, yields distance as `{knn.DistanceName}`}}"),
    ];

    private static string ScopeOf(IReadOnlyList<FieldDefinition>? fields) => fields is null ? "" : $"@{string.Join('|', fields.Select(static field => field.Name))}:";

    private static string[] Block(string name, IEnumerable<string> lines) => [name + " {", .. lines.Select(static line => "  " + line), "}"];

    private string[] Explain(QueryNode node)
    {
        string[] lines = node switch
        {
            AndNode { Slop: 0, IsInOrder: true } phrase => Block("EXACT", phrase.Parts.SelectMany(Explain)),
            AndNode and => Block("INTERSECT", and.Parts.SelectMany(Explain)),
            OrNode or => Block("UNION", or.Parts.SelectMany(Explain)),
            NotNode not => Block("NOT", Explain(not.Part)),
            OptionalNode optional => Block("OPTIONAL", Explain(optional.Part)),
            WordNode word => expander.Expand(word).Select(static (one, i) => LabelOf(one.Term, one.Fields) + (i > 0 ? "(expanded)" : "")).ToArray() is { Length: > 1 } terms
                ? Block(ScopeOf(word.Fields) + "UNION", terms)
                : [ScopeOf(word.Fields) + word.Word],
            WordPatternNode words => [ScopeOf(words.Fields) + words.Pattern.Label],
            TagPatternNode tags => [$"TAG:@{tags.Field.Name} {{{tags.Pattern.Label}}}"],
            TermNode term => [term.Label],
            RangeNode range => [range.Label],
            KeysNode keys => Block("IDS", keys.Keys),
            VectorRangeNode near => [$"VECTOR {{@{near.Query.Field.Name} within {Value.Format(near.Radius)}}}"],
            AllNode => ["<WILDCARD>"],
            _ => ["<EMPTY>"],
        };
        string attributes = (node.Weight != 1 ? $" $weight: {Value.Format(node.Weight)};" : "") + (node is AndNode sequence and not { Slop: 0, IsInOrder: true }
            ? (sequence.Slop is { } slop ? $" $slop: {Value.Format(slop)};" : "") + (sequence.IsInOrder ? " $inorder: true;" : "")
            : "");
        lines[^1] += attributes.Length > 0 ? $" => {{{attributes} }}" : "";
        return lines;
    }
}
