using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Export;

/// <summary>A key and its <see cref="HeadRow"/>, put aside until a snapshot reaches its element or page rows.</summary>
internal readonly record struct DeferredHead(byte[] Name, ulong Home, ulong Id, byte[] Head) : ISortItem<DeferredHead>
{
    /// <summary>Two array headers, and a slot in a list that grows by doubling.</summary>
    private const int OverheadBytes = 112;

    public long Bytes => OverheadBytes + Name.Length + Head.Length;

    /// <summary>The order of those rows.</summary>
    public static int Compare(DeferredHead left, DeferredHead right) =>
        (StoredName.SpaceOf(left.Name), left.Home, left.Id)
            .CompareTo((StoredName.SpaceOf(right.Name), right.Home, right.Id));

    public static DeferredHead Read(ref RecordReader reader) => new(
        reader.ReadBytes(reader.ReadLength()).ToArray(),
        reader.ReadUInt64(),
        reader.ReadUInt64(),
        reader.ReadBytes(reader.ReadLength()).ToArray());

    public void Write(RecordWriter writer)
    {
        writer.WriteLength(Name.Length);
        writer.WriteBytes(Name);
        writer.WriteUInt64(Home);
        writer.WriteUInt64(Id);
        writer.WriteLength(Head.Length);
        writer.WriteBytes(Head);
    }
}
