using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Marekvs.Testing.Processes;

/// <summary>
/// Forwards IPv4 packets between TUN devices after a fixed delay. Unlike netem it needs no kernel module, and unlike a proxy it
/// lets TCP see the round-trip time. The last byte of a packet's destination is the number of its device, from 1.
/// </summary>
internal sealed class DelayLine : IDisposable
{
    /// <summary>Jumbo frames, because each packet costs CPU time that the nodes then lack.</summary>
    public const int Mtu = 9000;

    private const int DestinationLastByte = 19;
    private const int IdlePollMilliseconds = 100;
    private const short PollIn = 1;

    private readonly TimeProvider _time = TimeProvider.System;
    private readonly Queue<(long ReadAt, byte[] Packet)> _inFlight = [];
    private readonly byte[] _buffer = new byte[Mtu];
    private readonly SafeFileHandle[] _devices;
    private readonly TimeSpan _delay;
    private readonly Thread _thread;
    private volatile bool _isStopping;
    private long _bytes;

    /// <summary>Creates the devices. They may be moved to other network namespaces, and exist until this is disposed.</summary>
    public DelayLine(IEnumerable<string> devices, TimeSpan delay)
    {
        (_devices, _delay) = ([.. devices.Select(CreateDevice)], delay);
        _thread = new Thread(Run) { IsBackground = true, Name = "delay-line" };
        _thread.Start();
    }

    /// <summary>The bytes forwarded so far, including IP headers.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    public void Dispose()
    {
        _isStopping = true;
        _thread.Join();
        Array.ForEach(_devices, device => device.Dispose());
    }

    private static SafeFileHandle CreateDevice(string name)
    {
        const string Driver = "/dev/net/tun";
        const nuint TunSetIff = 0x400454ca;
        const short TunWithoutPacketInfo = 0x1001;

        // struct ifreq: the name in 16 bytes, then the flags.
        byte[] request = new byte[40];
        Encoding.ASCII.GetBytes(name, request);
        MemoryMarshal.Write(request.AsSpan(16), TunWithoutPacketInfo);
        SafeFileHandle device = File.Exists(Driver)
            ? File.OpenHandle(Driver, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite)
            : throw Prerequisites.Missing($"a kernel with {Driver}");
        return ioctl(device, TunSetIff, request) == 0
            ? device
            : throw new IOException($"cannot create {name}: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    private void Run()
    {
        PollEntry[] entries = [.. _devices.Select(device => new PollEntry((int)device.DangerousGetHandle(), PollIn, 0))];
        while (!_isStopping)
        {
            int ready = poll(entries, (nuint)entries.Length, DeliverDue());
            for (int i = 0; ready > 0 && i < entries.Length; i++)
            {
                if ((entries[i].Occurred & PollIn) != 0)
                {
                    Receive(_devices[i]);
                }
            }
        }
    }

    private void Receive(SafeFileHandle device)
    {
        int length = (int)read(device, _buffer, _buffer.Length);
        bool isIPv4 = length > DestinationLastByte && _buffer[0] >> 4 == 4;
        if (isIPv4 && (uint)(_buffer[DestinationLastByte] - 1) < _devices.Length)
        {
            _inFlight.Enqueue((_time.GetTimestamp(), _buffer[..length]));
        }
    }

    /// <returns>Milliseconds until the next packet is due.</returns>
    private int DeliverDue()
    {
        while (_inFlight.TryPeek(out (long ReadAt, byte[] Packet) next))
        {
            TimeSpan left = _delay - _time.GetElapsedTime(next.ReadAt);
            if (left > TimeSpan.Zero)
            {
                return (int)Math.Ceiling(left.TotalMilliseconds);
            }

            // A failed write is a lost packet.
            _inFlight.Dequeue();
            nint written = write(_devices[next.Packet[DestinationLastByte] - 1], next.Packet, next.Packet.Length);
            Interlocked.Add(ref _bytes, Math.Max(0, written));
        }

        return IdlePollMilliseconds;
    }

    [DllImport("libc", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int ioctl(SafeFileHandle file, nuint request, byte[] argument);

    [DllImport("libc")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int poll([In, Out] PollEntry[] entries, nuint count, int milliseconds);

    [DllImport("libc")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern nint read(SafeFileHandle file, [Out] byte[] buffer, nint count);

    [DllImport("libc")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern nint write(SafeFileHandle file, byte[] buffer, nint count);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct PollEntry(int Descriptor, short Wanted, short Occurred);
}
