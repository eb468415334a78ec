using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Services;
using Marekvs.Modules.RedisReplication.RdbReading;

namespace Marekvs.Modules.RedisReplication.Following;

/// <summary>What the masters sent cannot be applied to what is here: all has to be copied anew.</summary>
internal sealed class FullSyncException(string reason) : IOException($"{reason}; a full synchronisation is needed");

/// <summary>Decides what becomes of each command of a master, and keeps what its connection would: the database and the
/// open transaction. A master changes data and publishes; it has no say over the node.</summary>
internal sealed class MasterCommands(ReplicationNode server, MasterCalls calls)
{
    private const string SelectName = "SELECT";

    private readonly ICommandBatch _transaction = server.Writes.CreateBatch();
    private readonly List<int> _keys = [];
    private int? _databaseOfMulti;

    /// <summary>The one database that is taken, as database 0; null for all.</summary>
    public long? OnlyDatabase { get; init; }

    /// <summary>The slots of a master that is one of several; else null.</summary>
    public SlotSet? Slots { get; init; }

    /// <summary>Every master of a cluster is sent the same functions, and one speaks for all.</summary>
    public bool TakesFunctions { get; init; } = true;

    /// <summary>The database that the master has selected.</summary>
    public int Database { get; set; }

    /// <summary>What that is here.</summary>
    public int LocalDatabase => OnlyDatabase is null ? Database : 0;

    /// <summary>Whether commands were taken that have not run yet.</summary>
    public bool IsInTransaction => _databaseOfMulti is not null;

    /// <summary>Makes way for a master's file.</summary>
    public void DeleteEverything()
    {
        var command = new CommandBuilder(args =>
        {
            // A node need not have the module of functions.
            if (server.Commands.Find(args) is { } entry)
            {
                calls.Run(0, entry, args);
            }
        });
        command.Add("FLUSHALL"u8).Send();
        command.Add("FUNCTION"u8).Add("FLUSH"u8).Send();
    }

    /// <exception cref="IOException">Nothing from here on can be applied.</exception>
    public void Apply(CommandArgs args)
    {
        if (server.Commands.Find(args) is not { } command || !command.Accepts(args.Count))
        {
            if (OnlyDatabase is null || OnlyDatabase == Database)
            {
                calls.LeaveOut(args, "unknown command");
            }

            return;
        }

        switch (command.Name)
        {
            case "PING" or "REPLCONF" or "PFCOUNT":
                // The last is sent for the estimate that it has cached.
                break;
            case SelectName:
                Select(command, args);
                break;
            case "MULTI":
                _databaseOfMulti ??= LocalDatabase;
                break;
            case "EXEC":
                Commit();
                break;
            default:
                if ((Slots is null || IsOfSlots(command, args)) && (OnlyDatabase is null || IsOfDatabase(command, args)))
                {
                    Run(command, args);
                }

                break;
        }
    }

    private void Run(CommandSpec command, CommandArgs args)
    {
        bool changesData = command.Has(CommandFlags.Write | CommandFlags.MayReplicate) || command.Name is "SCRIPT|LOAD" or "SCRIPT|FLUSH";
        if (!changesData || command.Has(CommandFlags.NoMulti))
        {
            calls.LeaveOut(args, "not a replication command");
        }
        else if (!IsInTransaction)
        {
            calls.Run(LocalDatabase, command, args);
        }
        else
        {
            Queue(command, args);
        }
    }

    private void Queue(CommandSpec command, CommandArgs args)
    {
        const int StepBytes = 200;
        _transaction.Add(command, args);
        if (_transaction.Bytes + ((long)StepBytes * _transaction.Count) > Limits.EntryBytesMax || !HeapRoom.OfProcess.HasSome)
        {
            throw new FullSyncException("a transaction of the master is too large");
        }
    }

    private void Commit()
    {
        if (_transaction.Count > 0)
        {
            calls.Run(_databaseOfMulti!.Value, _transaction);
            _transaction.Clear();
        }

        _databaseOfMulti = null;
    }

    private void Select(CommandSpec command, CommandArgs args)
    {
        int databases = OnlyDatabase is null ? server.Databases : int.MaxValue;
        Database = DatabaseNumber.TryParse(args[1], databases, out int database, out _)
            ? database
            : throw new IOException($"the master uses database {RdbFileReader.Shown(args[1])}, and this node has {databases}");
        if (IsInTransaction && OnlyDatabase is null)
        {
            Queue(command, args);
        }
    }

    /// <summary>The streams of two masters have no common order: the DEL of a key that has moved might come last.</summary>
    private bool IsOfSlots(CommandSpec command, CommandArgs args)
    {
        if (command.Has(CommandFlags.WholeKeyspace) && command.Keys == KeySpec.None)
        {
            throw new FullSyncException($"one of several masters has run {command.Name}");
        }

        _keys.Clear();
        command.Keys.TryFind(args, _keys);
        foreach (int key in _keys)
        {
            if (!Slots!.Contains(KeyAddress.SlotOf(args[key])))
            {
                // A stray key was left out of the master's file, so its expiry or eviction changes nothing here.
                return command.Name is "DEL" or "UNLINK" or "HDEL"
                    ? false
                    : throw new FullSyncException(
                        $"the key \"{RdbFileReader.Shown(args[key])}\" moved to a master that did not own its slot");
            }
        }

        return TakesFunctions || !command.Name.StartsWith("FUNCTION|", StringComparison.Ordinal);
    }

    /// <summary>Whether a command is to run as it is where one database is taken.</summary>
    private bool IsOfDatabase(CommandSpec command, CommandArgs args)
    {
        bool isSelected = Database == OnlyDatabase;
        switch (command.Name)
        {
            case "MOVE" when isSelected:
                new CommandBuilder(Apply).Add("DEL"u8).Add(args[1]).Send();
                return false;
            case "MOVE":
                return RefuseIf(IsTaken(args[2]), command);
            case "SWAPDB":
                return RefuseIf(IsTaken(args[1]) != IsTaken(args[2]), command);
            case "COPY" when TargetOfCopy(args) is { IsEmpty: false } target:
                if (isSelected && IsTaken(target))
                {
                    new CommandBuilder(Apply).Add(args[0]).Add(args[1]).Add(args[2]).Add("REPLACE"u8).Send();
                }

                return RefuseIf(!isSelected && IsTaken(target), command);
            default:
                return isSelected || (command.Keys == KeySpec.None && command.Name != "FLUSHDB");
        }
    }

    private bool IsTaken(ReadOnlySpan<byte> database) => RedisNumber.TryParseInt64(database, out long number) && number == OnlyDatabase;

    private static bool RefuseIf(bool bringsOtherKeys, CommandSpec command) =>
        bringsOtherKeys ? throw new FullSyncException($"{command.Name} brings keys from a database that is not replicated") : false;

    private static ReadOnlySpan<byte> TargetOfCopy(CommandArgs args)
    {
        for (int i = args.Count - 2; i > 2; i--)
        {
            if (Ascii.EqualsIgnoreCase(args[i], "DB"u8))
            {
                return args[i + 1];
            }
        }

        return [];
    }
}
