using System.Globalization;
using System.Text;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>Writes the length and the elements of an array of key names. A first pass over the head rows counts them; a second one is
/// needed only if they exceed a buffer.</summary>
/// <param name="counting">The head rows of the space.</param>
/// <param name="listing">The same rows again.</param>
/// <param name="filter">Which of them are listed, and the keys that the store lacked.</param>
internal sealed class KeyListStream(IStoreScan counting, IStoreScan listing, KeyListFilter filter) : ReplyStream(listing)
{
    public const int BufferBytes = 128 * 1024;

    private RespWriter? _buffer = new();
    private long _storedLeft;
    private int _unsavedWritten;
    private bool _isCounted;

    /// <summary>A part may be empty, so that other reads get the thread during a long pass.</summary>
    protected override int StepsPerPart => 1024;

    protected override bool WriteNext(RespWriter writer)
    {
        if (!_isCounted)
        {
            CountNext(writer);
        }
        else if (_unsavedWritten < filter.Unsaved.Count)
        {
            writer.Bulk(StoredName.ForClients(filter.Unsaved[_unsavedWritten++]));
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

        return !_isCounted || _unsavedWritten < filter.Unsaved.Count || _storedLeft > 0;
    }

    protected override void Close() => counting.Dispose();

    private static ReadOnlySpan<byte> NameIn(IStoreScan row) => StoredName.ForClients(StorageKeys.NameIn(row.Key));

    private void CountNext(RespWriter writer)
    {
        if (!counting.MoveNext())
        {
            writer.Raw(Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{_storedLeft + filter.Unsaved.Count}\r\n")));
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
