using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Modules.Streams;

/// <summary>The answer of XREAD and XREADGROUP: for each stream that has something its name and its entries; nothing at
/// all when none has. It keeps the bounds of the command, but the first entry always fits.</summary>
/// <param name="writer">Receives it.</param>
/// <param name="options">The bounds.</param>
internal sealed class StreamAnswers(RespWriter writer, ReadOptions options)
{
    private readonly int _mark = writer.Length;
    private int _streamAt;
    private int _entriesAt;
    private long _entries;
    private long _left = options.TotalMax ?? long.MaxValue;
    private bool _hasEntry;

    /// <summary>Streams that are part of it.</summary>
    internal int Count { get; private set; }

    /// <summary>Whether it takes no more entries of any stream.</summary>
    internal bool IsFull => _left == 0;

    /// <summary>Entries that the stream begun last may still add at most.</summary>
    internal long Room => Math.Min(_left, options.Count - _entries);

    /// <summary>Begins the part of one stream.</summary>
    internal void Begin(ReadOnlySpan<byte> key)
    {
        _streamAt = writer.Length;
        if (writer.ProtocolVersion < 3)
        {
            writer.Array(2);
        }

        writer.Bulk(key);
        (_entriesAt, _entries) = (writer.Length, 0);
    }

    /// <summary>Adds an entry, for which there is <see cref="Room"/>.</summary>
    /// <param name="id">Its id.</param>
    /// <param name="fields">Its payload; empty when it was removed.</param>
    /// <param name="history">What CLAIM tells of its deliveries so far.</param>
    /// <returns>False when it is too large; the answer is full then.</returns>
    internal bool TryAdd(StreamId id, ReadOnlySpan<byte> fields, (long Idle, long Deliveries)? history = null)
    {
        int entryAt = writer.Length;
        if (fields.IsEmpty)
        {
            writer.Array(2);
            EntryFields.Answer(writer, id);
            writer.NilArray();
        }
        else if (history is (long idle, long deliveries))
        {
            EntryFields.Answer(writer, id, fields, furtherParts: 2);
            writer.Integer(idle);
            writer.Integer(deliveries);
        }
        else
        {
            EntryFields.Answer(writer, id, fields);
        }

        if (_hasEntry && options.BytesMax is { } most &&
            writer.Length - _mark + HeaderBytes(_entries + 1) + HeaderBytes(Count + 1) > most)
        {
            writer.RollBackTo(entryAt);
            _left = 0;
            return false;
        }

        _hasEntry = true;
        _entries++;
        _left--;
        return true;
    }

    /// <summary>Ends the part of a stream.</summary>
    /// <param name="evenIfEmpty">Whether it is named though it has no entry.</param>
    /// <returns>How many entries it has.</returns>
    internal long End(bool evenIfEmpty = false)
    {
        if (_entries == 0 && !evenIfEmpty)
        {
            writer.RollBackTo(_streamAt);
            return 0;
        }

        writer.ArraySince(_entriesAt, _entries);
        Count++;
        return _entries;
    }

    internal Reply Complete()
    {
        if (Count == 0)
        {
            return Reply.NilArray;
        }

        if (writer.ProtocolVersion < 3)
        {
            writer.ArraySince(_mark, Count);
        }
        else
        {
            writer.MapSince(_mark, Count);
        }

        return Reply.Written;
    }

    /// <summary>Bytes of the line that is yet to be put before so many elements.</summary>
    private static int HeaderBytes(long count) => "*\r\n".Length + RedisNumber.Format(count, stackalloc byte[20]).Length;
}
