using System.Net.Sockets;

namespace Marekvs.Host.Startup;

/// <summary>The socket in the file system. It goes when its listener does, unless the process is killed.</summary>
internal static class UnixSocketFile
{
    /// <summary>Binds, in the place of a socket that was left behind. Nobody can connect before it has its mode, for it does
    /// not listen yet.</summary>
    /// <param name="endPoint">The path.</param>
    /// <param name="mode">Who may connect; none leaves it to the umask.</param>
    /// <exception cref="SocketException">It cannot be bound, as when another server listens there.</exception>
    public static Socket Bind(UnixDomainSocketEndPoint endPoint, UnixFileMode mode)
    {
        var file = new FileInfo(endPoint.ToString());
        if (file is { Exists: true, Length: 0 } && IsDeserted(endPoint))
        {
            file.Delete();
        }

        Socket socket = Create();
        try
        {
            socket.Bind(endPoint);
            if (mode != UnixFileMode.None && !OperatingSystem.IsWindows())
            {
                file.UnixFileMode = mode;
            }

            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static Socket Create() => new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);

    private static bool IsDeserted(UnixDomainSocketEndPoint endPoint)
    {
        using Socket probe = Create();
        probe.Blocking = false;
        try
        {
            probe.Connect(endPoint);
            return false;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode == SocketError.ConnectionRefused;
        }
    }
}
