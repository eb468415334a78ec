using System.Globalization;
using System.Text;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Writes the length and the elements of an array of key names. A first pass over the head rows counts them; a second one is
/// needed only if they exceed a buffer.</summary>
/// <param name="counting">The head rows of the space.</param>
/// <param name="listing">The same rows again.</param>
/// <param name="filter">Which of them are listed, and the keys that the store lacked.</param>
internal sealed class KeyListStream(IStoreScan counting, IStoreScan listing, KeyListFilter filter) : ReplyStream(listing)
{
    public const int BufferBytes = 128 * 1024;

    private readonly IEnumerator<ReadOnlyMemory<byte>> _unsaved = filter.Unsaved.GetEnumerator();
    private RespWriter? _buffer = new();
    private long _storedLeft;
    private long _unsavedLeft = filter.UnsavedCount;
    private bool _isCounted;

    protected override bool WriteNext(RespWriter writer)
    {
        if (!_isCounted)
        {
            CountNext(writer);
        }
        else if (_unsaved.MoveNext())
        {
            writer.Bulk(StoredName.ForClients(_unsaved.Current.Span));
            _unsavedLeft--;
        }
        else
        {
            if (filter.Lists(Row ?? throw new StorageException("two scans of one moment differ")))
            {
                writer.Bulk(NameIn(Row));
                _storedLeft--;
            }

            NextRow();
        }

        return !_isCounted || _unsavedLeft > 0 || _storedLeft > 0;
    }

    protected override void Close() => counting.Dispose();

    private static ReadOnlySpan<byte> NameIn(IStoreScan row) => StoredName.ForClients(StorageKeys.NameIn(row.Key));

    private void CountNext(RespWriter writer)
    {
        if (!counting.MoveNext())
        {
            writer.Raw(Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{_storedLeft + _unsavedLeft}\r\n")));
            writer.Raw(_buffer is null ? default : _buffer.Written);
            (_storedLeft, _buffer, _isCounted) = (_buffer is null ? _storedLeft : 0, null, true);
        }
        else if (filter.Lists(counting))
        {
            _storedLeft++;
            _buffer = _buffer?.Length + counting.Key.Length <= BufferBytes ? _buffer : null;
            _buffer?.Bulk(NameIn(counting));
        }
    }
}
