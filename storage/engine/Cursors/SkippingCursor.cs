using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>A walk that seeks past the <see cref="HiddenRanges"/> of a collection.</summary>
internal sealed class SkippingCursor(
    ICursorContext call, RecordKind kind, HiddenRanges hidden, RecordCursor walk, Func<RangeTombstone, RecordCursor> seekPast)
    : RecordCursor(call, kind)
{
    private RecordCursor _walk = walk;

    public override byte[] Suffix => _walk.Suffix;

    public override ref readonly RecordState State => ref _walk.State;

    public override void Resume(ReadOnlySpan<byte> removed) => _walk.Resume(removed);

    public override bool Step()
    {
        RangeTombstone? passed = null;
        while (_walk.StepCounted())
        {
            if (hidden.RangeWith(_walk.Suffix) is not { } range)
            {
                return true;
            }

            // In reverse, the seek lands on the first element of the range.
            if (range != passed)
            {
                (_walk, passed) = (seekPast(range), range);
            }
        }

        return false;
    }
}
