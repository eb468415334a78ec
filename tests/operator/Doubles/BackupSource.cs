using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Marekvs.Operator.Tests.Doubles;

/// <summary>A node on loopback that answers <c>BACKUP LIST</c> with one file, and any other two-word command with OK.</summary>
internal sealed class BackupSource : IAsyncDisposable
{
    private const int LinesPerCommand = 5;

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly Task _serving;

    public BackupSource(string file)
    {
        _listener.Start();
        _serving = ServeAsync(file);
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    public async ValueTask DisposeAsync()
    {
        _listener.Dispose();
        await _serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task ServeAsync(string file)
    {
        while (true)
        {
            using TcpClient client = await _listener.AcceptTcpClientAsync();
            using var reader = new StreamReader(client.GetStream());
            for (int lines = 1; await reader.ReadLineAsync() is string line; lines++)
            {
                if (lines % LinesPerCommand == 0)
                {
                    string reply = line == "LIST" ? $"*1\r\n${Encoding.UTF8.GetByteCount(file)}\r\n{file}\r\n" : "+OK\r\n";
                    await reader.BaseStream.WriteAsync(Encoding.UTF8.GetBytes(reply));
                }
            }
        }
    }
}
