using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Writes a range of a paged value, and the end of its bulk string.</summary>
/// <param name="scan">The page rows of that range.</param>
/// <param name="unsaved">The rows of the pages that the store lacked at the time of the call, by index.</param>
/// <param name="edits">What pending edits had written over them, or null.</param>
/// <param name="from">The first byte.</param>
/// <param name="to">The end, exclusive.</param>
internal sealed class ValueStream(IStoreScan scan, Dictionary<int, byte[]> unsaved, StringOverlay? edits, int from, int to)
    : ReplyStream(scan)
{
    private int _offset = from;

    private PagedValue Pages => field ??= new PagedValue(id: 0, to, digest: null, ReadRow);

    protected override bool WriteNext(RespWriter writer)
    {
        ReadOnlySpan<byte> part = Pages.Read(_offset, to);
        writer.Raw(edits is null ? part : edits.Over(part, _offset));
        _offset += part.Length;
        if (_offset == to)
        {
            writer.Raw("\r\n"u8);
        }

        return _offset < to;
    }

    /// <summary>Each page is read once, in order. One that is all zeros may have no row.</summary>
    private byte[]? ReadRow(int index)
    {
        unsaved.Remove(index, out byte[]? page);
        if (Row is not null && StorageKeys.ReadValuePage(Row.Key).Index == index)
        {
            page ??= Row.Value.ToArray();
            NextRow();
        }

        return page;
    }
}
