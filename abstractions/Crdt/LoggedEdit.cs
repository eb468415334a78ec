using System.Buffers.Binary;
using System.IO.Hashing;

namespace Marekvs.Abstractions.Crdt;

/// <summary>An edit in an <see cref="EditLog"/>.</summary>
/// <param name="Dot">The write.</param>
/// <param name="Bytes">The encoded <see cref="StringEdit"/>.</param>
internal readonly record struct LoggedEdit(Dot Dot, byte[] Bytes)
{
    public static Comparer<LoggedEdit> ByDot { get; } =
        Comparer<LoggedEdit>.Create(static (left, right) => left.Dot.CompareTo(right.Dot));

    public StringEdit Edit => StringEdit.Read(Bytes);

    /// <summary>What it contributes to the digest.</summary>
    public ulong Hash
    {
        get
        {
            Span<byte> stamp = stackalloc byte[sizeof(ulong)];
            BinaryPrimitives.WriteUInt64LittleEndian(stamp, Dot.Stamp.Value);
            return XxHash3.HashToUInt64(stamp, Dot.Origin.Value);
        }
    }
}
