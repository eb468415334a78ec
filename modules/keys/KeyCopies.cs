using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Modules.Keys;

/// <summary>RENAME, RENAMENX, COPY and MOVE.</summary>
internal static class KeyCopies
{
    private static ReadOnlySpan<byte> SameObject => "ERR source and destination objects are the same"u8;

    /// <summary>Moves a key to another database.</summary>
    internal static Reply Move(in CommandCall call)
    {
        int database = call.Database;
        if (!DatabaseNumber.TryParse(call.Args[2], call.Keyspace.Databases, out int other, out Reply error))
        {
            return error;
        }

        if (other == database)
        {
            return Reply.Error(SameObject);
        }

        Key source = call.Open(call.Args[1]);
        Key destination = OpenIn(call, other, call.Args[1]);
        if (!source.Exists || destination.Exists)
        {
            return Reply.Boolean(false);
        }

        Move(source, destination);
        call.Keyspace.Notify(KeyspaceEvents.Generic, "move_from", source.Name);
        NotifyIn(call, other, "move_to", destination);
        return Reply.Boolean(true);
    }

    internal static Reply Rename(in CommandCall call)
    {
        Move(call, onlyIfAbsent: false, out bool found);
        return found ? Reply.Ok : Reply.Error(RespErrors.NoSuchKey);
    }

    internal static Reply RenameIfAbsent(in CommandCall call)
    {
        bool moved = Move(call, onlyIfAbsent: true, out bool found);
        return found ? Reply.Boolean(moved) : Reply.Error(RespErrors.NoSuchKey);
    }

    /// <summary>Whether COPY looks at its destination before it writes.</summary>
    internal static bool IsConditional(CommandArgs args)
    {
        for (int i = 3; i < args.Count; i++)
        {
            if (Ascii.EqualsIgnoreCase(args[i], "REPLACE"u8))
            {
                return false;
            }
        }

        return true;
    }

    internal static Reply Copy(in CommandCall call)
    {
        bool replace = false;
        int database = call.Database;
        for (int i = 3; i < call.Args.Count; i++)
        {
            if (Ascii.EqualsIgnoreCase(call.Args[i], "REPLACE"u8))
            {
                replace = true;
            }
            else if (!Ascii.EqualsIgnoreCase(call.Args[i], "DB"u8) || i + 1 >= call.Args.Count)
            {
                return Reply.SyntaxError;
            }
            else if (!DatabaseNumber.TryParse(
                call.Args[++i], call.Keyspace.Databases, out database, out Reply error))
            {
                return error;
            }
        }

        Key source = call.Open(call.Args[1]);
        Key destination = OpenIn(call, database, call.Args[2]);
        if (database == call.Database && source.Name.SequenceEqual(destination.Name))
        {
            return Reply.Error(SameObject);
        }

        if (!source.Exists || (destination.Exists && !replace))
        {
            return Reply.Boolean(false);
        }

        (KeyType? before, KeyType? after) = (destination.Type, source.Type);
        ResultBuilder result = destination.Replace();
        result.CopyFrom(source);
        result.Publish();
        NotifyIn(call, database, "copy_to", destination, before, after);
        return Reply.Boolean(true);
    }

    private static void Move(Key source, Key destination)
    {
        ResultBuilder result = destination.Replace();
        result.MoveFrom(source);
        result.Publish();
    }

    private static Key OpenIn(in CommandCall call, int database, ReadOnlySpan<byte> name)
    {
        int own = call.Database;
        call.Keyspace.Database = database;
        Key key = call.Open(name);
        call.Keyspace.Database = own;
        return key;
    }

    private static void NotifyIn(in CommandCall call, int database, string eventName, Key key, KeyType? before = null, KeyType? after = null)
    {
        int own = call.Database;
        call.Keyspace.Database = database;
        call.Keyspace.Notify(KeyspaceEvents.Generic, eventName, key.Name);
        call.Keyspace.NotifyReplaced(key.Name, before, after);
        call.Keyspace.Database = own;
    }

    /// <summary>Moves a key's content.</summary>
    /// <param name="call">The call.</param>
    /// <param name="onlyIfAbsent">Not when the destination exists.</param>
    /// <param name="found">Whether the source exists.</param>
    /// <returns>Whether anything moved.</returns>
    private static bool Move(in CommandCall call, bool onlyIfAbsent, out bool found)
    {
        Key source = call.Open(call.Args[1]);
        Key destination = call.Open(call.Args[2]);
        found = source.Exists;
        if (!found || source.Name.SequenceEqual(destination.Name) || (onlyIfAbsent && destination.Exists))
        {
            return false;
        }

        (KeyType? before, KeyType? after) = (destination.Type, source.Type);
        after!.OnRename?.Invoke(source, destination.Name);
        if (!source.TryRename(destination))
        {
            Move(source, destination);
        }

        call.Keyspace.Notify(KeyspaceEvents.Generic, "rename_from", source.Name);
        call.Keyspace.Notify(KeyspaceEvents.Generic, "rename_to", destination.Name);
        call.Keyspace.NotifyReplaced(destination.Name, before, after);
        return true;
    }
}
