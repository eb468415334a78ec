using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Hashes;

/// <summary>HEXPIRE, HPEXPIRE, HEXPIREAT, HPEXPIREAT and HPERSIST. A time already past removes the field.</summary>
internal static class FieldExpiry
{
    private const long NoField = -2;
    private const long NoDeadline = -1;
    private const long NotAllowed = 0;
    private const long Done = 1;
    private const long Removed = 2;

    /// <summary>Whether the fields are all that follows the time: a condition can stand before or after them.</summary>
    internal static bool IsUnconditional(CommandArgs args) => Ascii.EqualsIgnoreCase(args[3], "FIELDS"u8) &&
        RedisNumber.TryParseInt64(args[4], out long count) && count == args.Count - 5;

    internal static Reply InSeconds(in CommandCall call) => Expire(call, ExpiryForm.Seconds);

    internal static Reply InMilliseconds(in CommandCall call) => Expire(call, ExpiryForm.Milliseconds);

    internal static Reply AtSeconds(in CommandCall call) => Expire(call, ExpiryForm.UnixSeconds);

    internal static Reply AtMilliseconds(in CommandCall call) => Expire(call, ExpiryForm.UnixMilliseconds);

    internal static Reply Persist(in CommandCall call)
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

        var changed = new ChangedFields(call, key);
        call.Writer.Array(call.Args.Count - FieldsAt - 2);
        for (int i = FieldsAt + 2; i < call.Args.Count; i++)
        {
            long result = Persist(key, call.Args[i]);
            call.Writer.Integer(result);
            if (result == Done)
            {
                changed.Add(call.Args[i]);
            }
        }

        changed.Notify("hpersist");
        return Reply.Written;
    }

    private static long Persist(Key key, ReadOnlySpan<byte> field)
    {
        if (!key.TryGet(HashRecord.Kind, field, out ElementValue value))
        {
            return NoField;
        }

        if (value.Deadline == Cell.NoDeadline)
        {
            return NoDeadline;
        }

        key.SetElementDeadline(HashRecord.Kind, field, Cell.NoDeadline);
        return Done;
    }

    private static Reply Expire(in CommandCall call, ExpiryForm form)
    {
        if (!call.TryOpen(call.Args[1], HashRecord.Type, out Key key))
        {
            return Reply.WrongType;
        }

        if (!FieldDeadline.TryRead(call, call.Args[2], form, out long deadline, out Reply error) ||
            !FieldOptions.TryParse(call, FieldWords.OfExpire, out FieldOptions options, out error))
        {
            return error;
        }

        var changed = new ChangedFields(call, key);
        call.Writer.Array(options.End - options.First);
        for (int i = options.First; i < options.End; i++)
        {
            long result = Expire(key, call.Args[i], deadline, options.Words, call.Keyspace.EndsAtOnce(deadline));
            call.Writer.Integer(result);
            if (result is Done or Removed)
            {
                changed.Add(call.Args[i]);
            }
        }

        changed.NotifyDeadline(key, deadline);
        return Reply.Written;
    }

    private static long Expire(Key key, ReadOnlySpan<byte> field, long deadline, FieldWords condition, bool isPast)
    {
        if (!key.TryGet(HashRecord.Kind, field, out ElementValue value))
        {
            return NoField;
        }

        if (!Allows(condition, value.Deadline, deadline))
        {
            return NotAllowed;
        }

        if (isPast)
        {
            key.Remove(HashRecord.Kind, field);
            return Removed;
        }

        key.SetElementDeadline(HashRecord.Kind, field, deadline);
        return Done;
    }

    /// <summary>No deadline counts as one later than any.</summary>
    private static bool Allows(FieldWords condition, long current, long wanted) => condition switch
    {
        FieldWords.NX => current == Cell.NoDeadline,
        FieldWords.XX => current != Cell.NoDeadline,
        FieldWords.GT => wanted > current,
        FieldWords.LT => wanted < current,
        _ => true,
    };
}
