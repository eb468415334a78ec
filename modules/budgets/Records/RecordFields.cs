using Marekvs.Abstractions.Crdt;

namespace Marekvs.Modules.Budgets.Records;

/// <summary>Numbers in records and messages, checked as they are read.</summary>
internal static class RecordFields
{
    /// <summary>Above any share, since each account's funds are limited; the sum of two such numbers fits a long.</summary>
    public const long NumberMax = (1L << 62) - 1;

    public static void WriteNumber(this RecordWriter writer, long number) => writer.WriteVarint(checked((ulong)number));

    public static long ReadNumber(this ref RecordReader reader, long most = NumberMax) =>
        reader.ReadVarint() is var number && number <= (ulong)most ? (long)number : throw Invalid();

    public static void WriteDot(this RecordWriter writer, Dot dot)
    {
        writer.WriteUInt64(dot.Stamp.Value);
        writer.WriteUInt32(dot.Origin.Value);
    }

    public static Dot ReadDot(this ref RecordReader reader) => new(new Stamp(reader.ReadUInt64()), new Origin(reader.ReadUInt32()));

    public static void WriteSized(this RecordWriter writer, ReadOnlySpan<byte> bytes)
    {
        writer.WriteLength(bytes.Length);
        writer.WriteBytes(bytes);
    }

    public static byte[] ReadSized(this ref RecordReader reader) => reader.ReadBytes(reader.ReadLength()).ToArray();

    /// <summary>A sum that saturates at <see cref="NumberMax"/>.</summary>
    public static long Total<T>(this IEnumerable<T> items, Func<T, long> number) =>
        items.Aggregate(0L, (sum, item) => Math.Min(sum + number(item), NumberMax));

    public static RecordFormatException Invalid() => new("invalid budget data");
}
