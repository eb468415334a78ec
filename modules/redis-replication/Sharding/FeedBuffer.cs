using System.Globalization;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Propagation;
using Marekvs.Modules.RedisReplication.Following;

namespace Marekvs.Modules.RedisReplication.Sharding;

/// <summary>Cuts a source's feed into whole commands and transactions, between which those of other sources may stand.</summary>
internal sealed class FeedBuffer
{
    private const int NoDatabase = -1;

    private readonly RecordWriter _bytes = new() { Room = HeapRoom.OfProcess };

    /// <summary>The database that is selected at <see cref="Offset"/>.</summary>
    private int _database = NoDatabase;

    /// <summary>How far the bytes are parsed, and the state there.</summary>
    private (int Position, int Database, bool IsInTransaction) _parsed = (0, NoDatabase, false);

    /// <summary>The offset in the feed up to which everything has been moved.</summary>
    public long Offset { get; private set; }

    public void Add(ReadOnlySpan<byte> part) => _bytes.WriteBytes(part);

    /// <summary>Appends what is complete to a backlog, after selecting its database.</summary>
    /// <param name="backlog">Nobody else may select a database in it meanwhile.</param>
    /// <param name="limit">An offset between two transactions at which to stop.</param>
    public void MoveTo(IReplicationBacklog backlog, long limit)
    {
        (int length, int database) = (0, _database);
        while (Offset + length < limit && TryParseCommand())
        {
            (length, database) = _parsed.IsInTransaction ? (length, database) : (_parsed.Position, _parsed.Database);
        }

        if (length == 0)
        {
            return;
        }

        backlog.Append(_database == NoDatabase ? [] : new ReplicaCommands().Begin("SELECT").Add(_database).End());
        backlog.Append(_bytes.Written[..length]);
        byte[] rest = _bytes.Written[length..].ToArray();
        _bytes.Clear();
        _bytes.WriteBytes(rest);
        (Offset, _database, _parsed.Position) = (Offset + length, database, _parsed.Position - length);
    }

    private bool TryParseCommand()
    {
        (int start, int end) = (_parsed.Position, _parsed.Position);
        if (!CommandPeek.TryPeek(_bytes.Written, ref end, out ReadOnlySpan<byte> name, index: 0))
        {
            return false;
        }

        if (name.SequenceEqual("SELECT"u8) && CommandPeek.TryPeek(_bytes.Written, ref start, out ReadOnlySpan<byte> database))
        {
            _parsed.Database = int.Parse(database, CultureInfo.InvariantCulture);
        }

        _parsed.Position = end;
        _parsed.IsInTransaction = _parsed.IsInTransaction ? !name.SequenceEqual("EXEC"u8) : name.SequenceEqual("MULTI"u8);
        return true;
    }
}
