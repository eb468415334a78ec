using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Services;
using Marekvs.Modules.RedisReplication.RdbReading;

namespace Marekvs.Modules.RedisReplication.Following;

/// <summary>How another server is reached.</summary>
/// <param name="User">Empty for the default one.</param>
/// <param name="Password">Empty for none.</param>
/// <param name="Timeout">How long the server may be silent.</param>
/// <param name="Time">The clock.</param>
/// <param name="Tls">Encrypts as it does for masters; null for never.</param>
internal sealed record ServerAccess(string User, string Password, TimeSpan Timeout, TimeProvider Time, INodeTls? Tls);

/// <summary>A connection to another server, for a thread that has nothing else to do. Whatever goes wrong is an
/// <see cref="IOException"/> that names the server.</summary>
internal sealed class ServerConnection : IDisposable
{
    private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly byte[] _buffer = new byte[Limits.InlineBytesMax];
    private readonly TimeProvider _time;
    private readonly CancellationTokenRegistration _closing;
    private Stream _stream = Stream.Null;
    private long _heardAt;
    private int _start;
    private int _end;

    /// <summary>Connects and logs in.</summary>
    /// <param name="address">The server.</param>
    /// <param name="access">How it is reached.</param>
    /// <param name="cancellation">Closes the connection, at any time.</param>
    public ServerConnection(ServerAddress address, ServerAccess access, CancellationToken cancellation)
    {
        (Address, _time, _heardAt) = (address, access.Time, access.Time.GetTimestamp());
        _closing = cancellation.Register(_socket.Dispose);
        try
        {
            Connect(access);
            if (access.User.Length + access.Password.Length > 0)
            {
                Require(access.User.Length > 0 ? ["AUTH", access.User, access.Password] : ["AUTH", access.Password]);
            }
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public ServerAddress Address { get; }

    public TimeSpan Silence => _time.GetElapsedTime(Volatile.Read(ref _heardAt));

    /// <summary>What has arrived and is not consumed.</summary>
    public ReadOnlySpan<byte> Received => _buffer.AsSpan(_start.._end);

    public void Consume(int count) => _start += count;

    /// <summary>Waits for more.</summary>
    public void Receive()
    {
        Received.CopyTo(_buffer);
        (_start, _end) = (0, _end - _start);
        if (_end == _buffer.Length)
        {
            throw Unexpected(Received);
        }

        int count;
        try
        {
            count = _stream.Read(_buffer.AsSpan(_end));
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            throw Broken(e);
        }

        _end += count > 0 ? count : throw new IOException($"{Address} has closed the connection");
        Volatile.Write(ref _heardAt, _time.GetTimestamp());
    }

    public void Write(ReadOnlySpan<byte> bytes)
    {
        try
        {
            _stream.Write(bytes);
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            throw Broken(e);
        }
    }

    public void Send(params string[] command)
    {
        var writer = new RespWriter(capacity: 128);
        writer.Array(command.Length);
        Array.ForEach(command, writer.Bulk);
        Write(writer.Written);
    }

    /// <returns>The reply with the character that says its kind, as in <c>+OK</c> or <c>$text</c>.</returns>
    public string Ask(params string[] command)
    {
        Send(command);
        return TextOf(ReadLine());
    }

    /// <summary>The same with one large argument, which is not copied.</summary>
    public string Ask(string command, ReadOnlySpan<byte> argument)
    {
        Write(Encoding.ASCII.GetBytes($"*2\r\n${command.Length}\r\n{command}\r\n${argument.Length}\r\n"));
        Write(argument);
        Write("\r\n"u8);
        return TextOf(ReadLine());
    }

    /// <summary>Asks what must not be refused.</summary>
    public string Require(params string[] command) => Ask(command) switch
    {
        ['-', .. string error] => throw new IOException($"{Address} refuses {command[0]}: {error}"),
        string reply => reply,
    };

    /// <summary>Reads a reply of which only an error matters.</summary>
    /// <returns>That, with its code; or null.</returns>
    public string? ReadError()
    {
        ReadOnlySpan<byte> line = ReadLine();
        if (line[0] == '*')
        {
            for (long left = NumberIn(line); left > 0; left--)
            {
                TextOf(ReadLine());
            }

            return null;
        }

        return line[0] is not ((byte)'+' or (byte)':') && TextOf(line) is ['-', .. string error] ? error : null;
    }

    /// <summary>The next line that is not empty: with those a master shows that it lives.</summary>
    public ReadOnlySpan<byte> ReadLine()
    {
        while (true)
        {
            int end = Received.IndexOf((byte)'\n');
            if (end < 0)
            {
                Receive();
                continue;
            }

            ReadOnlySpan<byte> line = Received[..end].TrimEnd((byte)'\r');
            Consume(end + 1);
            if (!line.IsEmpty)
            {
                return line;
            }
        }
    }

    /// <summary>Consumes some bytes, one at least.</summary>
    public ReadOnlySpan<byte> ReadUpTo(long count)
    {
        if (Received.IsEmpty)
        {
            Receive();
        }

        ReadOnlySpan<byte> part = Received[..(int)Math.Min(count, Received.Length)];
        Consume(part.Length);
        return part;
    }

    /// <summary>The length or count that a line announces.</summary>
    public long NumberIn(ReadOnlySpan<byte> line) =>
        long.TryParse(line[1..], NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : throw Unexpected(line);

    public IOException Unexpected(ReadOnlySpan<byte> bytes) =>
        new($"{Address} sends what a Redis would not: {RdbFileReader.Shown(bytes)}");

    public void Dispose()
    {
        _closing.Dispose();
        _socket.Dispose();
        _stream.Dispose();
    }

    private string TextOf(ReadOnlySpan<byte> line)
    {
        if (line[0] is (byte)'+' or (byte)'-' or (byte)':')
        {
            return Encoding.UTF8.GetString(line);
        }

        long length = line[0] == '$' && NumberIn(line) is <= Limits.ForeignReplyBytesMax and long bytes ? bytes : throw Unexpected(line);
        var text = new StringBuilder("$");
        while (text.Length <= length)
        {
            text.Append(Encoding.Latin1.GetString(ReadUpTo(length + 1 - text.Length)));
        }

        return text.ToString();
    }

    private void Connect(ServerAccess access)
    {
        int milliseconds = (int)Math.Min(access.Timeout.TotalMilliseconds, int.MaxValue);
        using var timeout = new CancellationTokenSource(TimeSpan.FromMilliseconds(milliseconds), _time);
        try
        {
            _socket.ConnectAsync(Address.Host, Address.Port, timeout.Token).AsTask().GetAwaiter().GetResult();
            _stream = new NetworkStream(_socket) { ReadTimeout = milliseconds, WriteTimeout = milliseconds };
            _stream = access.Tls?.ToMasterAsync(_stream, Address.Host, timeout.Token).GetAwaiter().GetResult() ?? _stream;
        }
        catch (Exception e) when (e is SocketException or IOException or ObjectDisposedException
            or OperationCanceledException or ArgumentException)
        {
            throw new IOException($"{Address} cannot be reached: {(timeout.IsCancellationRequested ? "it does not answer" : e.Message)}", e);
        }
    }

    private IOException Broken(Exception cause) =>
        new($"the connection to {Address} broke: {cause.GetBaseException().Message}", cause);
}
