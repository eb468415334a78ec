using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Strings;

/// <summary>
/// A string is one record with an empty element name.
/// <code>
/// tag 's', no suffix: a dotted cell
///   dot payload    the bytes as SET wrote them; of a counter, the base number in the client's own spelling
///   counter slots  what INCR, DECR and INCRBYFLOAT added on each origin; they never rewrite the payload
/// visible = payload                 while no increment is there
///         = payload + slots         when the payload reads as a number, or there is none (0)
///         = payload, slots masked   when a concurrent write put something else there
/// </code>
/// </summary>
internal static class StringRecord
{
    /// <summary>Longest text whose encoding is embstr.</summary>
    private const int EmbeddedBytesMax = 44;

    internal static readonly RecordKind Kind = new((byte)'s', "string") { Conflicts = new ConflictForm() };

    internal static readonly KeyType Type = new("string", order: 1, isSingle: true, EncodingOf, Kind)
    {
        Events = KeyspaceEvents.String,
        Propagate = StringPropagation.Write,
        Rdb = new RdbForm(StringDump.Write, StringDump.Read, RdbValueType.String),
    };

    /// <summary>What a string command answers for a key that holds no string.</summary>
    /// <param name="key">A key whose string record was not found. No other type can hide one, since strings come first
    /// in the order of types.</param>
    /// <param name="absent">The answer when nothing is there.</param>
    internal static Reply Missing(Key key, Reply absent) => key.Exists ? Reply.WrongType : absent;

    /// <summary>The bytes of a string; none when the key does not exist.</summary>
    /// <param name="key">The key.</param>
    /// <param name="scratch"><see cref="CountedValue.ScratchBytes"/> for a counter's text.</param>
    /// <param name="isOther">Whether it holds another type.</param>
    internal static ReadOnlySpan<byte> Read(Key key, Span<byte> scratch, out bool isOther)
    {
        bool isString = key.TryGet(Kind, default, out ElementValue value);
        isOther = !isString && key.Exists;
        return isString ? CountedValue.Read(value, scratch) : default;
    }

    /// <summary>Whether a string is paged. It is then too long to be a number, and need not be loaded to find that out.</summary>
    internal static bool IsPaged(Key key) => key.PagedLength(Kind) > 0;

    /// <summary>Writes a string in the place of a key of any type.</summary>
    internal static void Replace(in CommandCall call, Key key, ReadOnlySpan<byte> text, PutOptions options)
    {
        KeyType? type = key.Type;
        if (call.Keyspace.Notifies(KeyspaceEvents.Overwritten | KeyspaceEvents.TypeChanged))
        {
            call.Keyspace.NotifyReplaced(key.Name, type, Type);
        }

        if (type is not null && !ReferenceEquals(type, Type))
        {
            options = options.KeepDeadline ? new PutOptions(key.Deadline, state: options.State) : options;
            key.Delete();
        }

        key.Put(Kind, default, text, options);
    }

    private static string EncodingOf(Key key)
    {
        Span<byte> scratch = stackalloc byte[CountedValue.ScratchBytes];
        var text = StringView.Of(key, scratch, out _);
        return text.Length > EmbeddedBytesMax ? "raw" : RedisNumber.TryParseInt64(text.Whole(), out _) ? "int" : "embstr";
    }
}
