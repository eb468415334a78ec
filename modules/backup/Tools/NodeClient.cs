using System.Globalization;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Services;
using Marekvs.Modules.Backup.Format;

namespace Marekvs.Modules.Backup.Tools;

/// <summary>A failure that may pass within seconds.</summary>
internal sealed class TransientException(string message) : IOException(message);

/// <summary>A blocking connection to a node. Every failure is an <see cref="IOException"/> that names the node.</summary>
internal sealed class NodeClient : IDisposable
{
    private const int PagesAhead = 32;

    private static readonly TimeSpan ConnectWithin = TimeSpan.FromSeconds(10);

    /// <summary>A checkpoint may come before a reply.</summary>
    private static readonly TimeSpan ReplyWithin = TimeSpan.FromMinutes(10);

    private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly ServerAddress _address;
    private readonly ServerLogin _login;
    private readonly TimeProvider _time;
    private Stream _stream = Stream.Null;
    private BufferedStream? _replies;

    public NodeClient(ServerLogin login, TimeProvider time, ServerAddress? address = null)
    {
        (_address, _login, _time) = (address ?? login.Address, login, time);
        try
        {
            Open();
            if (login.AuthArguments.Count > 0)
            {
                Call(["AUTH", .. login.AuthArguments]);
            }
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>Connects to another node as the same user.</summary>
    public NodeClient ConnectTo(string host, int port) =>
        new(_login, _time, ServerAddress.Parse($"{host} {port}") ?? throw new IOException("it announces no address for clients"));

    public NodeClient ConnectAgain() => new(_login, _time, _address);

    public NodeFacts Describe() => JsonSerializer.Deserialize(Call("SNAPSHOT", "INFO"), BackupJson.Default.NodeFacts)!;

    public byte[] Call(params string[] command) => Call(Array.ConvertAll(command, Encoding.UTF8.GetBytes));

    /// <returns>A string, or the digits of a number; of an array, its last element.</returns>
    public byte[] Call(byte[][] command) => Pipeline(Encode(command), count: 1, Encoding.UTF8.GetString(command[0]));

    /// <summary>Repeats a command until its reply is empty. It asks ahead, so the node works while a page is being used.</summary>
    public void ReadPages(string[] command, Action<byte[]> use)
    {
        byte[] request = [.. Encode(Array.ConvertAll(command, Encoding.UTF8.GetBytes))];
        Pipeline([.. Enumerable.Repeat(request, PagesAhead).SelectMany(static bytes => bytes)], count: 0, command[0]);
        while (Pipeline(request, count: 1, command[0]) is [_, ..] page)
        {
            use(page);
        }

        Pipeline([], PagesAhead, command[0]);
    }

    /// <summary>Sends commands together. After an error, the connection is of no further use if more replies were due.</summary>
    /// <param name="commands">The encoded commands, whose replies fit the socket's buffer.</param>
    /// <param name="count">Their number.</param>
    /// <param name="description">Names them in an error.</param>
    /// <returns>The last reply.</returns>
    public byte[] Pipeline(ReadOnlySpan<byte> commands, int count, string description)
    {
        (int type, byte[] reply) = Exchange(commands, count);
        string error = type == '-' ? $"{this} refuses {description}: {Encoding.UTF8.GetString(reply)}" : "";
        return type != '-' ? reply
            : reply.AsSpan().StartsWith("TRYAGAIN "u8) || reply.AsSpan().StartsWith("LOADING "u8) ? throw new TransientException(error)
            : throw new IOException(error);
    }

    public override string ToString() => $"{_address}";

    public void Dispose()
    {
        _socket.Dispose();
        _stream.Dispose();
        _replies?.Dispose();
    }

    private static ReadOnlySpan<byte> Encode(byte[][] command)
    {
        var request = new RespWriter(capacity: 128);
        request.Array(command.Length);
        Array.ForEach(command, argument => request.Bulk(argument));
        return request.Written;
    }

    private void Open()
    {
        using var timeout = new CancellationTokenSource(ConnectWithin, _time);
        try
        {
            _socket.ConnectAsync(_address.Host, _address.Port, timeout.Token).AsTask().GetAwaiter().GetResult();
            _stream = new NetworkStream(_socket) { ReadTimeout = (int)ReplyWithin.TotalMilliseconds, WriteTimeout = (int)ReplyWithin.TotalMilliseconds };
            _stream = _login.Tls?.ToMasterAsync(_stream, _address.Host, timeout.Token).GetAwaiter().GetResult() ?? _stream;
            _replies = new BufferedStream(_stream);
        }
        catch (Exception e) when (e is SocketException or IOException or OperationCanceledException)
        {
            throw new IOException($"{this} cannot be reached: {(timeout.IsCancellationRequested ? "it does not answer" : e.Message)}", e);
        }
    }

    private (int Type, byte[] Reply) Exchange(ReadOnlySpan<byte> commands, int count)
    {
        try
        {
            _stream.Write(commands);
            return ReadReplies(count);
        }
        catch (IOException e)
        {
            throw new IOException($"the connection to {this} broke: {e.GetBaseException().Message}", e);
        }
    }

    /// <returns>The first error, or else the last reply.</returns>
    private (int Type, byte[] Reply) ReadReplies(int count)
    {
        (int Type, byte[] Reply) last = (0, []);
        for (int i = 0; i < count && last.Type != '-'; i++)
        {
            last = ReadReply();
        }

        return last;
    }

    private (int Type, byte[] Reply) ReadReply()
    {
        List<byte> line = [];
        for (int next; (next = _replies!.ReadByte()) != '\n';)
        {
            line.Add(next >= 0 && line.Count < Limits.InlineBytesMax ? (byte)next : throw new EndOfStreamException("the node has closed it"));
        }

        byte[] text = line is [(byte)'+' or (byte)'-' or (byte)':' or (byte)'$' or (byte)'*', .., (byte)'\r'] ? [.. line[1..^1]] : throw new IOException("the reply is not RESP");
        if (line[0] is not ((byte)'$' or (byte)'*'))
        {
            return (line[0], text);
        }

        int length = int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int given) ? given : throw new IOException("the reply is null");
        if (line[0] == '*')
        {
            return ReadReplies(length);
        }

        text = new byte[length];
        _replies.ReadExactly(text);
        _replies.ReadExactly(stackalloc byte[2]);
        return (line[0], text);
    }
}
