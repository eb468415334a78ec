using System.Globalization;
using Marekvs.Modules.Search.Indexing;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Text;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Queries;

/// <summary>A part of a parsed query.</summary>
internal abstract record QueryNode
{
    public double Weight { get; init; } = 1;

    /// <summary>The words and text patterns that a match may contain.</summary>
    public IEnumerable<TextNode> Texts => this switch
    {
        TextNode text => [text],
        AndNode and => and.Parts.SelectMany(static part => part.Texts),
        OrNode or => or.Parts.SelectMany(static part => part.Texts),
        OptionalNode optional => optional.Part.Texts,
        _ => [],
    };
}

internal sealed record AllNode : QueryNode;

internal sealed record NoneNode : QueryNode;

/// <param name="Parts">All must match.</param>
/// <param name="Slop">How many other words may stand between theirs; null for any, in any field.</param>
/// <param name="IsInOrder">Whether their words must stand in this order.</param>
internal sealed record AndNode(IReadOnlyList<QueryNode> Parts, int? Slop = null, bool IsInOrder = false) : QueryNode;

internal sealed record OrNode(IReadOnlyList<QueryNode> Parts) : QueryNode;

internal sealed record NotNode(QueryNode Part) : QueryNode;

/// <summary>Matches everything, and only adds to the score.</summary>
internal sealed record OptionalNode(QueryNode Part) : QueryNode;

/// <param name="Fields">The text fields to look in; null for all.</param>
internal abstract record TextNode(IReadOnlyList<FieldDefinition>? Fields) : QueryNode;

/// <summary>A word and, unless it is verbatim, its stem, synonyms and sound.</summary>
internal sealed record WordNode(string Word, IReadOnlyList<FieldDefinition>? Fields, bool IsVerbatim, bool IsPhonetic = true) : TextNode(Fields);

internal sealed record WordPatternNode(TermPattern Pattern, IReadOnlyList<FieldDefinition>? Fields) : TextNode(Fields);

/// <summary>One posting list without positions: a tag, or a missing or empty field.</summary>
internal sealed record TermNode(Term Term, string Label) : QueryNode;

internal sealed record TagPatternNode(FieldDefinition Field, TermPattern Pattern) : QueryNode;

internal sealed record KeysNode(IReadOnlyList<string> Keys) : QueryNode;

/// <summary>Numbers or places.</summary>
/// <param name="Field">Their field.</param>
/// <param name="Ranges">The terms to look at: the first, and the beginning of the last.</param>
/// <param name="Matches">Which of those match.</param>
/// <param name="Label">How FT.EXPLAIN shows it.</param>
internal sealed record RangeNode(FieldDefinition Field, IReadOnlyList<(string First, string Last)> Ranges, Func<string, bool> Matches, string Label) : QueryNode;

/// <summary>The documents within a radius of a vector.</summary>
internal sealed record VectorRangeNode(VectorQuery Query, double Radius) : QueryNode;

/// <summary>The vector of a range or nearest-neighbour query, and its options.</summary>
internal sealed class VectorQuery(FieldDefinition vectorField, byte[] vector)
{
    public FieldDefinition Field => vectorField;

    public byte[] Vector => vector;

    /// <summary>The property that gets the distance.</summary>
    public string? DistanceName { get; set; }

    /// <summary>The K of KNN.</summary>
    public int Count { get; set; }

    public int Ef { get; private set; } = vectorField.Vector!.EfRuntime;

    public double Epsilon { get; private set; } = vectorField.Vector!.Epsilon;

    /// <summary>For a filtered query: compare with each match, search the graph, or with null choose.</summary>
    public bool? IsBruteForce { get; private set; }

    /// <summary>The least beam of a filtered search.</summary>
    public int BatchSize { get; private set; }

    public static VectorQuery Of(FieldDefinition field, string blob) =>
        field.Vector is not { Space: var space } ? throw Errors.Of($"Expected a VECTOR field: `{Errors.Shown(field.Name)}`")
        : blob.ToBytes() is var vector && space.IsValid(vector) ? new VectorQuery(field, vector)
        : throw Errors.Of(string.Create(
            CultureInfo.InvariantCulture, $"query vector blob size ({blob.Length}) does not match index's expected size ({space.Bytes}), or the vector is not finite"));

    /// <param name="option">In any case.</param>
    /// <param name="value">With its parameter resolved.</param>
    public void Set(string option, string value) => _ = option.ToUpperInvariant() switch
    {
        "AS" or "YIELD_DISTANCE_AS" => (object)(DistanceName = value),
        "EF_RUNTIME" when vectorField.Vector!.IsHnsw => Ef = (int)Arguments.ParseInteger(value, option, min: 1, VectorOptions.EfMax),
        "EPSILON" => Epsilon = Arguments.ParseNumber(value, option),
        "BATCH_SIZE" => BatchSize = (int)Arguments.ParseInteger(value, option, min: 1, VectorOptions.EfMax),
        "HYBRID_POLICY" or "POLICY" when value.Is("ADHOC_BF") || value.Is("ADHOC") || value.Is("BATCHES") => IsBruteForce = !value.Is("BATCHES"),
        _ => throw Errors.Of($"Invalid option for a query of the vector field `{Errors.Shown(vectorField.Name)}`: {Errors.Shown(option)} {Errors.Shown(value)}"),
    };
}

/// <param name="Root">What documents must match.</param>
/// <param name="Knn">Takes the nearest of them.</param>
/// <param name="Vectors">All vector queries in it.</param>
internal sealed record ParsedQuery(QueryNode Root, VectorQuery? Knn, IReadOnlyList<VectorQuery> Vectors)
{
    public IEnumerable<string> DistanceNames => Vectors.Select(static vector => vector.DistanceName).OfType<string>();
}
