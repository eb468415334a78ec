using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Indexing;

/// <summary>Changes the posting lists of an index. A transaction changes each list at most once, so it need not scan its own writes.</summary>
internal sealed class PostingWriter(LocalIndex index, RowTransaction rows)
{
    /// <summary>A longer term is listed under the empty suffix, which every lookup reads.</summary>
    public const int SuffixedLengthMax = 64;

    private const int BlockBytes = 512;

    /// <param name="term">The list.</param>
    /// <param name="document">The document.</param>
    /// <param name="payload">Null to remove its posting.</param>
    public void Set(Term term, ulong document, byte[]? payload)
    {
        byte[] key = index.Keys.Head(term.List, term.Text);
        var head = PostingHead.Read(rows.Find(key));
        ulong sealedUpTo = head.SealedUpTo;
        ReadOnlySpan<byte> tail = head.Row.AsSpan(head.TailStart);
        int added;
        if (document <= sealedUpTo)
        {
            added = SetInBlock(term, sealedUpTo, document, payload);
        }
        else
        {
            byte[] postings = PostingBlock.Set(head.Row, head.TailStart, document, payload, out added);
            if (postings.Length > BlockBytes)
            {
                (byte[] block, sealedUpTo, postings) = PostingBlock.Split(postings, BlockBytes);
                rows.Set(BlockKey(term, sealedUpTo), block);
            }

            tail = postings;
        }

        long count = head.Count + added;
        rows.Set(key, count == 0 ? null : PostingHead.Encode(count, sealedUpTo, tail));
        index.Postings += added;
        if ((head.Count == 0) != (count == 0))
        {
            index.Words += term.List == Term.Words ? added : 0;
            SetSuffixes(term, exists: count > 0);
        }
    }

    private int SetInBlock(Term term, ulong sealedUpTo, ulong document, byte[]? payload)
    {
        (byte[] key, byte[] block) = rows.Store.Scan(BlockKey(term, document), BlockKey(term, ulong.MaxValue)).FirstOrDefault((BlockKey(term, sealedUpTo), []));
        byte[] postings = PostingBlock.Set(block, 0, document, payload, out int added);
        if (postings.Length > 2 * BlockBytes && PostingBlock.Split(postings, BlockBytes) is (var first, var last, { Length: > 0 } second))
        {
            rows.Set(BlockKey(term, last), first);
            postings = second;
        }

        rows.Set(key, postings.Length == 0 ? null : postings);
        return added;
    }

    private byte[] BlockKey(Term term, ulong last) => [.. index.Keys.Blocks(term.List, term.Text), .. IndexKeys.Of(last)];

    private void SetSuffixes(Term term, bool exists)
    {
        if (index.HasSuffixes(term.List))
        {
            foreach (string suffix in term.Text.Length > SuffixedLengthMax ? [""] : Enumerable.Range(0, term.Text.Length).Select(start => term.Text[start..]))
            {
                rows.Set(index.Keys.Suffix(term.List, $"{suffix}\0{term.Text}"), exists ? term.Text.ToBytes() : null);
            }
        }
    }
}
