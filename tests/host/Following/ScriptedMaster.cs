using System.Net;
using System.Net.Sockets;
using System.Text;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Following;

/// <summary>A master that sends what a test tells it to.</summary>
internal sealed class ScriptedMaster : IDisposable
{
    public const string Everything = "PSYNC ? -1";

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private NetworkStream? _link;
    private StreamReader? _lines;

    public ScriptedMaster() => _listener.Start();

    public string Address => $"127.0.0.1 {((IPEndPoint)_listener.LocalEndpoint).Port}";

    /// <summary>What is acknowledged.</summary>
    public long Offset { get; private set; }

    /// <summary>How a replica asks for what follows that.</summary>
    public string TheRest => $"PSYNC history {Offset + 1}";

    /// <summary>Answers on the next connections until PSYNC comes.</summary>
    public async Task<string> AcceptAsync()
    {
        while (true)
        {
            Socket next = await _listener.AcceptSocketAsync().WaitAsync(Eventually.Patience);
            _lines?.Dispose();
            _lines = new StreamReader(_link = new NetworkStream(next, ownsSocket: true));
            while (await ReadAsync() is { } command)
            {
                if (command.StartsWith("PSYNC", StringComparison.Ordinal))
                {
                    return command;
                }

                Send("+OK\r\n");
            }
        }
    }

    /// <summary>Ends when a replica has taken a file in the place of all it had.</summary>
    public async Task SynchronizeAsync(byte[] file)
    {
        await AcceptAsync();
        SendFile(file);
        await RunAsync();
    }

    public void SendFile(byte[] file, string history = "history")
    {
        string mark = new('m', 40);
        Offset = 1000;
        Send($"\n+FULLRESYNC {history} {Offset}\r\n\n$EOF:{mark}\r\n{Encoding.Latin1.GetString(file)}{mark}");
    }

    /// <summary>Sends commands, and ends when they are acknowledged.</summary>
    public async Task RunAsync(params string[] lines)
    {
        string bytes = Encode([.. lines, "REPLCONF GETACK *"]);
        Offset += bytes.Length;
        Send(bytes);
        await AwaitAsync($"REPLCONF ACK {Offset}").WaitAsync(Eventually.Patience);
    }

    public void Send(string bytes) => _link!.Write(Encoding.Latin1.GetBytes(bytes));

    /// <summary>Ends the link behind what was sent.</summary>
    public void Cut() => _link!.Socket.Shutdown(SocketShutdown.Send);

    public static string Encode(params string[] lines) => string.Concat(
        lines.Select(line => line.Split(' ')).Select(words => $"*{words.Length}\r\n{string.Concat(words.Select(word => $"${word.Length}\r\n{word}\r\n"))}"));

    public void Dispose()
    {
        _lines?.Dispose();
        _link?.Dispose();
        _listener.Dispose();
    }

    private async Task AwaitAsync(string expected)
    {
        for (string? command; (command = await ReadAsync()) != expected;)
        {
            Assert.IsNotNull(command, "the replica has left");
        }
    }

    private async Task<string?> ReadAsync()
    {
        List<string> lines = [];
        while (await _lines!.ReadLineAsync().WaitAsync(Eventually.Patience) is { } line)
        {
            lines.AddRange(line is "" or ['$', ..] ? [] : [line]);
            if (lines.Count > 0 && lines[0] == $"*{lines.Count - 1}")
            {
                return string.Join(' ', lines.Skip(1));
            }
        }

        return null;
    }
}
