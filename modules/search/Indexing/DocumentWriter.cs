using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Indexing;

/// <summary>Brings the rows of one document up to date. It keeps its ID, and only the fields that have changed are written.</summary>
internal sealed class DocumentWriter(LocalIndex index, RowTransaction rows, string name)
{
    private readonly IndexDefinition _definition = index.Definition;
    private readonly ushort _partition = KeyAddress.PartitionOf(name.ToBytes());

    /// <param name="raw">Null if the key is no document. One that cannot be indexed is removed too.</param>
    public void Write(RawDocument? raw)
    {
        try
        {
            Write(raw?.Parse(_definition, name));
        }
        catch (FormatException e)
        {
            // The scan and the feed may both bring a new key.
            (string, string) failure = (ByteText.FromUnicode(e.Message), Errors.Shown(name));
            index.Failures += failure == (index.LastError, index.LastErrorKey) ? 0 : 1;
            (index.LastError, index.LastErrorKey) = failure;
            Write((ParsedDocument?)null);
            index.SaveCounters(rows);
        }
    }

    /// <exception cref="FormatException">Before anything is written.</exception>
    private void Write(ParsedDocument? parsed)
    {
        byte[] nameKey = index.Keys.Name(_partition, name);
        byte[]? knownId = rows.Find(nameKey);
        if (knownId is null && parsed is null)
        {
            return;
        }

        ulong id = knownId is null ? ((index.Sequence + 1) * Limits.Partitions) + _partition : IndexKeys.DocumentIn(knownId);
        StoredDocument? old = knownId is null ? null : StoredDocument.Read(rows.Find(index.Keys.Document(id)));
        Value[]?[] before = [.. Enumerable.Range(0, old?.Fields ?? 0).Select(field => StoredDocument.ReadColumn(rows.Find(index.Keys.Column(field, id))))];
        Value[]?[] after = parsed?.Columns ?? [];
        bool[] differs = [.. _definition.Fields.Select(field => Differs(before, after, field.Number))];
        bool textDiffers = old?.Language != parsed?.Language || _definition.Fields.Any(field => field.Type == FieldType.Text && differs[field.Number]);
        bool[] isAnalyzed = [.. _definition.Fields.Select(field => field.Type == FieldType.Text ? textDiffers : differs[field.Number])];
        DocumentTerms? terms = parsed is null ? null : new DocumentTerms(_definition, Limits.SearchDocumentTermsMax).Add(after, parsed.Language, isAnalyzed);
        StoredDocument? now = parsed is null ? null : new StoredDocument(
            name, parsed.Deadline, parsed.Score, parsed.Language, after.Length, textDiffers ? terms!.Length : old!.Length, textDiffers ? terms!.FrequencyMax : old!.FrequencyMax);
        if (now == old && !differs.Contains(true))
        {
            return;
        }

        WritePostings(id, old is null ? [] : new DocumentTerms(_definition, int.MaxValue).Add(before, old.Language, isAnalyzed).Postings, terms?.Postings ?? []);
        foreach (FieldDefinition field in _definition.Fields.Where(field => differs[field.Number]))
        {
            WriteColumn(id, field, before.ElementAtOrDefault(field.Number), after.ElementAtOrDefault(field.Number));
        }

        WriteDocument(id, nameKey, old, now);
    }

    private static bool Differs(Value[]?[] before, Value[]?[] after, int field) =>
        field >= before.Length || field >= after.Length || (before[field] is null) != (after[field] is null) || !before[field].AsSpan().SequenceEqual(after[field]);

    private void WritePostings(ulong id, Dictionary<Term, byte[]> before, Dictionary<Term, byte[]> after)
    {
        var postings = new PostingWriter(index, rows);
        foreach ((Term term, byte[] payload) in after)
        {
            if (!before.Remove(term, out byte[]? old) || !old.AsSpan().SequenceEqual(payload))
            {
                postings.Set(term, id, payload);
            }
        }

        foreach (Term term in before.Keys)
        {
            postings.Set(term, id, payload: null);
        }
    }

    private void WriteColumn(ulong id, FieldDefinition field, Value[]? before, Value[]? after)
    {
        if ((before ?? after) is not null)
        {
            rows.Set(index.Keys.Column(field.Number, id), StoredDocument.EncodeColumn(after));
        }

        if (field.Vector is { IsHnsw: true })
        {
            var graphRows = new GraphRows(index.Keys.Graph(field.Number), rows);
            for (int i = 0; i < Math.Max(before?.Length ?? 0, after?.Length ?? 0); i++)
            {
                if (i < after?.Length)
                {
                    index.GraphOf(field).Add(graphRows, GraphRows.NodeOf(id, i), after[i].Text!.ToBytes());
                }
                else
                {
                    index.GraphOf(field).Remove(graphRows, GraphRows.NodeOf(id, i));
                }
            }
        }
    }

    private void WriteDocument(ulong id, byte[] nameKey, StoredDocument? old, StoredDocument? now)
    {
        if (old is { Deadline: not Cell.NoDeadline })
        {
            rows.Set(index.Keys.Deadline(old.Deadline, id), null);
        }

        if (now is { Deadline: not Cell.NoDeadline })
        {
            rows.Set(index.Keys.Deadline(now.Deadline, id), []);
            index.FirstDeadline = Math.Min(index.FirstDeadline, now.Deadline);
        }

        if (old is null || now is null)
        {
            rows.Set(nameKey, now is null ? null : IndexKeys.Of(id));
            index.Sequence += old is null ? 1UL : 0;
            index.CountDocuments(_partition, now is null ? -1 : 1, rows);
        }

        rows.Set(index.Keys.Document(id), now?.Encode());
        index.Length += (now?.Length ?? 0) - (old?.Length ?? 0);
        index.SaveCounters(rows);
    }
}
