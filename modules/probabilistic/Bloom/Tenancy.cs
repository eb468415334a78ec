using Marekvs.Abstractions.Crdt;

namespace Marekvs.Modules.Probabilistic.Bloom;

/// <summary>
/// A node's role in a sub-filter: its owner, or a guest, which tracks how many of its items all nodes have seen.
/// <code>1 for the owner, or: 0 | confirmed i64 | marked i64 | mark u64</code>
/// </summary>
/// <param name="IsOwner">Whether the node may fill the sub-filter.</param>
/// <param name="Confirmed">So many of a guest's items are causally stable.</param>
/// <param name="Marked">So many are once <paramref name="Mark"/> is.</param>
/// <param name="Mark">The timestamp of one of the guest's writes.</param>
internal readonly record struct Tenancy(bool IsOwner, long Confirmed = 0, long Marked = 0, Stamp Mark = default)
{
    public static Tenancy Owner => new(IsOwner: true);

    public bool IsValid => Confirmed >= 0 && Confirmed <= Marked && Marked <= SubFilter.CountMax;

    public static Tenancy Read(ref RecordReader reader) => reader.ReadByte() != 0
        ? Owner
        : new(IsOwner: false, reader.ReadInt64(), reader.ReadInt64(), new Stamp(reader.ReadUInt64()));

    /// <summary>A guest whose items are all stable.</summary>
    public static Tenancy Settled(long items) => new(IsOwner: false, items, items);

    /// <summary>Confirms the marked items if they have become stable.</summary>
    public Tenancy At(Stamp stable) => !IsOwner && Mark <= stable ? Settled(Marked) : this;

    /// <summary>Marks a write, unless an earlier one is still awaited.</summary>
    public Tenancy After(long items, Stamp write) =>
        !IsOwner && Marked == Confirmed && items > Marked ? this with { Marked = items, Mark = write } : this;

    public void Write(RecordWriter payload)
    {
        payload.WriteByte(IsOwner ? (byte)1 : (byte)0);
        if (!IsOwner)
        {
            payload.WriteInt64(Confirmed);
            payload.WriteInt64(Marked);
            payload.WriteUInt64(Mark.Value);
        }
    }
}
