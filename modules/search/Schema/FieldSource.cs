using System.Text.Json;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Schema;

/// <summary>A field of hashes, or a path into JSON documents.</summary>
/// <param name="Identifier">As the user wrote it.</param>
/// <param name="Path">Null for a hash.</param>
internal sealed record FieldSource(string Identifier, DocumentPath? Path)
{
    private readonly byte[] _name = Identifier.ToBytes();

    /// <param name="identifier">A field's name, or a path.</param>
    /// <param name="documents">Null for hashes.</param>
    public static FieldSource Of(string identifier, DocumentForm? documents)
    {
        try
        {
            return new FieldSource(identifier, documents?.Compile(identifier.ToBytes()));
        }
        catch (FormatException e)
        {
            throw Errors.Of($"Invalid JSONPath '{Errors.Shown(identifier)}': {ByteText.FromUnicode(e.Message)}");
        }
    }

    public static string TextOf(in ElementValue value) => ByteText.Of(CountedValue.Read(value, value.HasCounter ? new byte[CountedValue.ScratchBytes] : []));

    /// <summary>The field's value, or the JSON text of each match.</summary>
    /// <param name="key">A key of the index's type.</param>
    /// <param name="deadline">Lowered to that of the field.</param>
    /// <exception cref="FormatException">The path exceeds a limit.</exception>
    public string[] Read(Key key, ref long deadline)
    {
        if (Path is not null)
        {
            return [.. Path.Select(key).Select(static match => ByteText.Of(match))];
        }

        if (!key.TryGet(key.Type!.Fields!, _name, out ElementValue value))
        {
            return [];
        }

        deadline = Math.Min(deadline, value.Deadline);
        return [TextOf(value)];
    }

    /// <summary>The first of those values as clients get it: a JSON string without its quotes, and a boolean as 1 or 0.</summary>
    public string? FirstOf(string[] values) => values switch
    {
        [] => null,
        [var first, ..] when Path is null => first,
        [['"', ..] quoted, ..] => Unquote(quoted),
        ["true", ..] => "1",
        ["false", ..] => "0",
        ["null", ..] => null,
        [var other, ..] => other,
    };

    private static string Unquote(string json)
    {
        if (!json.Contains('\\', StringComparison.Ordinal))
        {
            return json[1..^1];
        }

        var reader = new Utf8JsonReader(json.ToBytes());
        reader.Read();
        return StringOf(ref reader);
    }

    /// <exception cref="FormatException">It is not valid Unicode.</exception>
    public static string StringOf(ref Utf8JsonReader reader)
    {
        try
        {
            byte[] plain = new byte[reader.ValueSpan.Length];
            return ByteText.Of(plain.AsSpan(0, reader.CopyString(plain)));
        }
        catch (InvalidOperationException e)
        {
            throw new FormatException("a string is not valid Unicode", e);
        }
    }
}
