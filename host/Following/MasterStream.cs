using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Host.Resp;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Following;

/// <summary>Applies the commands of one master as they come. However that ends, <see cref="Position"/> is exactly behind
/// the last that has happened, and never within a transaction.</summary>
internal sealed class MasterStream(MasterLink link, MasterCommands commands, Keyspace keyspace, LinkMonitor monitor)
{
    /// <summary>Commands whose keys are asked for together when one had to wait for its own.</summary>
    private const int CommandsAhead = 128;

    private readonly RespReader _reader = new();
    private int _database = commands.Database;
    private int _at;
    private int _foreseen;

    public StreamPosition Position => link.Start with { Offset = link.Applied, Database = _database };

    /// <summary>Ends by an exception only.</summary>
    public void Run()
    {
        ServerConnection connection = link.Connection;
        try
        {
            // A master that has sent its file without a length waits for this.
            link.Acknowledge();
            for (long offset = link.Applied; ; offset += _at)
            {
                Apply(connection.Received, offset);
                connection.Consume(_at);
                connection.Receive();
            }
        }
        finally
        {
            _reader.Close();
        }
    }

    /// <summary>Asks the disk, or other nodes, for what the next commands will need.</summary>
    public void ReadAhead()
    {
        if (_at < _foreseen)
        {
            return;
        }

        List<byte[]> names = [];
        _foreseen = _at;
        while (names.Count < CommandsAhead && RespReader.TryPeek(link.Connection.Received, ref _foreseen, out ReadOnlySpan<byte> name))
        {
            names.Add(name.ToArray());
            _ = keyspace.WhenCopied(keyspace.StoredNameOf(commands.LocalDatabase, name));
        }

        _ = keyspace.ReadAheadAsync(commands.LocalDatabase, names);
    }

    private void Apply(ReadOnlySpan<byte> chunk, long offset)
    {
        (_at, _foreseen) = (0, 0);
        for (ReadStatus status; (status = _reader.Read(chunk, ref _at)) != ReadStatus.NeedMore;)
        {
            CommandArgs args = status switch
            {
                ReadStatus.Command => _reader.Args(chunk),
                ReadStatus.ProtocolError => throw new FullSyncException($"the master's commands cannot be read ({Encoding.UTF8.GetString(_reader.Error)})"),
                _ => throw new FullSyncException("a command of the master is too large"),
            };
            commands.Apply(args);
            if (!commands.IsInTransaction)
            {
                (link.Applied, _database) = (offset + _at, commands.Database);
            }

            if (args.Count > 1 && Ascii.EqualsIgnoreCase(args[0], "REPLCONF"u8) && Ascii.EqualsIgnoreCase(args[1], "GETACK"u8))
            {
                link.Acknowledge();
            }
            else if (args.Count > 1 && args[1].SequenceEqual(SentinelRequests.HelloChannel))
            {
                monitor.WarnOfSentinel();
            }
        }
    }
}
