using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.RedisReplication.Following;

/// <summary>Applies the commands of one master as they come. However that ends, <see cref="Position"/> is exactly behind
/// the last that has happened, and never within a transaction.</summary>
internal sealed class MasterStream(MasterLink link, MasterCommands commands, IReplicatedWrites writes, LinkMonitor monitor)
{
    /// <summary>Commands whose keys are asked for together when one had to wait for its own.</summary>
    private const int CommandsAhead = 128;

    private readonly ICommandParser _reader = writes.CreateParser();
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
            _reader.Dispose();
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
        while (names.Count < CommandsAhead && CommandPeek.TryPeek(link.Connection.Received, ref _foreseen, out ReadOnlySpan<byte> name))
        {
            names.Add(name.ToArray());
        }

        writes.Prefetch(commands.LocalDatabase, names);
    }

    private bool TryRead(ReadOnlySpan<byte> chunk, out CommandArgs args)
    {
        try
        {
            return _reader.TryRead(chunk, ref _at, out args);
        }
        catch (InvalidDataException e)
        {
            throw new FullSyncException($"the master's commands cannot be read ({e.Message})");
        }
        catch (InsufficientMemoryException)
        {
            throw new FullSyncException("a command of the master is too large");
        }
    }

    private void Apply(ReadOnlySpan<byte> chunk, long offset)
    {
        (_at, _foreseen) = (0, 0);
        while (TryRead(chunk, out CommandArgs args))
        {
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
