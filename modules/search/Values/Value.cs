using System.Globalization;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Modules.Search.Values;

/// <summary>Null, a number, a byte string, a list, or the place of a list in <see cref="SpilledLists"/>. The encoding is a tag
/// (0 to 4, in that order) and the content.</summary>
internal readonly struct Value : IEquatable<Value>
{
    private const int OverheadBytes = 48;

    private static readonly object NumberMark = new();
    private static readonly object SpilledMark = new();

    private readonly object? _content;
    private readonly double _number;

    private Value(object? content, double number = 0) => (_content, _number) = (content, number);

    public static Value Null => default;

    public bool IsNull => _content is null;

    public double? Number => ReferenceEquals(_content, NumberMark) ? _number : null;

    public string? Text => _content as string;

    public Value[]? List => _content as Value[];

    public long? SpilledAt => ReferenceEquals(_content, SpilledMark) ? (long)_number : null;

    public bool IsTrue => Number is { } number ? number != 0 : Text is { Length: > 0 } || List is { Length: > 0 };

    /// <summary>Its memory, about.</summary>
    public long Bytes => OverheadBytes + (List?.Sum(static item => item.Bytes) ?? 2L * (Text?.Length ?? 0));

    private byte Tag => _content switch { null => 0, string => 2, Value[] => 3, _ => SpilledAt is null ? (byte)1 : (byte)4 };

    public static implicit operator Value(double number) => new(NumberMark, number);

    public static implicit operator Value(string? text) => new(text);

    public static Value Of(bool truth) => truth ? 1 : 0;

    public static Value Of(IEnumerable<Value> items) => new(items.ToArray());

    public static Value Spilled(long position) => new(SpilledMark, position);

    /// <summary>A total order: null, numbers, strings, lists.</summary>
    public static int Compare(Value left, Value right)
    {
        if (left.Tag != right.Tag)
        {
            return left.Tag - right.Tag;
        }

        return left.List is { } items ? items.AsSpan().SequenceCompareTo(right.List, Comparer<Value>.Create(Compare))
            : left.Text is { } text ? string.CompareOrdinal(text, right.Text)
            : left._number.CompareTo(right._number);
    }

    /// <summary>The order of SORTBY, in which a missing value comes last in both directions.</summary>
    public static int CompareForSort(Value left, Value right, bool isDescending) =>
        isDescending || left.IsNull || right.IsNull ? Compare(right, left) : Compare(left, right);

    /// <summary>Twelve significant digits, as in Redis.</summary>
    public static string Format(double number) =>
        double.IsNaN(number) ? "nan"
        : double.IsInfinity(number) ? RedisNumber.Format(number)
        : double.IsInteger(number) && Math.Abs(number) < long.MaxValue ? ((long)number).ToString(CultureInfo.InvariantCulture)
        : number.ToString("g12", CultureInfo.InvariantCulture);

    public static Value Read(ref RecordReader reader, int depth = 0)
    {
        switch (reader.ReadByte())
        {
            case 0:
                return Null;
            case 1:
                return reader.ReadDouble();
            case 2:
                return reader.ReadText();
            case 3 when depth < 8 * Limits.SearchNestingMax:
                var items = new Value[reader.ReadLength()];
                for (int i = 0; i < items.Length; i++)
                {
                    items[i] = Read(ref reader, depth + 1);
                }

                return new Value(items);
            case 4:
                return Spilled(reader.ReadInt64());
            default:
                throw new RecordFormatException("not a value of the search module");
        }
    }

    /// <summary>The number, also one that a string spells.</summary>
    public double? AsNumber() => Number ?? (Text is { } text && ByteText.TryParseNumber(text, out double number) ? number : null);

    /// <summary>The string, or a number's text.</summary>
    public string? AsText() => Number is { } number ? Format(number) : Text;

    public void Write(RecordWriter writer)
    {
        writer.WriteByte(Tag);
        if (Number is { } number)
        {
            writer.WriteDouble(number);
        }
        else if (Text is { } text)
        {
            writer.WriteText(text);
        }
        else if (List is { } items)
        {
            writer.WriteLength(items.Length);
            Array.ForEach(items, item => item.Write(writer));
        }
        else if (SpilledAt is { } position)
        {
            writer.WriteInt64(position);
        }
    }

    public void Write(RespWriter reply)
    {
        if (List is { } items)
        {
            reply.Array(items.Length);
            Array.ForEach(items, item => item.Write(reply));
        }
        else if (AsText() is { } text)
        {
            reply.Bulk(text.ToBytes());
        }
        else
        {
            reply.Nil();
        }
    }

    public bool Equals(Value other) => Compare(this, other) == 0;

    public override bool Equals(object? obj) => obj is Value other && Equals(other);

    public override int GetHashCode() =>
        List?.Aggregate(0, static (hash, item) => (hash * 31) + item.GetHashCode()) ??
        (Text is { } text ? StringComparer.Ordinal.GetHashCode(text) : _number.GetHashCode());
}
