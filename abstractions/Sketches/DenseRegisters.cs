using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace Marekvs.Abstractions.Sketches;

/// <summary>Registers of 6 bits side by side, the first in the low bits of the first byte; four of them fill three bytes.
/// </summary>
internal static class DenseRegisters
{
    /// <summary>All registers together.</summary>
    public const int Bytes = HyperLogLog.Registers * Bits / 8;

    /// <summary>Values a register can have.</summary>
    public const int ValueCount = 1 << Bits;

    private const int Bits = 6;
    private const int Max = ValueCount - 1;
    private const int GroupRegisters = 4;
    private const int GroupBytes = 3;

    // A block has the registers that fill one vector at a byte each.
    private const int BlockRegisters = 16;
    private const int BlockBytes = BlockRegisters * Bits / 8;
    private const int Blocks = HyperLogLog.Registers / BlockRegisters;

    /// <summary>The value of a register.</summary>
    public static int Get(ReadOnlySpan<byte> dense, int register) =>
        (ReadGroup(dense[(register / GroupRegisters * GroupBytes)..]) >> (register % GroupRegisters * Bits)) & Max;

    /// <summary>Raises a register, if it is smaller.</summary>
    /// <returns>Whether it was.</returns>
    public static bool Raise(Span<byte> dense, int register, byte value)
    {
        Span<byte> group = dense.Slice(register / GroupRegisters * GroupBytes, GroupBytes);
        int shift = register % GroupRegisters * Bits;
        int bits = ReadGroup(group);
        if (((bits >> shift) & Max) >= value)
        {
            return false;
        }

        WriteGroup(group, (bits & ~(Max << shift)) | (value << shift));
        return true;
    }

    /// <summary>Raises registers of one byte each to these.</summary>
    public static void RaiseTo(ReadOnlySpan<byte> dense, Span<byte> registers)
    {
        for (int block = 0; block < Blocks; block++)
        {
            Span<byte> target = registers.Slice(block * BlockRegisters, BlockRegisters);
            Vector128.Max(Vector128.Create<byte>(target), ReadBlock(dense, block)).CopyTo(target);
        }
    }

    /// <summary>Raises these to registers of one byte each.</summary>
    public static void Raise(Span<byte> dense, ReadOnlySpan<byte> registers)
    {
        for (int block = 0; block < Blocks; block++)
        {
            RaiseBlock(dense, block, Vector128.Create(registers[(block * BlockRegisters)..]));
        }
    }

    /// <summary>Raises these to other dense registers.</summary>
    public static void Unite(Span<byte> dense, ReadOnlySpan<byte> other)
    {
        for (int block = 0; block < Blocks; block++)
        {
            RaiseBlock(dense, block, ReadBlock(other, block));
        }
    }

    /// <summary>Finds the registers that are larger in other ones.</summary>
    /// <param name="before">The registers.</param>
    /// <param name="after">The others.</param>
    /// <param name="raised">Is raised to what those have.</param>
    public static void FindRaised(ReadOnlySpan<byte> before, ReadOnlySpan<byte> after, HyperLogLog raised)
    {
        for (int at = before.CommonPrefixLength(after); at < Bytes; at += before[at..].CommonPrefixLength(after[at..]))
        {
            int group = at / GroupBytes;
            for (int i = group * GroupRegisters; i < (group + 1) * GroupRegisters; i++)
            {
                if (Get(after, i) is int value && value > Get(before, i))
                {
                    raised.Raise(i, (byte)value);
                }
            }

            at = (group + 1) * GroupBytes;
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void RaiseBlock(Span<byte> dense, int block, Vector128<byte> registers)
    {
        Vector128<byte> old = ReadBlock(dense, block);
        if (Vector128.GreaterThanAny(registers, old))
        {
            WriteBlock(dense, block, Vector128.Max(registers, old));
        }
    }

    /// <summary>Spreads the sixteen registers of a block over one byte each.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector128<byte> ReadBlock(ReadOnlySpan<byte> dense, int block)
    {
        // One load is faster than two, but would reach beyond the last block.
        ReadOnlySpan<byte> bytes = dense[(block * BlockBytes)..];
        Vector128<byte> packed = bytes.Length >= Vector128<byte>.Count
            ? Vector128.Create(bytes)
            : Vector128.Create(MemoryMarshal.Read<ulong>(bytes), MemoryMarshal.Read<uint>(bytes[sizeof(ulong)..])).AsByte();
        Vector128<uint> groups = Vector128.Shuffle(packed, Vector128.Create((byte)0, 1, 2, 12, 3, 4, 5, 12, 6, 7, 8, 12, 9, 10, 11, 12)).AsUInt32();
        return ((groups & Lane(0)) | ((groups << 2) & Lane(1)) | ((groups << 4) & Lane(2)) | ((groups << 6) & Lane(3))).AsByte();
    }

    /// <summary>The inverse of <see cref="ReadBlock"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void WriteBlock(Span<byte> dense, int block, Vector128<byte> registers)
    {
        Vector128<uint> spread = registers.AsUInt32();
        Vector128<uint> groups = (spread & Lane(0)) | ((spread & Lane(1)) >> 2) | ((spread & Lane(2)) >> 4) | ((spread & Lane(3)) >> 6);
        Vector128<byte> packed = Vector128.Shuffle(groups.AsByte(), Vector128.Create((byte)0, 1, 2, 4, 5, 6, 8, 9, 10, 12, 13, 14, 3, 3, 3, 3));
        Span<byte> bytes = dense.Slice(block * BlockBytes, BlockBytes);
        MemoryMarshal.Write(bytes, packed.AsUInt64()[0]);
        MemoryMarshal.Write(bytes[sizeof(ulong)..], packed.AsUInt32()[2]);
    }

    /// <summary>Selects one register of each group after spreading.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector128<uint> Lane(int register) => Vector128.Create((uint)Max << (8 * register));

    private static int ReadGroup(ReadOnlySpan<byte> group) => group[0] | (group[1] << 8) | (group[2] << 16);

    private static void WriteGroup(Span<byte> group, int bits)
    {
        group[0] = (byte)bits;
        group[1] = (byte)(bits >> 8);
        group[2] = (byte)(bits >> 16);
    }
}
