using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Execution;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>The sliced run of <see cref="Slicing.Ranges"/>. Peers' writes shift ranks, so the whole handler runs within one slice, and
/// only notes the first and last name of each range. The elements are listed afterwards.</summary>
internal sealed class SlicedRangeCall(SliceServices services, SliceRunner slices, int[] spaces, Random random, RedoWriter redo, CallNotices notices)
    : SlicedCall(services, slices, spaces, random, redo, notices)
{
    private readonly List<(SlicedKey Key, RecordKind Order, byte[] First, byte[] Last)> _ranges = [];

    /// <summary>The clock is ahead of every write that this node has applied.</summary>
    private readonly Stamp _planned = services.Context.Clock.Last;

    private long _removed;

    public override KeyType? TypeOf(Key key)
    {
        KeyType? type = base.TypeOf(key);
        if (type is null || _removed == 0)
        {
            return type;
        }

        long count = 0;
        foreach (RecordKind kind in type.Kinds)
        {
            count += CountOf(key, kind);
        }

        return count > _removed ? type : null;
    }

    /// <summary>Writes the removal of each element of the ranges.</summary>
    public void ListRanges()
    {
        foreach ((SlicedKey handle, RecordKind order, byte[] first, byte[] last) in _ranges)
        {
            var key = new Key(this, StoredName.ForClients(handle.Name), handle);
            for (ElementCursor walk = key.Scan(order, first); walk.MoveNext() && walk.Element.SequenceCompareTo(last) <= 0;)
            {
                Writes(key, order).Loading(walk.Element.Length + walk.Value.Payload.Length).RemoveIfOlder(order, walk.Element, _planned);
            }
        }
    }

    protected override long RangeTombstoneThreshold(Key key, RecordKind kind) => 1;

    protected override void WriteRangeTombstone(Key key, RecordKind kind, ReadOnlySpan<byte> first, ReadOnlySpan<byte> last, long count)
    {
        _ranges.Add((HandleOf(key), kind, first.ToArray(), last.ToArray()));
        _removed += count;
    }
}
