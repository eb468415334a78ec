using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Hashes;

/// <summary>HIMPORT: loads many hashes whose fields are named once.</summary>
internal static class HashImports
{
    internal static Reply Prepare(in CommandCall call)
    {
        const int FirstField = 3;
        byte[][] fields = new byte[call.Args.Count - FirstField][];
        for (int i = 0; i < fields.Length; i++)
        {
            fields[i] = call.Args[FirstField + i].ToArray();
        }

        Fieldsets prepared = Fieldsets.Of(call.Session).With(call.Args[2], fields);
        if (prepared.Bytes > Limits.FieldsetBytesMax)
        {
            return Reply.Error($"ERR the fieldsets of a connection may take {Limits.FieldsetBytesMax} bytes: discard some");
        }

        if (fields.Distinct(BytesComparer.Instance).Count() < fields.Length)
        {
            return Reply.Error("ERR duplicate field name in fieldset"u8);
        }

        prepared.KeepIn(call.Session);
        return Reply.Ok;
    }

    internal static Reply Set(in CommandCall call)
    {
        const int FirstValue = 4;
        if (!call.TryOpen(call.Args[2], HashRecord.Type, out Key key))
        {
            return Reply.WrongType;
        }

        if (Fieldsets.Of(call.Session).Find(call.Args[3]) is not { } fields)
        {
            return Reply.Error("ERR no such fieldset"u8);
        }

        if (fields.Length != call.Args.Count - FirstValue)
        {
            return Reply.Error("ERR value count does not match fieldset field count"u8);
        }

        call.Keyspace.NotifyReplaced(key.Name, key.Type, HashRecord.Type);
        key.Delete();
        var changed = new ChangedFields(call, key);
        for (int i = 0; i < fields.Length; i++)
        {
            key.Put(HashRecord.Kind, fields[i], call.Args[FirstValue + i]);
            changed.Add(fields[i]);
        }

        changed.Notify("hset");
        return Reply.Ok;
    }

    internal static Reply Discard(in CommandCall call) => Keep(call.Session, Fieldsets.Of(call.Session).Without(call.Args[2]));

    internal static Reply DiscardAll(in CommandCall call) => Keep(call.Session, Fieldsets.None);

    /// <summary>Answers how many are gone.</summary>
    private static Reply Keep(ISession session, Fieldsets left)
    {
        int before = Fieldsets.Of(session).ByName.Count;
        left.KeepIn(session);
        return Reply.Integer(before - left.ByName.Count);
    }
}
