using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Execution;

/// <summary>Deletes an expired collection with too many counters for the call that has to remove it before it can write. The call's next
/// runs each reset one batch of counters instead of running its handler, and the last one deletes the rest.</summary>
/// <remarks>Nobody sees the key, so the steps need neither a reservation nor a redo file. They end once the key is gone or alive again.</remarks>
internal static class ExpiredCounters
{
    private const int BatchBytes = 64 * 1024;

    /// <summary>Runs one step. Like a handler, it runs again if it has missed data.</summary>
    public static Reply Step(EngineCall call, ExpiredKey key)
    {
        byte[]? next = null;
        if (EngineCall.Find(call.OpenStored(key.Name)) is { HasContent: true, Elements: not null } entry && call.HasExpired(entry))
        {
            List<StoredElement> batch = Read(call, entry, key.Next!, out next);
            if (call.Needs.IsEmpty && next is null)
            {
                call.Expiry.DeleteExpired(entry);
            }
            else if (call.Needs.IsEmpty)
            {
                call.Elements.ResetCounters(entry, batch);
            }
        }

        call.AfterCommit(() => key.Next = next);
        return Reply.None;
    }

    private static List<StoredElement> Read(EngineCall call, KeyEntry entry, byte[] from, out byte[]? next)
    {
        List<StoredElement> batch = [];
        long bytes = 0;
        for (int tag = from is [byte first, ..] ? first : 0; tag <= byte.MaxValue; tag++)
        {
            if (entry.Elements!.CountOf((byte)tag) == 0 || call.KindOf((byte)tag) is not RecordKind { Indexed: null } kind)
            {
                continue;
            }

            RecordCursor walk = call.Elements.ScanFrom(entry, kind, from is [byte resumed, ..] && resumed == tag ? from : [kind.Tag]);
            while (walk.StepCounted())
            {
                if (bytes >= BatchBytes)
                {
                    next = walk.Suffix;
                    return batch;
                }

                batch.Add(new StoredElement(walk.Suffix, walk.State));
                bytes += LargeKeyLimits.RecordCost + LargeKeyLimits.ResetNameCost(entry.Name) + walk.Suffix.Length + walk.State.Cost;
            }
        }

        next = null;
        return batch;
    }
}
