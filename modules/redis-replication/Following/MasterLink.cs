using System.Globalization;
using System.Text;
using Marekvs.Modules.RedisReplication.Replicas;

namespace Marekvs.Modules.RedisReplication.Following;

/// <summary>A place in the commands of a master.</summary>
/// <param name="History">The master's replication id.</param>
/// <param name="Offset">Bytes of that history that are applied.</param>
/// <param name="Database">The database that is selected there.</param>
internal sealed record StreamPosition(string History, long Offset, int Database);

/// <summary>
/// What a replica and its master say to each other.
/// <code>
/// PSYNC history offset+1 | PSYNC ? -1
/// +CONTINUE [history], commands...
/// +FULLRESYNC history offset, file, commands...      file: $length, bytes | $EOF:mark, bytes, mark
/// REPLCONF ACK offset                                every second; an empty line until the file is loaded
/// </code>
/// </summary>
internal sealed class MasterLink(ServerConnection connection, TimeProvider time) : IDisposable
{
    private const int MarkBytes = 40;

    /// <summary>Valkey writes its own version of files only for replicas that name one from this on.</summary>
    private const string ValkeyVersion = "9.0.0";

    private static readonly TimeSpan AcknowledgeEvery = TimeSpan.FromSeconds(1);

    private readonly Lock _sending = new();
    private ITimer? _timer;
    private long _applied = -1;

    public ServerConnection Connection => connection;

    /// <summary>Where the commands begin that will come.</summary>
    public StreamPosition Start { get; private set; } = new("?", 0, 0);

    /// <summary>Whether a file comes before them.</summary>
    public bool SendsFile { get; private set; }

    /// <summary>Its length, once that is known.</summary>
    public long? FileBytes { get; private set; }

    public long ReceivedBytes { get; private set; }

    /// <summary>Is told whenever more of it has come.</summary>
    public Action? Receiving { get; set; }

    /// <summary>The offset that the master is told; -1 while its file is not loaded.</summary>
    public long Applied
    {
        get => Volatile.Read(ref _applied);
        set => Volatile.Write(ref _applied, value);
    }

    /// <summary>Asks for the commands from a position on, or for everything.</summary>
    /// <param name="known">What is here already, or null.</param>
    /// <param name="port">Where this node listens; null for one who wants the file alone.</param>
    public void Begin(StreamPosition? known, int? port)
    {
        // A master that does not know an option does without it.
        connection.Ask(port is null ? ["REPLCONF", "rdb-only", "1"] : ["REPLCONF", "listening-port", $"{port}"]);
        connection.Ask("REPLCONF", "capa", "eof", "capa", "psync2", "capa", ReplicaWishes.ReadsRedis);
        connection.Ask("REPLCONF", "version", ValkeyVersion);
        string reply = connection.Require("PSYNC", known?.History ?? "?", $"{known?.Offset + 1 ?? -1}");
        (Start, SendsFile) = reply.Split(' ') switch
        {
            ["+FULLRESYNC", string history, string digits, ..]
                when long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out long offset) =>
                (new StreamPosition(history, offset, 0), true),
            ["+CONTINUE", string history, ..] when known is not null => (known with { History = history }, false),
            ["+CONTINUE"] when known is not null => (known, false),
            _ => throw connection.Unexpected(Encoding.UTF8.GetBytes(reply)),
        };
        if (port is not null)
        {
            _timer = time.CreateTimer(_ => ShowLife(), null, AcknowledgeEvery, AcknowledgeEvery);
        }
    }

    public void ReceiveFile(Stream file)
    {
        ReadOnlySpan<byte> line = connection.ReadLine();
        if (line.StartsWith("$EOF:"u8) && line.Length == "$EOF:".Length + MarkBytes)
        {
            ReceiveUpTo(line[^MarkBytes..].ToArray(), file);
            return;
        }

        FileBytes = line[0] == '$' ? connection.NumberIn(line) : throw connection.Unexpected(line);
        while (ReceivedBytes < FileBytes)
        {
            Keep(connection.ReadUpTo(FileBytes.Value - ReceivedBytes), file);
        }
    }

    public void Acknowledge()
    {
        lock (_sending)
        {
            if (Applied < 0)
            {
                connection.Write("\n"u8);
            }
            else
            {
                connection.Send("REPLCONF", "ACK", $"{Applied}");
            }
        }
    }

    public void Dispose()
    {
        _timer?.Dispose();
        connection.Dispose();
    }

    private void ReceiveUpTo(byte[] mark, Stream file)
    {
        int end;
        while ((end = connection.Received.IndexOf(mark)) < 0)
        {
            // The last bytes may be the first of the mark.
            int certain = Math.Max(0, connection.Received.Length - MarkBytes);
            Keep(connection.Received[..certain], file);
            connection.Consume(certain);
            connection.Receive();
        }

        Keep(connection.Received[..end], file);
        connection.Consume(end + MarkBytes);
        FileBytes = ReceivedBytes;
    }

    private void Keep(ReadOnlySpan<byte> part, Stream file)
    {
        file.Write(part);
        ReceivedBytes += part.Length;
        Receiving?.Invoke();
    }

    private void ShowLife()
    {
        // A master that does not read holds up one thread, not one more each second.
        if (!_sending.TryEnter())
        {
            return;
        }

        try
        {
            Acknowledge();
        }
        catch (IOException)
        {
            // Whoever reads comes upon the same, once it has taken what did arrive.
        }
        finally
        {
            _sending.Exit();
        }
    }
}
