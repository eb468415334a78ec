using System.Buffers.Binary;

namespace Marekvs.Abstractions.Records;

/// <summary>
/// The names under which keys are stored, journaled and told to other nodes. In space 0, which database 0 stands for
/// until databases are swapped, that is what clients call them. In others a mark and the number of the space stand
/// first:
/// <code>
/// F5 D8 C1 2E 9B FF | space u16, big-endian | what clients call it
/// F5 D8 C1 2E 9B FF | 00 00 | F6 or F7 | space u16 | node u16 | timestamp u64 | a client's name      a hidden key
/// </code>
/// </summary>
/// <remarks>
/// No text begins with the mark, for F5 is no byte of UTF-8, and a random name does once in 2^48. Should a client use
/// one all the same, the mark and the number 0 stand before it too, so names of different databases never meet.
/// Partition and slot of a key come from what clients call it alone: see <see cref="KeyAddress"/>.
/// </remarks>
public static class StoredName
{
    /// <summary>Bytes before the client's name in a space other than 0.</summary>
    public const int PrefixBytes = 8;

    /// <summary>Bytes before the client's name in the name of a hidden key.</summary>
    public const int HiddenPrefixBytes = 21;

    /// <summary>Spaces that there can be.</summary>
    public const int Spaces = ushort.MaxValue + 1;

    private static ReadOnlySpan<byte> Mark => [0xF5, 0xD8, 0xC1, 0x2E, 0x9B, 0xFF];

    /// <summary>Whether the mark stands before a name.</summary>
    /// <param name="name">The name.</param>
    public static bool IsMarked(ReadOnlySpan<byte> name) =>
        name.Length >= PrefixBytes && name[0] == 0xF5 && name.StartsWith(Mark);

    /// <summary>Whether a name is that of a hidden key, which the engine keeps beside a client's key and no client sees.
    /// </summary>
    /// <param name="stored">The name under which it is stored.</param>
    public static bool IsHidden(ReadOnlySpan<byte> stored) =>
        IsMarked(stored) && stored.Length >= HiddenPrefixBytes && stored[Mark.Length..] is [0, 0, 0xF6 or 0xF7, ..];

    /// <summary>The space of a stored key.</summary>
    /// <param name="stored">The name under which it is stored.</param>
    public static int SpaceOf(ReadOnlySpan<byte> stored) => IsMarked(stored)
        ? BinaryPrimitives.ReadUInt16BigEndian(stored[(IsHidden(stored) ? PrefixBytes + 1 : Mark.Length)..])
        : 0;

    /// <summary>What clients call a stored key.</summary>
    /// <param name="stored">The name under which it is stored.</param>
    public static ReadOnlySpan<byte> ForClients(ReadOnlySpan<byte> stored) =>
        IsMarked(stored) ? stored[(IsHidden(stored) ? HiddenPrefixBytes : PrefixBytes)..] : stored;

    /// <summary>Whether a key is stored under the name that clients have for it.</summary>
    /// <param name="space">Its space.</param>
    /// <param name="name">What clients call it.</param>
    public static bool IsPlain(int space, ReadOnlySpan<byte> name) => space == 0 && !IsMarked(name);

    /// <summary>Writes the name of a key that is not stored under the one that clients have for it.</summary>
    /// <param name="space">Its space.</param>
    /// <param name="name">What clients call it.</param>
    /// <param name="stored">Receives <see cref="PrefixBytes"/> more than that.</param>
    public static void Write(int space, ReadOnlySpan<byte> name, Span<byte> stored)
    {
        Mark.CopyTo(stored);
        BinaryPrimitives.WriteUInt16BigEndian(stored[Mark.Length..], (ushort)space);
        name.CopyTo(stored[PrefixBytes..]);
    }

    /// <summary>The name under which a key is stored.</summary>
    /// <param name="space">Its space of keys.</param>
    /// <param name="name">What clients call it; the answer may be this very array.</param>
    public static byte[] Of(int space, byte[] name)
    {
        ArgumentNullException.ThrowIfNull(name);
        if (IsPlain(space, name))
        {
            return name;
        }

        byte[] stored = new byte[PrefixBytes + name.Length];
        Write(space, name, stored);
        return stored;
    }
}
