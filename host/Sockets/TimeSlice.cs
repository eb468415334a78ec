using System.Runtime.InteropServices;

namespace Marekvs.Host.Sockets;

/// <summary>How long Linux lets a thread run in a row while others wait. Since 6.12 a thread may ask for less: its share of the
/// processor stays the same, but when it is woken it need not wait until one with a longer slice has used that up.</summary>
/// <remarks>Else a command waits for milliseconds whenever checkpoints, merging and repair keep all processors busy.</remarks>
internal static class TimeSlice
{
    /// <summary>The least that Linux grants.</summary>
    public const long ShortNanoseconds = 100_000;

    private const uint UsualPolicy = 0;
    private const ulong NotInherited = 1;

    /// <summary>sched_setattr(2) and sched_getattr(2), which older C libraries do not know by name.</summary>
    private static readonly (nint Set, nint Get)? Calls = RuntimeInformation.ProcessArchitecture switch
    {
        Architecture.X64 => (314, 315),
        Architecture.Arm64 => (274, 275),
        _ => null,
    };

    /// <summary>Asks for short slices for this thread, unless the operator has chosen another policy.</summary>
    /// <remarks>An error is ignored, but a seccomp filter may kill the process instead of returning one, as systemd's
    /// <c>SystemCallFilter=~@resources</c> does.</remarks>
    public static void Shorten()
    {
        Attributes attributes = default;
        if (Calls is (nint set, nint get) && Call(get, thread: 0, ref attributes, Marshal.SizeOf<Attributes>(), 0) == 0 &&
            attributes.Policy == UsualPolicy)
        {
            // Threads that this one starts would lose a raised priority together with the slice.
            attributes.Flags |= attributes.Nice < 0 ? 0 : NotInherited;
            attributes.Runtime = ShortNanoseconds;
            _ = Call(set, thread: 0, ref attributes, 0, 0);
        }
    }

    [DllImport("libc", EntryPoint = "syscall")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern nint Call(nint number, nint thread, ref Attributes attributes, nint third, nint fourth);

    [StructLayout(LayoutKind.Sequential)]
    private struct Attributes
    {
        public uint Size;
        public uint Policy;
        public ulong Flags;
        public int Nice;
        public uint Priority;
        public long Runtime;
        public long Deadline;
        public long Period;
    }
}
