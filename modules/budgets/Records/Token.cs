using System.Buffers;
using System.Buffers.Binary;
using System.Buffers.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Modules.Budgets.Records;

/// <summary>
/// Identifies a reservation. Clients get these bytes, big-endian, in base64url.
/// <code>generation 12 | node u16 | deadline i64 | term u32 | serial i64</code>
/// </summary>
/// <param name="Generation">The budget.</param>
/// <param name="Node">The account.</param>
/// <param name="Deadline">Unix milliseconds, by that node's clock.</param>
/// <param name="Term">The ledger's term when it was issued.</param>
/// <param name="Serial">The version of the ledger that issued it.</param>
internal readonly record struct Token(Dot Generation, ushort Node, long Deadline, uint Term, long Serial)
{
    public const int Bytes = RecordNames.AccountBytes + 20;

    public static Token Read(ReadOnlySpan<byte> bytes)
    {
        ReadOnlySpan<byte> tail = bytes[RecordNames.AccountBytes..];
        return new Token(
            RecordNames.GenerationIn(bytes), RecordNames.NodeIn(bytes), BinaryPrimitives.ReadInt64BigEndian(tail),
            BinaryPrimitives.ReadUInt32BigEndian(tail[8..]), BinaryPrimitives.ReadInt64BigEndian(tail[12..]));
    }

    public static Token Parse(ReadOnlySpan<byte> text)
    {
        Span<byte> bytes = stackalloc byte[Bytes];
        return Base64Url.DecodeFromUtf8(text, bytes, out _, out int length) == OperationStatus.Done && length == Bytes
            ? Read(bytes)
            : throw new BudgetException("ERR invalid token");
    }

    public byte[] ToBytes()
    {
        byte[] bytes = new byte[Bytes];
        RecordNames.Account(Generation, Node).CopyTo(bytes, 0);
        Span<byte> tail = bytes.AsSpan(RecordNames.AccountBytes);
        BinaryPrimitives.WriteInt64BigEndian(tail, Deadline);
        BinaryPrimitives.WriteUInt32BigEndian(tail[8..], Term);
        BinaryPrimitives.WriteInt64BigEndian(tail[12..], Serial);
        return bytes;
    }

    public byte[] ToText() => Base64Url.EncodeToUtf8(ToBytes());
}

/// <summary>An open token. Its payload is <c>amount | drawn | window</c>, as varints.</summary>
internal readonly record struct Reservation(Token Token, long Amount, long Drawn, long Window)
{
    public long Remaining => Amount - Drawn;

    public static Reservation Read(Token token, ReadOnlySpan<byte> payload)
    {
        var reader = new RecordReader(payload);
        long amount = reader.ReadNumber(Limits.BudgetCapacityMax);
        var reservation = new Reservation(token, amount, reader.ReadNumber(amount), reader.ReadNumber());
        return reader.Remaining == 0 ? reservation : throw RecordFields.Invalid();
    }

    public byte[] ToBytes()
    {
        var writer = new RecordWriter(32);
        writer.WriteNumber(Amount);
        writer.WriteNumber(Drawn);
        writer.WriteNumber(Window);
        return writer.ToArray();
    }
}

/// <summary>The reply to a reservation, as kept for a request ID: <c>token | amount varint</c>.</summary>
internal readonly record struct Receipt(Token Token, long Amount)
{
    public static Receipt Read(ReadOnlySpan<byte> payload)
    {
        var reader = new RecordReader(payload);
        var receipt = new Receipt(Token.Read(reader.ReadBytes(Token.Bytes)), reader.ReadNumber(Limits.BudgetCapacityMax));
        return reader.Remaining == 0 ? receipt : throw RecordFields.Invalid();
    }

    public byte[] ToBytes()
    {
        var writer = new RecordWriter(48);
        writer.WriteBytes(Token.ToBytes());
        writer.WriteNumber(Amount);
        return writer.ToArray();
    }
}
