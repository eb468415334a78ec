using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;

namespace Marekvs.Storage.Engine;

/// <summary>Has the processor fetch memory that is wanted soon, without waiting for it.</summary>
/// <remarks>A fetch of any address is harmless: of null, beyond an object, or where one lay before the collector moved it.
/// Where .NET has no instruction for it, the first line of an object is read instead.</remarks>
internal static unsafe class CacheLines
{
    public const int LineBytes = 64;

    public static bool HasInstruction => Sse.IsSupported;

    /// <summary>Fetches the first lines of an object.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Fetch(object? target, int lines)
    {
        if (Sse.IsSupported)
        {
            Fetch((byte*)Unsafe.As<object?, nint>(ref target), lines);
        }
        else
        {
            GC.KeepAlive(target?.GetType());
        }
    }

    /// <summary>Fetches all lines of a span.</summary>
    public static void Fetch(Span<byte> bytes) => Fetch((byte*)Unsafe.AsPointer(ref MemoryMarshal.GetReference(bytes)), 1 + (bytes.Length / LineBytes));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Fetch(byte* address)
    {
        if (Sse.IsSupported)
        {
            Sse.Prefetch0(address);
        }
    }

    /// <summary>Fetches lines from an address on.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Fetch(byte* address, int lines)
    {
        // An address without memory costs a walk through the page tables each time.
        if (Sse.IsSupported && address is not null)
        {
            for (byte* end = address + (lines * LineBytes); address < end; address += LineBytes)
            {
                Sse.Prefetch0(address);
            }
        }
    }
}
