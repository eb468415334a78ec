using System.Runtime.CompilerServices;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Lists elements of a paged collection: its rows, merged with the changes that were only in memory at the time of the call.</summary>
/// <param name="kind">The elements' kind.</param>
/// <param name="scan">The rows, in the direction of the range.</param>
/// <param name="changed">The changes, in that order; an empty record hides its row.</param>
/// <param name="range">How many elements are wanted, and in which direction.</param>
/// <param name="now">The time of the call. Elements that had expired by then are skipped.</param>
/// <param name="answer">Writes one element.</param>
internal sealed class ElementStream(
    RecordKind kind, IStoreScan scan, List<StoredElement> changed, ElementRange range, Moment now, ElementAnswer answer) : ReplyStream(scan)
{
    private const int ArrayHeaderBytes = 24;

    private long _left = range.Count;
    private int _next;

    /// <summary>The memory of a changed element: its place in a list that grows by doubling, and its two arrays.</summary>
    public static long BytesOf(in StoredElement element) =>
        (2 * (Unsafe.SizeOf<StoredElement>() + ArrayHeaderBytes)) + element.Suffix.Length + (element.State.Payload?.Length ?? 0);

    protected override bool WriteNext(RespWriter writer)
    {
        bool hasChanged = _next < changed.Count;
        if (_left == 0 || (Row is null && !hasChanged))
        {
            return false;
        }

        int order = Row is null ? -1
            : !hasChanged ? 1
            : changed[_next].Suffix.AsSpan().SequenceCompareTo(StorageKeys.SuffixIn(Row.Key)) * (range.Reverse ? -1 : 1);
        if (order <= 0)
        {
            Answer(writer, changed[_next].Suffix, changed[_next].State);
            _next++;
        }
        else
        {
            Answer(writer, StorageKeys.SuffixIn(Row!.Key), RecordState.Read(Row.Value));
        }

        if (order >= 0)
        {
            NextRow();
        }

        return _left > 0;
    }

    private void Answer(RespWriter writer, ReadOnlySpan<byte> suffix, in RecordState state)
    {
        if (state.IsVisible && !now.IsPast(state.Deadline))
        {
            _left--;
            answer(writer, ElementSuffix.NameIn(kind, suffix), state.ToValue());
        }
    }
}
