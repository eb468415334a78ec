using System.Runtime.CompilerServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>
/// The rest of an answer that lists elements of a collection larger than memory, as it was at one moment: a scan over what the
/// store had then, merged with the elements of which memory knew better. Nobody waits for it but its client.
/// </summary>
/// <remarks>The moment of the call is a snapshot of the store, with the changed elements beside it. Parts follow at
/// the pace of the client; no shard is locked, and only the changed elements are held in memory.</remarks>
/// <param name="kind">The elements' kind.</param>
/// <param name="scan">The store's elements, in the direction of the range; disposed with the stream.</param>
/// <param name="prefix">How much of a row's key comes before the suffix.</param>
/// <param name="changed">What memory knew better, in order; an empty record hides the store's.</param>
/// <param name="range">How many are wanted, and in which direction.</param>
/// <param name="answer">Writes one element.</param>
internal sealed class ElementStream(
    RecordKind kind,
    IStoreScan scan,
    int prefix,
    List<StoredElement> changed,
    ElementRange range,
    ElementAnswer answer) : IDisposable
{
    /// <summary>An estimate of what the store holds for an open scan.</summary>
    public const int ScanBytes = 64 * 1024;

    private const int ArrayHeaderBytes = 24;

    private readonly Lock _lock = new();
    private long _left = range.Count;
    private int _next;
    private bool _hasRow;
    private bool _isStarted;
    private bool _isDisposed;

    /// <summary>The length at which the next part is full.</summary>
    public int PartBytes { get; set; } = Limits.ReplyPartBytes;

    /// <summary>An estimate of the memory that it holds until it is disposed.</summary>
    public required long Bytes { get; init; }

    /// <summary>The memory of a changed element: its place in a list that grows by doubling, and its two arrays.</summary>
    public static long BytesOf(in StoredElement element) =>
        (2 * (Unsafe.SizeOf<StoredElement>() + ArrayHeaderBytes)) + element.Suffix.Length + (element.State.Payload?.Length ?? 0);

    /// <summary>Writes elements until a part is full.</summary>
    /// <returns>False when that was the last part.</returns>
    /// <exception cref="StorageException">The store failed, or the node is shutting down.</exception>
    public bool WritePart(RespWriter writer)
    {
        lock (_lock)
        {
            if (_isDisposed)
            {
                throw new StorageException("the store was closed");
            }

            if (!_isStarted)
            {
                _isStarted = true;
                _hasRow = scan.MoveNext();
            }

            bool hasMore = true;
            while (hasMore && _left > 0 && writer.Length < PartBytes)
            {
                hasMore = WriteNext(writer);
            }

            return hasMore && _left > 0;
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            scan.Dispose();
        }
    }

    private bool WriteNext(RespWriter writer)
    {
        bool hasChanged = _next < changed.Count;
        if (!_hasRow && !hasChanged)
        {
            return false;
        }

        int order = !_hasRow ? -1
            : !hasChanged ? 1
            : changed[_next].Suffix.AsSpan().SequenceCompareTo(scan.Key[prefix..]) * (range.Reverse ? -1 : 1);
        if (order <= 0)
        {
            Answer(writer, changed[_next].Suffix, changed[_next].State);
            _next++;
        }
        else
        {
            Answer(writer, scan.Key[prefix..], RecordState.Read(scan.Value));
        }

        if (order >= 0)
        {
            _hasRow = scan.MoveNext();
        }

        return true;
    }

    private void Answer(RespWriter writer, ReadOnlySpan<byte> suffix, in RecordState state)
    {
        if (state.IsVisible)
        {
            _left--;
            answer(writer, ElementSuffix.NameIn(kind, suffix), state.ToValue());
        }
    }
}
