using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Sends the large value of one key for repair: its parts, a chunk each, and then its summary. It pins nothing in between.</summary>
internal sealed class ValueSender(KeyspaceData data)
{
    /// <summary>A value that is replaced so often while it is being sent is sent whole. If it is too large for that, the repair of
    /// its partition fails, and a later round starts again.</summary>
    private const int ReplacementsMax = 8;

    /// <summary>A fold would replace the value that is being sent. It waits for up to about five seconds per part.</summary>
    private const byte FoldDelayTurns = 50;

    /// <summary>The values that have been sent to their end, with their length at that time.</summary>
    private readonly Dictionary<Dot, int> _sent = [];

    private Dot _current;
    private int _next;
    private int _replacements;

    /// <summary>The key of the last part, if its value is in one piece. It is not loaded again if it has been unloaded.</summary>
    private KeyEntry? _whole;

    /// <summary>Writes the next part of a value that is in one piece; no lock is held.</summary>
    public bool TryContinue(RecordWriter chunk)
    {
        if (_whole is not { } entry)
        {
            return false;
        }

        _whole = null;
        lock (data.ShardOf(entry.Partition).Lock)
        {
            return !entry.Value.HasPages && TryWritePart(entry, chunk);
        }
    }

    /// <summary>Loads the pages of the next part of a pinned key; no lock is held.</summary>
    /// <returns>False if its value is sent whole.</returns>
    /// <exception cref="StorageException">The store failed, or the value keeps being replaced.</exception>
    public bool TryLoadPart(KeyEntry entry)
    {
        ColdValue pages;
        lock (data.ShardOf(entry.Partition).Lock)
        {
            if (FindUnsent(entry) is not { Paged: { } paged })
            {
                return SendsParts(entry.Value);
            }

            pages = ColdValue.Of(entry, paged, _next, Math.Min(paged.Length, _next + Limits.ValuePartBytes));
        }

        ValueLoader.Load(data, pages, Limits.ValuePartBytes, mayEvict: true);
        return true;
    }

    /// <summary>Whether a part is left; the key is locked.</summary>
    public bool HasUnsent(KeyEntry entry) => FindUnsent(entry) is not null;

    /// <summary>Writes the next part, if there is one; the key is locked.</summary>
    public bool TryWritePart(KeyEntry entry, RecordWriter chunk)
    {
        if (FindUnsent(entry) is not { } value)
        {
            return false;
        }

        byte[] suffix = [data.Types.Single!.Kind.Tag];
        KeyChunk.WriteHead(chunk, entry.Name, suffix, to: [.. suffix, 0], records: 1);
        int token = KeyChunk.BeginRecord(chunk, suffix);
        _next = LargeValueRecord.WritePart(chunk, value, _next);
        KeyChunk.EndRecord(chunk, token);
        if (_next == value.Length)
        {
            _sent[value.Dot] = _next;
            _current = default;
        }

        _whole = entry.Value.HasPages ? null : entry;
        return true;
    }

    /// <summary>Writes a record of the key, under the lock under which <see cref="TryWritePart"/> has found nothing left.</summary>
    public void WriteRecord(StoredElement record, RecordWriter chunk)
    {
        if (record.Suffix[0] != data.Types.Single?.Kind.Tag || !SendsParts(record.State))
        {
            record.State.Write(chunk);
            return;
        }

        Cell cell = record.State.WithDots(static dot => dot);
        LargeValueRecord.WriteSummary(
            chunk, cell, cell.Values.Where(dot => LargeValueRecord.HasParts(data, dot)).ToDictionary(static dot => dot.Dot, dot => _sent[dot.Dot]));
    }

    private bool SendsParts(in RecordState value) => _replacements <= ReplacementsMax && LargeValueRecord.IsNeeded(data, value);

    /// <summary>Finds the value whose part is due, and makes it the current one.</summary>
    private CellDot? FindUnsent(KeyEntry entry)
    {
        // A flush may have deleted the pages of a dropped key.
        if (!SendsParts(entry.Value) || entry is { IsDropped: true, Value.HasPages: true })
        {
            return null;
        }

        entry.FoldDelay = FoldDelayTurns;
        if (entry.Value.TryGetLive(_current, out CellDot current))
        {
            return current;
        }

        IReadOnlyList<CellDot> dots = entry.Value.WithDots(static dot => dot).Values;
        foreach (CellDot dot in dots.Where(dot => LargeValueRecord.HasParts(data, dot) && !_sent.ContainsKey(dot.Dot)))
        {
            _replacements += _current != default || _sent.Count >= dots.Count ? 1 : 0;
            (_current, _next) = (dot.Dot, 0);
            return SendsParts(entry.Value) ? dot
                : LargeKeyLimits.MayLoadWhole(entry.Value, data.Memory.BytesMax) ? null
                : throw new StorageException("a large string keeps being replaced while it is sent");
        }

        entry.FoldDelay = 0;
        return null;
    }
}
