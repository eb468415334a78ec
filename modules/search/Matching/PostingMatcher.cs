using Marekvs.Modules.Search.Indexing;
using Marekvs.Modules.Search.Queries;
using Marekvs.Modules.Search.Schema;

namespace Marekvs.Modules.Search.Matching;

/// <summary>Walks one posting list. It reads only the blocks that it is asked about.</summary>
internal class PostingMatcher(IndexReader reader, Term term, PostingHead head, string kind, string label) : Matcher(kind, label)
{
    private IEnumerator<(ulong Last, byte[] Postings)>? _blocks;
    private PostingBlock _block = new([], 0);

    /// <summary>The current block has no later document.</summary>
    private ulong _last;

    /// <summary>The distance that it spans, as a guess at that of the next one.</summary>
    private ulong _span;

    public override long Estimate => head.Count;

    public override bool IsEstimateExact => true;

    protected ReadOnlySpan<byte> Payload => _block.Payload;

    protected virtual bool Accepts() => true;

    protected override ulong Seek(ulong target)
    {
        while (true)
        {
            while (target <= _last && _block.MoveNext())
            {
                if (_block.Document >= target && Accepts())
                {
                    return _block.Document;
                }
            }

            if (_last == End)
            {
                return End;
            }

            reader.Budget.Step();
            Load(Math.Max(target, _last + 1));
        }
    }

    private void Load(ulong from)
    {
        if (from <= head.SealedUpTo)
        {
            if (_blocks is null || from - _last > 4 * _span)
            {
                _blocks = reader.Blocks(term, from).GetEnumerator();
            }

            while (_blocks.MoveNext())
            {
                if (_blocks.Current is (var last, var postings) && last >= from)
                {
                    int at = 0;
                    (_block, _last, _span) = (new PostingBlock(postings, 0), last, last + 1 - (PostingBlock.ReadVarint(postings, ref at) >> 1));
                    return;
                }
            }
        }

        (_block, _last) = (new PostingBlock(head.Row, head.TailStart), End);
    }
}

/// <summary>Walks the list of a word, stem or sound, whose postings have fields and positions. See <see cref="DocumentTerms"/>.</summary>
internal sealed class TextMatcher(IndexReader reader, Term term, PostingHead head, IReadOnlyList<FieldDefinition>? fields, Scorer scorer)
    : PostingMatcher(reader, term, head, "TEXT", QueryExplainer.LabelOf(term, fields))
{
    private readonly IndexDefinition _index = reader.Index.Definition;
    private readonly double _rarity = scorer.Rarity(head.Count);

    public override bool IsEstimateExact => fields is null;

    public override bool HasPositions => true;

    public override void AddPositions(ulong document, List<long> positions) => Read(positions);

    protected override bool Accepts() => fields is null || Read(positions: null).IsInFields;

    protected override double ScoreMatch(ulong document)
    {
        (_, double frequency, long length) = Read(positions: null);
        return scorer.ScoreTerm(_rarity, frequency, length);
    }

    private (bool IsInFields, double Frequency, long Length) Read(List<long>? positions)
    {
        ReadOnlySpan<byte> payload = Payload;
        (int at, bool isInFields, double frequency) = (0, false, 0);
        long length = (long)PostingBlock.ReadVarint(payload, ref at);
        while (at < payload.Length)
        {
            (int field, int count) = ((int)PostingBlock.ReadVarint(payload, ref at), (int)PostingBlock.ReadVarint(payload, ref at));
            bool isSearched = IsSearched(field);
            isInFields |= isSearched;
            frequency += isSearched ? _index.Fields[field].Weight * (_index.Has(IndexOptions.NoFreqs) ? 1 : count) : 0;
            for (long position = (long)field << 32; count > 0 && !_index.Has(IndexOptions.NoOffsets); count--)
            {
                position += (long)PostingBlock.ReadVarint(payload, ref at);
                (isSearched ? positions : null)?.Add(position);
            }
        }

        return (isInFields, frequency, length);
    }

    private bool IsSearched(int field)
    {
        for (int i = 0; i < fields?.Count; i++)
        {
            if (fields[i].Number == field)
            {
                return true;
            }
        }

        return fields is null;
    }
}
