using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.Startup;

/// <summary>Tells whoever looks after the process how it is: by a file with its number, and systemd by the datagrams of
/// sd_notify(3). Neither is a reason not to serve.</summary>
/// <param name="pidFile">The file, empty for none.</param>
/// <param name="environment">The environment variables.</param>
/// <param name="logger">Is told of failures.</param>
internal sealed class Supervision(string pidFile, IReadOnlyDictionary<string, string> environment, ILogger logger) : IDisposable
{
    private readonly string _socket = environment.GetValueOrDefault("NOTIFY_SOCKET", "");
    private bool _hasWritten;

    /// <summary>Whether systemd waits for this very process.</summary>
    public bool IsBySystemd => _socket.Length > 0;

    /// <summary>The node has its data and its ports, so the file is no other's.</summary>
    public void Ready()
    {
        if (pidFile.Length > 0)
        {
            _hasWritten = Try($"{pidFile} cannot be written", () => File.WriteAllText(pidFile, $"{Environment.ProcessId}\n"));
        }

        Notify("STATUS=Ready to accept connections\nREADY=1\n");
    }

    public void Stopping() => Notify("STATUS=Handing over and writing a checkpoint\nSTOPPING=1\n");

    public void Dispose()
    {
        if (_hasWritten)
        {
            Try($"{pidFile} cannot be removed", () => File.Delete(pidFile));
        }
    }

    private void Notify(string state)
    {
        if (IsBySystemd)
        {
            Try("systemd cannot be notified", () =>
            {
                using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
                socket.SendTo(
                    Encoding.ASCII.GetBytes(state), new UnixDomainSocketEndPoint(_socket is ['@', .. string name] ? $"\0{name}" : _socket));
            });
        }
    }

    private bool Try(string failure, Action action)
    {
        try
        {
            action();
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or SocketException or ArgumentException)
        {
            logger.LogWarning("{Failure}: {Reason}", failure, e.Message);
            return false;
        }
    }
}
