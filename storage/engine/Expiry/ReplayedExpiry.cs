using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>Purging is not journaled, so a replay can meet expired content that the writer no longer had. This purges
/// it before one of the node's own writes is replayed.</summary>
/// <remarks>A writer that saw the key alive, or kept its old content hidden, says so in a register record first.
/// </remarks>
internal sealed class ReplayedExpiry(CausalContext context, ColdReader reader)
{
    private const byte DeadlineTag = StorageKeys.ElementDeadlineTag;

    /// <param name="entry">The key, which is locked.</param>
    /// <param name="isValue">Whether the write is to its value.</param>
    /// <param name="written">The stamp of the written content.</param>
    /// <param name="effects">Receives the changes.</param>
    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    public void PurgeBefore(KeyEntry entry, bool isValue, Stamp written, CallEffects effects)
    {
        if (written > entry.Life.End && (!context.HasPeers || !(isValue || entry.Value.IsVisible)))
        {
            effects.Vanish(entry);
        }
        else if (entry.Elements is { HasEndedLife: false, Register: { Deadline: not Cell.NoDeadline } register } &&
            RecordCheck.NewestOf(register.ToCell()) < written && AreAllDue(entry, written.UnixMilliseconds))
        {
            // The key's TTL went with its last element.
            effects.SetRegister(entry, register.Tombstones);
        }
    }

    /// <summary>Whether all elements of a collection have deadlines up to a time.</summary>
    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    public bool AreAllDue(KeyEntry entry, long now)
    {
        Collection elements = entry.Elements!;
        byte[] later = StorageKeys.ElementDeadline(now + 1, []);
        return !elements.IsPaged ? elements.IsAllDue(Moment.At(now))
            : elements.NextDeadline <= now && 2 * elements.CountOf(DeadlineTag) == elements.Counts.Total &&
                elements.Tree.Rank(later) == elements.Tree.Rank([DeadlineTag + 1]) &&
                reader.ReadFrom(entry, later).TakeWhile(static row => row.Suffix[0] == DeadlineTag)
                    .All(row => elements.Knows(row.Suffix));
    }
}
