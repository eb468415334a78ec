using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Text;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Indexing;

/// <summary>Reads the rows of an index for one query.</summary>
/// <param name="index">The index.</param>
/// <param name="indexes">Has its lock and its store.</param>
/// <param name="share">The partitions that the query answers for. The node may hold more.</param>
/// <param name="budget">The query's.</param>
internal sealed class IndexReader(LocalIndex index, LocalIndexes indexes, PartitionSet share, QueryBudget budget)
{
    public LocalIndex Index => index;

    public PartitionSet Share => share;

    public QueryBudget Budget => budget;

    public INodeIndex Store { get; } = indexes.Store;

    /// <summary>Runs a function while no document changes.</summary>
    public T Locked<T>(Func<T> read) => indexes.Read(() =>
    {
        Verify();
        return read();
    });

    /// <summary>Throws if what was read so far may be incomplete.</summary>
    public void Verify()
    {
        if (index.IsDropped || !share.IsWithin(Store.Partitions))
        {
            throw Errors.IndexChanged;
        }
    }

    public StoredDocument? Document(ulong document) => StoredDocument.Read(Store.Find(index.Keys.Document(document)));

    public ulong? IdOf(string name) => Store.Find(index.Keys.Name(KeyAddress.PartitionOf(name.ToBytes()), name)) is { } id ? IndexKeys.DocumentIn(id) : null;

    public PostingHead Head(Term term) => PostingHead.Read(Store.Find(index.Keys.Head(term.List, term.Text)));

    /// <param name="list">See <see cref="Term.List"/>.</param>
    /// <param name="first">The first term.</param>
    /// <param name="last">The beginning of the last terms.</param>
    public IEnumerable<(Term Term, PostingHead Head)> Heads(int list, string first, string last)
    {
        byte[] start = index.Keys.Head(list, first);
        foreach ((byte[] key, byte[] row) in Store.Scan(start, IndexKeys.End(index.Keys.Head(list, last))))
        {
            budget.Step();
            yield return (new Term(list, ByteText.Of(key.AsSpan(start.Length - first.Length))), PostingHead.Read(row));
        }
    }

    public IEnumerable<(Term Term, PostingHead Head)> Heads(int list, TermPattern pattern)
    {
        if (pattern.Part.Length == 0 || !index.HasSuffixes(list))
        {
            return Heads(list, pattern.Start, pattern.Start).Where(one => pattern.Matches(one.Term.Text));
        }

        return TermsBySuffix(list, pattern.Part).Concat(TermsBySuffix(list, "\0")).Where(pattern.Matches).Distinct()
            .Select(text => new Term(list, text)).Select(term => (term, Head(term)));
    }

    /// <summary>The sealed blocks of a list, from that of a document on, each with its last document.</summary>
    public IEnumerable<(ulong Last, byte[] Postings)> Blocks(Term term, ulong from)
    {
        byte[] prefix = index.Keys.Blocks(term.List, term.Text);
        return Store.Scan([.. prefix, .. IndexKeys.Of(from)], IndexKeys.End(prefix)).Select(static row => (IndexKeys.DocumentIn(row.Key), row.Value));
    }

    public IEnumerable<(ulong Document, byte[] Row)> ColumnRows(FieldDefinition field, ulong from) =>
        Store.Scan(index.Keys.Column(field.Number, from), IndexKeys.End(index.Keys.Column(field.Number))).Select(static row => (IndexKeys.DocumentIn(row.Key), row.Value));

    public byte[]? ColumnRow(FieldDefinition field, ulong document) => Store.Find(index.Keys.Column(field.Number, document));

    private IEnumerable<string> TermsBySuffix(int list, string start)
    {
        byte[] prefix = index.Keys.Suffix(list, start);
        foreach ((_, byte[] term) in Store.Scan(prefix, IndexKeys.End(prefix)))
        {
            budget.Step();
            budget.Hold(term.Length);
            yield return ByteText.Of(term);
        }
    }
}
