using Marekvs.Abstractions.Crdt;

namespace Marekvs.Modules.Search.Values;

/// <summary>A document or a group on its way through a query.</summary>
internal sealed class Row
{
    private const int OverheadBytes = 300;

    public string Key { get; init; } = "";

    public double Score { get; set; }

    /// <summary>To the vector of a nearest-neighbour query.</summary>
    public double Distance { get; init; }

    public Value SortKey { get; init; }

    public Value Payload { get; set; }

    public OrderedDictionary<string, Value> Fields { get; } = new(StringComparer.Ordinal);

    /// <summary>Its memory, about.</summary>
    public long Bytes => OverheadBytes + (2L * Key.Length) + SortKey.Bytes + Fields.Sum(static one => one.Value.Bytes);

    public Value this[string name]
    {
        get => Fields.TryGetValue(name, out Value value) ? value : Value.Null;
        set => Fields[name] = value;
    }

    public static Row Read(ref RecordReader reader)
    {
        var row = new Row
        {
            Key = reader.ReadText(),
            Score = reader.ReadDouble(),
            Distance = reader.ReadDouble(),
            SortKey = Value.Read(ref reader),
            Payload = Value.Read(ref reader),
        };
        for (int left = reader.ReadLength(); left > 0; left--)
        {
            row[reader.ReadText()] = Value.Read(ref reader);
        }

        return row;
    }

    public void Write(RecordWriter writer)
    {
        writer.WriteText(Key);
        writer.WriteDouble(Score);
        writer.WriteDouble(Distance);
        SortKey.Write(writer);
        Payload.Write(writer);
        writer.WriteLength(Fields.Count);
        foreach ((string name, Value value) in Fields)
        {
            writer.WriteText(name);
            value.Write(writer);
        }
    }
}
