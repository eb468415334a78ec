using System.Text;
using System.Text.Unicode;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Search.Suggestions;

/// <summary>
/// An autocomplete dictionary. Suggestions with a common prefix, in any case, are one range of records.
/// <code>
/// name     the text in lower case | 0xFF | the text
/// tag 'u'  the score as decimal text, and a counter for INCR
/// tag 'U'  the payload, if there is one
/// RDB      count | { text 0 | score | payload 0 (from version 1) | unused number (from version 2) }
/// </code>
/// </summary>
internal static class SuggestionKey
{
    private const string Name = "trietype0";

    /// <summary>No byte of UTF-8.</summary>
    private const byte Separator = 0xFF;

    public static readonly RecordKind Score = new((byte)'u', "suggestion") { Test = static (name, _) => IsName(name) };

    public static readonly RecordKind Payload = new((byte)'U', "suggestion payload") { Test = static (name, _) => IsName(name) };

    public static readonly KeyType Type = new(Name, order: 12, isSingle: false, static _ => "raw", Score, Payload)
    {
        Propagate = Propagate,
        Rdb = RdbForm.OfModule(new RdbModuleType(Name, version: 1, newestVersion: 2), Save, Load),
    };

    /// <summary>Whether bytes are UTF-8 of at most so many characters.</summary>
    public static bool IsText(ReadOnlySpan<byte> text, int charactersMax) => Utf8.IsValid(text) && Encoding.UTF8.GetCharCount(text) <= charactersMax;

    public static byte[] Fold(ReadOnlySpan<byte> text) => Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(text).ToLowerInvariant());

    public static byte[] NameOf(ReadOnlySpan<byte> text) => [.. Fold(text), Separator, .. text];

    public static ReadOnlySpan<byte> FoldedIn(ReadOnlySpan<byte> name) => name[..name.IndexOf(Separator)];

    public static ReadOnlySpan<byte> TextIn(ReadOnlySpan<byte> name) => name[(name.IndexOf(Separator) + 1)..];

    /// <summary>Redis's scores have single precision.</summary>
    public static float ScoreOf(in ElementValue value) => CountedValue.TryReadNumber(value, out CounterSum score) ? Clamp(score.AsDouble) : 0;

    private static float Clamp(double score) => double.IsNaN(score) ? 0 : (float)Math.Clamp(score, float.MinValue, float.MaxValue);

    private static bool IsName(ReadOnlySpan<byte> name) => name.Contains(Separator) && Utf8.IsValid(FoldedIn(name)) && Utf8.IsValid(TextIn(name));

    private static byte[] Format(float score) => Encoding.ASCII.GetBytes(RedisNumber.Format(score));

    /// <summary>Removals come last, because a key that is empty in between loses its TTL.</summary>
    private static bool Propagate(Key key, KeyChange change, ReplicaCommands commands)
    {
        foreach (ElementChange entry in change.Elements)
        {
            if (!key.TryGet(Score, entry.Name, out ElementValue score))
            {
                continue;
            }

            // FT.SUGADD cannot remove a payload.
            if (entry.IsRemoved)
            {
                commands.Begin("FT.SUGDEL", key).Add(TextIn(entry.Name));
            }

            commands.Begin("FT.SUGADD", key).Add(TextIn(entry.Name)).Add(Format(ScoreOf(score)));
            if (entry.Kind == Payload && !entry.IsRemoved)
            {
                commands.Add("PAYLOAD"u8).Add(entry.Payload.Span);
            }
        }

        foreach (ElementChange entry in change.Elements.Where(static entry => entry.IsRemoved && entry.Kind == Score))
        {
            commands.Begin("FT.SUGDEL", key).Add(TextIn(entry.Name));
        }

        return true;
    }

    private static void Save(Key key, RdbModuleWriter writer)
    {
        writer.WriteInt64(key.Count(Type));
        for (ElementCursor entries = key.Scan(Score); entries.MoveNext();)
        {
            writer.WriteString([.. TextIn(entries.Element), 0]);
            writer.WriteDouble(ScoreOf(entries.Value));
            writer.WriteString(key.TryGet(Payload, entries.Element, out ElementValue payload) ? [.. payload.Payload, 0] : [0]);
        }
    }

    private static void Load(ref RdbModuleReader reader, Key key)
    {
        for (ulong left = reader.ReadUInt64(); left > 0; left--)
        {
            if (reader.ReadString() is not [.. var text, 0] || !IsText(text, Limits.SuggestionCharactersMax))
            {
                throw new RecordFormatException("a suggestion is not valid text");
            }

            byte[] name = NameOf(text);
            key.Put(Score, name, Format(Clamp(reader.ReadDouble())));
            if (reader.Version >= 1 && reader.ReadString() is [.. { Length: > 0 } payload, _])
            {
                key.Put(Payload, name, payload);
            }

            if (reader.Version >= 2)
            {
                reader.ReadUInt64();
            }
        }
    }
}
