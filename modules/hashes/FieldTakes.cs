using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Hashes;

/// <summary>HGETDEL and HGETEX: reads that change what stays behind.</summary>
internal static class FieldTakes
{
    internal static Reply GetAndDelete(in CommandCall call)
    {
        const int FieldsAt = 2;
        if (!call.TryOpen(call.Args[1], HashRecord.Type, out Key key))
        {
            return Reply.WrongType;
        }

        if (!FieldArguments.TryRead(call.Args, FieldsAt, out Reply error))
        {
            return error;
        }

        var removed = new ChangedFields(call, key);
        call.Writer.Array(call.Args.Count - FieldsAt - 2);
        for (int i = FieldsAt + 2; i < call.Args.Count; i++)
        {
            if (HashFields.TryWriteValue(call, key, call.Args[i]) && key.Remove(HashRecord.Kind, call.Args[i]))
            {
                removed.Add(call.Args[i]);
            }
        }

        removed.NotifyRemoved(key);
        return Reply.Written;
    }

    internal static Reply GetAndExpire(in CommandCall call)
    {
        if (!call.TryOpen(call.Args[1], HashRecord.Type, out Key key))
        {
            return Reply.WrongType;
        }

        if (!FieldOptions.TryParse(call, FieldWords.OfGet, out FieldOptions options, out Reply error))
        {
            return error;
        }

        var changed = new ChangedFields(call, key);
        bool isPast = call.Keyspace.EndsAtOnce(options.Deadline);
        call.Writer.Array(options.End - options.First);
        for (int i = options.First; i < options.End; i++)
        {
            ReadOnlySpan<byte> field = call.Args[i];
            if (HashFields.TryWriteValue(call, key, field) && options.Words != FieldWords.None &&
                (isPast ? key.Remove(HashRecord.Kind, field) : TrySetDeadline(key, field, options.Deadline)))
            {
                changed.Add(field);
            }
        }

        changed.NotifyDeadline(key, options.Deadline);
        return Reply.Written;
    }

    /// <returns>False when a time to live was to be taken away and there was none.</returns>
    private static bool TrySetDeadline(Key key, ReadOnlySpan<byte> field, long deadline)
    {
        key.TryGet(HashRecord.Kind, field, out ElementValue value);
        return (deadline != Cell.NoDeadline || value.Deadline != Cell.NoDeadline) &&
            key.SetElementDeadline(HashRecord.Kind, field, deadline);
    }
}
