using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Administration.Migration;

/// <summary>MIGRATE cannot go on; the message is its error, with the code.</summary>
internal sealed class MigrationException(string error, Exception? inner = null) : Exception(error, inner);

/// <summary>The connection to the server that keys go to, for commands that are answered in one line.</summary>
internal sealed class MigrationTarget(MigrateOptions options, INodeTls tls, TimeProvider time, CancellationToken stop) : IDisposable
{
    /// <summary>The timeout holds for each part, so that a large value may take longer.</summary>
    private const int PartBytes = 64 * 1024;

    private const int LineBytesMax = 4096;
    private const string Refused = "ERR Target instance replied with error: ";
    private const string Connecting = "IOERR error or timeout connecting to the client";
    private const string Writing = "IOERR error or timeout writing to target instance";
    private const string Reading = "IOERR error or timeout reading to target instance";

    private readonly byte[] _received = new byte[LineBytesMax];
    private readonly byte[] _part = new byte[PartBytes];
    private Socket? _socket;
    private Stream? _stream;
    private int _length;
    private int _partLength;

    /// <summary>Whether keys are sent with RESTORE-ASKING, which a node of a Redis Cluster also accepts for a slot that it is importing.</summary>
    public bool MayAsk { get; init; }

    public byte[] RestoreCommand => MayAsk ? [.. "RESTORE-ASKING"u8] : [.. "RESTORE"u8];

    /// <summary>Arguments are seekable streams, because a dump may be in a file.</summary>
    public static Stream[] Arguments(params byte[][] words) => Array.ConvertAll(words, static Stream (word) => new MemoryStream(word));

    /// <returns>For each command null when it was done, else the error for the client.</returns>
    /// <exception cref="MigrationException">The target cannot be reached, or is no server.</exception>
    public async Task<string?[]> RunAsync(IReadOnlyList<Stream[]> commands)
    {
        await SendAsync(commands);
        string?[] refusals = new string?[commands.Count];
        for (int i = 0; i < refusals.Length; i++)
        {
            refusals[i] = await ReadAsync();
        }

        return refusals;
    }

    /// <summary>Sends commands; before the first it connects, logs in and selects the database.</summary>
    /// <exception cref="MigrationException">That failed.</exception>
    private async Task SendAsync(IEnumerable<Stream[]> commands)
    {
        if (_socket is null)
        {
            await OpenAsync();
        }

        foreach (Stream[] command in commands)
        {
            await WriteAsync(string.Create(CultureInfo.InvariantCulture, $"*{command.Length}\r\n"));
            foreach (Stream argument in command)
            {
                await WriteAsync(string.Create(CultureInfo.InvariantCulture, $"${argument.Length}\r\n"));
                await WriteAsync(argument);
                await WriteAsync("\r\n");
            }
        }

        await FlushAsync();
    }

    private Task WriteAsync(string line) => WriteAsync(new MemoryStream(Encoding.ASCII.GetBytes(line)));

    private async Task WriteAsync(Stream bytes)
    {
        bytes.Position = 0;
        while (await bytes.ReadAsync(_part.AsMemory(_partLength), CancellationToken.None) is > 0 and int read)
        {
            _partLength += read;
            if (_partLength == PartBytes)
            {
                await FlushAsync();
            }
        }
    }

    private async Task FlushAsync()
    {
        await InTimeAsync(Writing, token => _stream!.WriteAsync(_part.AsMemory(0, _partLength), token));
        _partLength = 0;
    }

    /// <summary>Reads the next reply.</summary>
    /// <returns>Null when the command was done; else the error for the client.</returns>
    /// <exception cref="MigrationException">There was none, or none that a server would give.</exception>
    private async Task<string?> ReadAsync()
    {
        int end;
        while ((end = _received.AsSpan(0, _length).IndexOf("\r\n"u8)) < 0)
        {
            int read = 0;
            if (_length < _received.Length)
            {
                await InTimeAsync(Reading, async token => read = await _stream!.ReadAsync(_received.AsMemory(_length), token));
            }

            _length += read > 0 ? read : throw new MigrationException(Reading);
        }

        string line = Encoding.UTF8.GetString(_received, 0, end);
        _length -= end + 2;
        _received.AsSpan(end + 2, _length).CopyTo(_received);
        return line switch
        {
            "+OK" or ":0" or ":1" => null,
            ['-', .. string error] => Refused + error,
            _ => throw new MigrationException(Reading),
        };
    }

    public void Dispose()
    {
        _stream?.Dispose();
        _socket?.Dispose();
    }

    /// <summary>Each reply is awaited: behind a SELECT that failed, keys would land in another database.</summary>
    private async Task OpenAsync()
    {
        await InTimeAsync(Connecting, async token =>
        {
            ArgumentException.ThrowIfNullOrEmpty(options.Host);
            ArgumentOutOfRangeException.ThrowIfZero(options.Port);
            _socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            await _socket.ConnectAsync(options.Host, options.Port, token);
            _stream = await tls.ToTargetAsync(new NetworkStream(_socket), options.Host, token);
        });
        if (options.Credentials.Length > 0)
        {
            await RequireAsync([[.. "AUTH"u8], .. options.Credentials]);
        }

        await RequireAsync([[.. "SELECT"u8], options.Database]);
    }

    private async Task RequireAsync(byte[][] command)
    {
        await SendAsync([Arguments(command)]);
        if (await ReadAsync() is { } error)
        {
            throw new MigrationException(error);
        }
    }

    private async Task InTimeAsync(string error, Func<CancellationToken, ValueTask> step)
    {
        using var timeout = new CancellationTokenSource(options.Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stop);
        try
        {
            await step(either.Token);
        }
        catch (Exception e) when (e is SocketException or IOException or OperationCanceledException or ArgumentException)
        {
            throw new MigrationException(error, e);
        }

        // What follows does not belong on a thread that serves sockets.
        await Task.Yield();
    }
}
