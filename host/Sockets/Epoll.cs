using System.ComponentModel;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Marekvs.Host.Sockets;

/// <summary>What has happened to a socket, in the bits of epoll(7).</summary>
[Flags]
internal enum SocketEvents
{
    None = 0,
    Readable = 0x1,
    Writable = 0x4,
    Failed = 0x8,
    HungUp = 0x10,
    InputEnded = 0x2000,
}

/// <summary>Linux's way to wait for many sockets. Each change is told once. One thread waits; any may add and wake.</summary>
internal sealed class Epoll : IDisposable
{
    /// <summary>Stands for the descriptor in the event of <see cref="Wake"/>.</summary>
    public const int Woken = -1;

    private const int EventsMax = 256;
    private const int CloseOnExec = 0x80000;
    private const int Add = 1;
    private const int EdgeTriggered = 1 << 31;
    private const int Interrupted = 4;

    /// <summary>An event is 32 bits and 64 of ours, which are aligned everywhere but on Intel's processors.</summary>
    private static readonly int NumberAt = RuntimeInformation.ProcessArchitecture is Architecture.X64 or Architecture.X86 ? 1 : 2;
    private static readonly int EventInts = NumberAt + 2;

    private readonly SafeFileHandle _handle = new(Checked(Create(CloseOnExec)), ownsHandle: true);
    private readonly SafeFileHandle _bell = new(Checked(CreateCounter(0, CloseOnExec)), ownsHandle: true);
    private readonly int[] _events = GC.AllocateArray<int>(EventsMax * EventInts, pinned: true);

    public Epoll() => Watch(_bell, Woken, SocketEvents.Readable);

    /// <summary>One of the events of the last wait.</summary>
    public (int Descriptor, SocketEvents Events) this[int index] =>
        (_events[(index * EventInts) + NumberAt], (SocketEvents)_events[index * EventInts]);

    /// <summary>Tells of a socket until it is closed, beginning with how it is now.</summary>
    /// <exception cref="Win32Exception">The system watches no more.</exception>
    public void Watch(Socket socket) =>
        Watch(socket.SafeHandle, (int)socket.Handle, SocketEvents.Readable | SocketEvents.Writable | SocketEvents.InputEnded);

    /// <param name="blocks">Whether it waits when nothing has happened.</param>
    /// <returns>How many events there are; maybe none.</returns>
    public int Wait(bool blocks)
    {
        int count = Wait(_handle, ref _events[0], EventsMax, blocks ? Timeout.Infinite : 0);
        return count < 0 && Marshal.GetLastPInvokeError() == Interrupted ? 0 : Checked(count);
    }

    /// <summary>Ends a wait, or the next.</summary>
    public void Wake() => Checked(Count(_bell, 1));

    public void Dispose()
    {
        _handle.Dispose();
        _bell.Dispose();
    }

    private void Watch(SafeHandle watched, int number, SocketEvents events)
    {
        Span<int> wish = [(int)events | EdgeTriggered, 0, 0, 0];
        wish[NumberAt] = number;
        Checked(Control(_handle, Add, watched, ref wish[0]));
    }

    private static int Checked(int result) => result >= 0 ? result : throw new Win32Exception();

    [DllImport("libc", EntryPoint = "epoll_create1", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Create(int flags);

    [DllImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Control(SafeHandle epoll, int operation, SafeHandle watched, ref int wish);

    [DllImport("libc", EntryPoint = "epoll_wait", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Wait(SafeHandle epoll, ref int events, int eventsMax, int milliseconds);

    [DllImport("libc", EntryPoint = "eventfd", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int CreateCounter(uint start, int flags);

    [DllImport("libc", EntryPoint = "eventfd_write", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Count(SafeHandle counter, ulong added);
}
