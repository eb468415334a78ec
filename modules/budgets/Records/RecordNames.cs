using System.Buffers.Binary;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Modules.Budgets.Records;

/// <summary>
/// The names of a budget's records, big-endian.
/// <code>
/// head, confirmation   generation: stamp u64 | origin u32
/// ledger               generation | node u16
/// reservation          generation | node u16 | the ledger's term u32 | the rest of the token, its deadline first
/// receipt              generation | length u8 | request ID | node u16
/// </code>
/// </summary>
internal static class RecordNames
{
    public const int GenerationBytes = 12;
    public const int AccountBytes = GenerationBytes + sizeof(ushort);
    public const int TermBytes = AccountBytes + sizeof(uint);
    public const int ReservationBytes = Token.Bytes + sizeof(uint);

    public static byte[] Generation(Dot generation)
    {
        byte[] name = new byte[GenerationBytes];
        BinaryPrimitives.WriteUInt64BigEndian(name, generation.Stamp.Value);
        BinaryPrimitives.WriteUInt32BigEndian(name.AsSpan(sizeof(ulong)), generation.Origin.Value);
        return name;
    }

    public static byte[] Account(Dot generation, ushort node) => [.. Generation(generation), (byte)(node >> 8), (byte)node];

    /// <summary>The prefix of an account's reservations.</summary>
    public static byte[] Term(Dot generation, ushort node, uint term) =>
        [.. Account(generation, node), (byte)(term >> 24), (byte)(term >> 16), (byte)(term >> 8), (byte)term];

    public static byte[] Reservation(Token token, uint term) => [.. Term(token.Generation, token.Node, term), .. token.ToBytes().AsSpan(AccountBytes)];

    /// <summary>The prefix of all nodes' receipts for a request ID.</summary>
    public static byte[] Request(Dot generation, byte[] id) => [.. Generation(generation), (byte)id.Length, .. id];

    public static byte[] Receipt(Dot generation, byte[] id, ushort node) => [.. Request(generation, id), (byte)(node >> 8), (byte)node];

    public static Dot GenerationIn(ReadOnlySpan<byte> name) =>
        new(new Stamp(BinaryPrimitives.ReadUInt64BigEndian(name)), new Origin(BinaryPrimitives.ReadUInt32BigEndian(name[sizeof(ulong)..])));

    public static ushort NodeIn(ReadOnlySpan<byte> name) => BinaryPrimitives.ReadUInt16BigEndian(name[GenerationBytes..]);

    public static uint TermIn(ReadOnlySpan<byte> name) => BinaryPrimitives.ReadUInt32BigEndian(name[AccountBytes..]);

    public static Token TokenIn(ReadOnlySpan<byte> name) => Token.Read([.. name[..AccountBytes], .. name[TermBytes..]]);
}
