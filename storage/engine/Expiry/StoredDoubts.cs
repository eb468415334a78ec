using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>Lets keys with a <see cref="KeyEntry.Doubt"/> leave memory. Only a <see cref="TombstoneRow"/> lists such a key, among the
/// <see cref="StoredTombstones"/>. Its head row shows the doubt by lacking the deadline of its records.</summary>
/// <remarks>The key's shard is locked, unless a member is static.</remarks>
internal sealed class StoredDoubts(KeyspaceData data)
{
    /// <summary>The table limits the number of its keys, so it keeps only those up to this size.</summary>
    private const int ListedBytesMax = 4 * Tombstone.Bytes;

    /// <summary>Hides the old content of a key that was read with a doubt.</summary>
    public Action<KeyEntry> Hide { get; set; } = null!;

    /// <summary>Whether the <see cref="TombstoneTable"/> has no room for further doubts.</summary>
    public bool AreTooMany => data.Tombstones.Weight >= (ListedMax ?? data.Tombstones.WeightMax / 2);

    /// <summary>Replaces the size of the table from which doubts are stored, in tests.</summary>
    public long? ListedMax { get; set; }

    /// <summary>The doubt of a stored key that is counted. Any other key with a doubt is listed in the table.</summary>
    /// <param name="head">Its head row.</param>
    /// <param name="value">The value of that row.</param>
    public static CellEnding? Find(in HeadRow head, in RecordState value)
    {
        if (head is not { TypeOrder: not null, Deadline: Cell.NoDeadline } || (value.IsVisible ? value.Deadline == Cell.NoDeadline : head.Register.IsEmpty))
        {
            return null;
        }

        RecordState given = value.IsVisible ? value : RecordState.Read(head.Register);
        return given.Deadline == Cell.NoDeadline ? null : new CellEnding(given.Deadline, KeyEntry.GivenAt(given));
    }

    /// <summary>Takes a key out of the table if it needs the room.</summary>
    public bool TryStore(KeyEntry entry)
    {
        if (entry is not { HasDoubtedDeadline: true, HasContent: true })
        {
            return false;
        }

        // A paged collection is shown whole, so loading it in another form changes what clients see. Redis replicas would miss that.
        bool keepsItsForm = entry.Elements is not { } elements ||
            !(elements.IsPaged || data.PagesEagerly || data.NeedsPaging(elements.Tree.Count, elements.Tree.Bytes));
        bool takesRoom = AreTooMany || (entry.Cost > ListedBytesMax && (keepsItsForm || data.Memory.IsNearlyFull(data.ShardOf(entry.Partition))));
        if (!takesRoom || (!keepsItsForm && data.HasReplicas))
        {
            return false;
        }

        data.LateDeadlines.Add(entry.GivenDeadline);
        data.StoredTombstones.Add(
            new Tombstone(entry, [StorageKeys.LateTag]), Stamp.FromUnixMilliseconds(Math.Max(1, entry.GivenDeadline)));
        return true;
    }
}
