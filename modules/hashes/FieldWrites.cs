using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Hashes;

/// <summary>HSETEX: writes fields with a time to live, all of them or none.</summary>
internal static class FieldWrites
{
    /// <summary>The state of a field that is written only if it is absent. A standalone node has no concurrent writes to rank, and
    /// only a plain field keeps its hash compact.</summary>
    internal static DotState StateIfAbsent(in CommandCall call) => call.Keyspace.IsAlone ? DotState.Live : DotState.LiveIfFirst;

    internal static Reply SetAndExpire(in CommandCall call)
    {
        if (!FieldOptions.TryParse(call, FieldWords.OfSet, out FieldOptions options, out Reply error))
        {
            return error;
        }

        if (!call.TryOpen(call.Args[1], HashRecord.Type, out Key key))
        {
            return Reply.WrongType;
        }

        if (!Allows(call.Args, options, key))
        {
            return Reply.Boolean(false);
        }

        bool isPast = call.Keyspace.EndsAtOnce(options.Deadline);
        var put = new PutOptions(
            options.Deadline,
            options.Has(FieldWords.KeepTtl),
            options.Has(FieldWords.Fnx | FieldWords.NX) ? StateIfAbsent(call) : DotState.Live)
        {
            IsUpdate = options.Has(FieldWords.Fxx),
        };
        var changed = new ChangedFields(call, key);
        for (int i = options.First; i < options.End; i += 2)
        {
            changed.Add(call.Args[i]);
            if (isPast)
            {
                key.Remove(HashRecord.Kind, call.Args[i]);
            }
            else
            {
                key.Put(HashRecord.Kind, call.Args[i], call.Args[i + 1], put);
            }
        }

        changed.Notify("hset");
        if (options.Has(FieldWords.Expiry))
        {
            changed.NotifyDeadline(key, options.Deadline);
        }

        return Reply.Boolean(true);
    }

    private static bool Allows(CommandArgs args, in FieldOptions options, Key key)
    {
        if (options.Has(key.Exists ? FieldWords.NX : FieldWords.XX))
        {
            return false;
        }

        if (!options.Has(FieldWords.Fnx | FieldWords.Fxx))
        {
            return true;
        }

        for (int i = options.First; i < options.End; i += 2)
        {
            if (key.TryGet(HashRecord.Kind, args[i], out _) != options.Has(FieldWords.Fxx))
            {
                return false;
            }
        }

        return true;
    }
}
