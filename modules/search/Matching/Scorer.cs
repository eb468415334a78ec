using Marekvs.Modules.Search.Indexing;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Matching;

internal enum Scoring
{
    Bm25Std,
    Bm25StdNorm,
    Bm25StdTanh,
    Bm25,
    TfIdf,
    TfIdfDocNorm,
    DisMax,
    DocScore,
}

/// <summary>Scores documents by the statistics of this node's part of an index.</summary>
internal sealed class Scorer(Scoring scoring, LocalIndex index)
{
    private const double Saturation = 1.2;
    private const double TanhStretch = 4;

    private static readonly string[] Names = ["BM25STD", "BM25STD.NORM", "BM25STD.TANH", "BM25", "TFIDF", "TFIDF.DOCNORM", "DISMAX", "DOCSCORE"];

    private readonly double _averageLength = Math.Max(1, index.Length) / (double)Math.Max(1, index.Documents);

    public bool TakesBestOfUnion => scoring == Scoring.DisMax;

    /// <summary>Whether <see cref="Finish"/> needs the document's row.</summary>
    public bool NeedsDocument => scoring == Scoring.TfIdf || index.Definition.ScoreField is not null;

    public static Scoring Parse(string name) => Array.FindIndex(Names, name.Is) is >= 0 and int at ? (Scoring)at : throw Errors.Unsupported($"The scorer `{Errors.Shown(name)}`");

    public static string NameOf(Scoring scoring) => Names[(int)scoring];

    /// <summary>The inverse document frequency of a term that so many documents have.</summary>
    public double Rarity(long documents) => scoring switch
    {
        Scoring.Bm25 or Scoring.TfIdf or Scoring.TfIdfDocNorm => Math.Log2(1 + (index.Documents / (double)Math.Max(1, documents))),
        Scoring.DisMax => 1,
        _ => Math.Log(1 + ((index.Documents - documents + 0.5) / (documents + 0.5))),
    };

    public double ScoreTerm(double rarity, double frequency, long length) => rarity * scoring switch
    {
        Scoring.TfIdf or Scoring.DisMax => frequency,
        Scoring.TfIdfDocNorm => frequency / length,
        Scoring.Bm25 => frequency / (frequency + (Saturation * (0.5 + (0.5 * length / _averageLength)))),
        _ => frequency * (Saturation + 1) / (frequency + (Saturation * (0.25 + (0.75 * length / _averageLength)))),
    };

    /// <param name="sum">Of the terms; null for a query without text.</param>
    /// <param name="document">If <see cref="NeedsDocument"/>.</param>
    public double Finish(double? sum, StoredDocument? document)
    {
        double own = document?.Score ?? index.Definition.Score;
        return sum is not { } terms ? own : scoring switch
        {
            Scoring.DocScore => own,
            Scoring.DisMax => terms,
            Scoring.TfIdf => own * terms / Math.Max(1, document?.FrequencyMax ?? 1),
            Scoring.Bm25StdTanh => Math.Tanh(own * terms / TanhStretch),
            _ => own * terms,
        };
    }
}
