using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Removes a key that is past its deadline, or elements with deadlines of their own. Nothing is journaled, for the
/// deadline in the record says it all, here and on every other node.
/// </summary>
internal sealed class Expiry(CausalContext context, ChangeCommit changes)
{
    /// <summary>Elements that go while a lock is held.</summary>
    private const int ElementsMax = 1000;

    /// <summary>Fewer if they are large, because each is read before it is removed.</summary>
    public static int ElementsAtOnce(KeyEntry entry) =>
        (int)Math.Clamp(Limits.BatchBytes / (entry.Elements is { IsPaged: true } paged ? paged.AverageBytes : 1), 1, ElementsMax);

    /// <summary>Removes a key, or elements of it, when their time is up. The lock of its shard is held, and the call
    /// has no effects.</summary>
    /// <returns>False when elements have to be read from the store first.</returns>
    public bool TryReap(EngineCall call, KeyEntry entry, long now)
    {
        if (entry.IsDropped || entry.IndexedAttention == Cell.NoDeadline)
        {
            return true;
        }

        if (!entry.IsExpired(now))
        {
            return TryReapElements(call, entry, now);
        }

        if (!entry.IsExpired(context.ReapedThroughOf(entry)))
        {
            // Readers do not see it. A connected node may have renewed it.
            return true;
        }

        // Nothing tells of it but the deadline: what is written next must be stamped later.
        context.Clock.Observe(Stamp.FromUnixMilliseconds(entry.Deadline));
        if (context.PurgeRule.MayPurge(entry))
        {
            context.NoteReaped(entry.Partition);
            call.Effects.Vanish(entry);
            changes.ConcludeExpiry(call.Effects, entry, call.Notices);
        }
        else
        {
            changes.Retain(call.Effects, entry, call.Notices);
        }

        return true;
    }

    private bool TryReapElements(EngineCall call, KeyEntry entry, long now)
    {
        if (!(entry.Elements?.NextDeadline <= now))
        {
            return true;
        }

        call.Expiry.ReapElements(entry, ElementsAtOnce(entry));
        if (call.Needs.IsEmpty)
        {
            call.Effects.Touch(entry);
            changes.Conclude(call.Effects, ChangeCause.Expiry);
            return true;
        }

        call.Effects.Undo();
        call.Needs.Clear();
        return false;
    }
}
