using System.Diagnostics;
using System.Net.Sockets;

namespace Marekvs.Testing;

/// <summary>A real redis-server without persistence, reached through a socket in a directory of its own, to compare
/// replies with.</summary>
public sealed class RedisServer : IDisposable
{
    /// <summary>The category of the tests of commands that start one. The packed-key variant skips them.</summary>
    public const string Category = "redis-server";

    private static readonly TimeSpan Patience = Eventually.Patience;
    private static readonly Lazy<string> Redis7 = new(FindRedis7);

    private readonly TemporaryDirectory _directory;
    private readonly Process _process;
    private readonly List<RedisConnection> _connections = [];

    /// <summary>Starts the server and connects to it. Skips the test if the program is not installed.</summary>
    /// <param name="program">Which one; that on the path must be Redis 7.0.</param>
    /// <param name="port">Where it listens on loopback as well; 0 for nowhere.</param>
    /// <param name="configuration">A redis.conf.</param>
    /// <param name="options">More of its command line.</param>
    public RedisServer(string program = "redis-server", int port = 0, string? configuration = null, string[]? options = null)
    {
        string path = program == "redis-server" ? Redis7.Value : Prerequisites.Program(program);
        _directory = new TemporaryDirectory();
        var start = new ProcessStartInfo(path)
        {
            RedirectStandardOutput = true,
            ArgumentList =
            {
                "--bind", "127.0.0.1", "--port", $"{port}",
                "--unixsocket", SocketPath, "--dir", _directory.Path, "--save", "", "--appendonly", "no",
            },
        };
        if (configuration is not null)
        {
            start.ArgumentList.Insert(0, configuration);
        }

        Array.ForEach(options ?? [], start.ArgumentList.Add);
        _process = Process.Start(start)!;
        WaitUntilReadyAsync().WaitAsync(Patience).GetAwaiter().GetResult();

        // A server whose log is not read stands still.
        _ = _process.StandardOutput.BaseStream.CopyToAsync(Stream.Null);
        Connection = Connect();
    }

    /// <summary>The connection <see cref="Run"/> uses.</summary>
    public RedisConnection Connection { get; }

    private string SocketPath => _directory.Combine("redis.sock");

    /// <summary>Another client; closed with the server.</summary>
    public RedisConnection Connect()
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Connect(new UnixDomainSocketEndPoint(SocketPath));
        socket.ReceiveTimeout = (int)Patience.TotalMilliseconds;
        var connection = new RedisConnection(new NetworkStream(socket, ownsSocket: true));
        _connections.Add(connection);
        return connection;
    }

    /// <summary>Runs a command line.</summary>
    /// <param name="line">See <see cref="CommandLine"/>.</param>
    /// <returns>The exact reply; bytes are the characters U+0000 to U+00FF.</returns>
    public string Run(string line) => Connection.RunArguments([.. CommandLine.Split(line)]);

    /// <inheritdoc/>
    public void Dispose()
    {
        _connections.ForEach(connection => connection.Dispose());
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        _directory.Dispose();
    }

    /// <summary>Other versions reply differently, so comparisons with them would fail.</summary>
    private static string FindRedis7()
    {
        string path = Prerequisites.Program("redis-server");
        using Process process = Process.Start(new ProcessStartInfo(path, "--version") { RedirectStandardOutput = true })!;
        string version = process.StandardOutput.ReadToEnd().Trim();
        return version.Contains(" v=7.0.", StringComparison.Ordinal)
            ? path
            : throw Prerequisites.Missing($"redis-server 7.0 (Debian 12 package redis-server), but {path} is {version}");
    }

    private async Task WaitUntilReadyAsync()
    {
        while (await _process.StandardOutput.ReadLineAsync() is string line)
        {
            if (line.Contains("ready to accept connections", StringComparison.OrdinalIgnoreCase))
            {
                return;
            }
        }

        throw new InvalidOperationException("redis-server ended before it was ready");
    }
}
