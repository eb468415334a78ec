using System.Buffers.Binary;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Probabilistic.Common;

/// <summary>A part that only one incarnation of one node updates. Its name is its ID, and its payload begins with that origin, a u32.</summary>
internal abstract class OwnedPart
{
    public ulong Id { get; private set; }

    public Origin Owner { get; private set; }

    /// <summary>Finds the part that this node may update, or adds one.</summary>
    /// <param name="key">The key.</param>
    /// <param name="parts">All its parts.</param>
    /// <param name="model">The part whose parameters are wanted.</param>
    public static T Own<T>(Key key, List<T> parts, T model)
        where T : OwnedPart
    {
        Origin self = key.Call.Origin;
        (T? oldest, int earlier) = (null, 0);
        foreach (T part in parts)
        {
            if ((part.Owner.Node != self.Node && !key.Call.IsAlone) || !part.HasParametersOf(model) || !part.HasArrived(key))
            {
                continue;
            }

            if (part.Owner == self)
            {
                return part;
            }

            (oldest, earlier) = (oldest is null || part.Owner < oldest.Owner ? part : oldest, earlier + 1);
        }

        if (oldest is not null && (key.Call.IsAlone || earlier >= Limits.SketchPartsPerNodeMax))
        {
            oldest.Owner = self;
            return oldest;
        }

        var added = (T)model.CreateEmpty();
        added.Claim(key);
        parts.Add(added);
        return added;
    }

    /// <summary>Makes a new part this node's.</summary>
    public void Claim(Key key) => (Id, Owner) = (SketchRecords.NewId(key), key.Call.Origin);

    public void Save(Key key)
    {
        var payload = new RecordWriter(64);
        payload.WriteUInt32(Owner.Value);
        Write(payload);
        key.Put(Kind, Name(), payload.Written);
    }

    protected abstract RecordKind Kind { get; }

    protected abstract bool HasParametersOf(OwnedPart other);

    /// <summary>A part with the same parameters and no content.</summary>
    protected abstract OwnedPart CreateEmpty();

    protected abstract void Write(RecordWriter payload);

    /// <returns>A reader of what <see cref="Write"/> wrote.</returns>
    protected RecordReader BeginRead(ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload)
    {
        Arguments.Require(name.Length == SketchRecords.IdBytes, "name of a part");
        var reader = new RecordReader(payload);
        (Id, Owner) = (SketchRecords.IdIn(name), new Origin(reader.ReadUInt32()));
        return reader;
    }

    /// <summary>Repair can deliver another node's copy of a part before its pages, which must not be overwritten then.</summary>
    private bool HasArrived(Key key) =>
        key.Call.IsAlone || !key.TryGet(Kind, Name(), out ElementValue record) || record.Dot.Origin == key.Call.Origin || key.HasAllUpTo(record.Dot);

    private byte[] Name()
    {
        byte[] name = new byte[SketchRecords.IdBytes];
        BinaryPrimitives.WriteUInt64BigEndian(name, Id);
        return name;
    }
}
