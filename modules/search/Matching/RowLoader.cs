using System.Runtime.InteropServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Search.Indexing;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Text;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Matching;

/// <summary>Which properties the rows of a query get.</summary>
internal sealed class Projection
{
    /// <summary>Read from the keys.</summary>
    public List<(string Name, FieldSource Source, FieldDefinition? Field)> Loaded { get; } = [];

    /// <summary>Read from the index.</summary>
    public List<FieldDefinition> Columns { get; } = [];

    /// <summary>Each name of the query, and that in the row.</summary>
    public List<(string Distance, string Name)> Distances { get; } = [];

    public List<string> KeyNames { get; } = [];

    /// <summary>The property that gets the sort key.</summary>
    public string? SortKeyName { get; set; }

    /// <summary>Whether it gets every field of a hash.</summary>
    public bool LoadsHash { get; set; }

    public bool LoadsPayload { get; set; }

    /// <summary>Whether numeric fields become numbers, instead of keeping their text.</summary>
    public bool ParsesNumbers { get; init; }

    /// <summary>Whether a JSON path yields an array of all its matches, as from dialect 3 on.</summary>
    public bool ReturnsAllMatches { get; set; }

    public Highlighter? Highlighter { get; set; }

    public bool ReadsKeys => LoadsHash || LoadsPayload || Loaded.Count > 0;

    /// <summary>Of a JSON document, a name that is neither a field of the schema nor a path with a <c>$</c> is absent, like a field that a hash lacks.</summary>
    public void Load(IndexDefinition index, string property, string name)
    {
        if (!index.IsJson || property.StartsWith('$') || index.Find(property) is not null)
        {
            Loaded.Add((name, index.SourceOf(property), index.Find(property)));
        }
    }

    public void LoadAll(IndexDefinition index)
    {
        LoadsHash = !index.IsJson;
        if (index.IsJson)
        {
            Loaded.Add(("$", FieldSource.Of("$", index.Documents), null));
        }
    }
}

/// <summary>Makes the rows of a query's matches. It holds no lock of the index, so it sees each key as it is by then.</summary>
internal sealed class RowLoader(IndexReader reader, Selection selection, Projection projection, Dictionary<string, DistanceOf> distances)
{
    private readonly IndexDefinition _index = reader.Index.Definition;
    private readonly ColumnReader[] _columns = [.. projection.Columns.Select(field => new ColumnReader(reader, field))];
    private readonly Dictionary<FieldDefinition, Func<string, bool>> _highlighted = [];

    /// <summary>The matches that were deleted or had expired before they were loaded.</summary>
    public long Vanished { get; private set; }

    public async IAsyncEnumerable<Row> LoadAsync(IEnumerable<Hit> hits)
    {
        foreach (Hit hit in hits)
        {
            reader.Budget.Step();
            if (reader.Document(hit.Document) is { } document && Begin(hit, document.Name) is var row && (!projection.ReadsKeys || await TryLoadAsync(row)))
            {
                yield return row;
            }
            else
            {
                reader.Verify();
                Vanished++;
            }
        }
    }

    private Row Begin(Hit hit, string key)
    {
        var row = new Row { Key = key, Score = hit.Score, Distance = hit.Distance, SortKey = hit.SortKey };
        foreach ((string distance, string name) in projection.Distances)
        {
            Set(row, name, distances.GetValueOrDefault(distance)?.Invoke(hit.Document) is double found ? found : Value.Null);
        }

        if (projection.SortKeyName is { } sortKeyName)
        {
            Set(row, sortKeyName, hit.SortKey);
        }

        projection.KeyNames.ForEach(name => row[name] = key);
        for (int i = 0; i < _columns.Length; i++)
        {
            Set(row, projection.Columns[i].Name, _columns[i].First(hit.Document));
        }

        return row;
    }

    private static void Set(Row row, string name, Value value)
    {
        if (!value.IsNull)
        {
            row[name] = value;
        }
    }

    private async ValueTask<bool> TryLoadAsync(Row row)
    {
        if (await reader.Store.ReadKeyAsync(reader.Index.Space, row.Key.ToBytes(), Read, reader.Budget.Cancellation) is not { } content)
        {
            return false;
        }

        row.Payload = content.Failure is null ? content.Payload : throw Errors.Of(ByteText.FromUnicode(content.Failure));
        foreach ((string name, string? text, FieldDefinition? field) in content.Fields)
        {
            Set(row, name, text is null ? Value.Null : Convert(text, field));
        }

        return true;
    }

    private Content? Read(Key key)
    {
        if (!_index.HasTypeOf(key))
        {
            return null;
        }

        var content = new Content();
        long deadline = 0;
        try
        {
            if (projection.LoadsHash)
            {
                ReadHash(key, content);
            }

            foreach ((string name, FieldSource source, FieldDefinition? field) in projection.Loaded)
            {
                string[] values = source.Read(key, ref deadline);
                bool isArray = projection.ReturnsAllMatches && source.Path is not null && values.Length > 0;
                content.Add(name, isArray ? $"[{string.Join(',', values)}]" : source.FirstOf(values), isArray ? null : field);
            }

            content.Payload = projection.LoadsPayload ? _index.PayloadField?.FirstOf(_index.PayloadField.Read(key, ref deadline)) : null;
        }
        catch (FormatException e)
        {
            content.Failure = e.Message;
        }

        return content;
    }

    private void ReadHash(Key key, Content content)
    {
        RecordKind kind = key.Type!.Fields!;
        for (ElementCursor fields = key.ScanInserted(kind) ?? key.Scan(kind); fields.MoveNext();)
        {
            string name = ByteText.Of(fields.Element);
            if (name != _index.PayloadField?.Identifier)
            {
                bool needsField = projection.ParsesNumbers || projection.Highlighter is not null;
                content.Add(name, FieldSource.TextOf(fields.Value), needsField ? _index.Fields.FirstOrDefault(field => field.Source.Identifier == name) : null);
            }
        }
    }

    private Value Convert(string text, FieldDefinition? field)
    {
        if (field is { Type: FieldType.Text } && projection.Highlighter is { } highlighter)
        {
            reader.Budget.Check();
            return highlighter.Apply(field.Name, text, CollectionsMarshal.GetValueRefOrAddDefault(_highlighted, field, out _) ??= selection.Expander.MatchesIn(selection.Query.Root, field));
        }

        return field is { Type: FieldType.Numeric } && projection.ParsesNumbers && ByteText.TryParseNumber(text, out double number) ? number : text;
    }

    private sealed class Content
    {
        private long _uncheckedBytes;

        public List<(string Name, string? Text, FieldDefinition? Field)> Fields { get; } = [];

        public string? Payload { get; set; }

        public string? Failure { get; set; }

        public void Add(string name, string? text, FieldDefinition? field)
        {
            Fields.Add((name, text, field));
            _uncheckedBytes += ((Value)name).Bytes + ((Value)text).Bytes;
            if (_uncheckedBytes >= HeapRoom.AskFrom)
            {
                HeapRoom.OfProcess.Take(_uncheckedBytes);
                _uncheckedBytes = 0;
            }
        }
    }
}
