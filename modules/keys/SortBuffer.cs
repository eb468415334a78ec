using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Keys;

/// <summary>Finds the first entries of a sort order in bounded memory: it discards entries that cannot be among them, and writes
/// sorted runs to a scratch file if the rest is still too large.</summary>
/// <param name="keyspace">Provides the file.</param>
/// <param name="order">A total order.</param>
/// <param name="wanted">How many entries are wanted.</param>
/// <param name="bytesMax">The size of a run.</param>
internal sealed class SortBuffer(KeyspaceCall keyspace, Comparison<SortEntry> order, long wanted, long bytesMax) : IDisposable
{
    private readonly List<SortEntry> _entries = [];
    private SortedRuns? _runs;
    private SortEntry? _lastWanted;
    private long _bytes;

    /// <exception cref="IOException">The scratch file failed.</exception>
    internal void Add(SortEntry entry)
    {
        if (wanted == 0 || (_lastWanted is not null && order(entry, _lastWanted) > 0))
        {
            return;
        }

        _entries.Add(entry);
        _bytes += entry.Bytes;
        if (_bytes > bytesMax && _entries.Count > 2)
        {
            Spill();
        }
        else if (_entries.Count >= 2 * wanted)
        {
            SortAndTrim();
            _bytes = _entries.Sum(static kept => kept.Bytes);
        }
    }

    /// <summary>The wanted entries, in order.</summary>
    /// <exception cref="IOException">The scratch file failed.</exception>
    internal IEnumerable<SortEntry> Complete()
    {
        if (_runs is null)
        {
            SortAndTrim();
            return _entries;
        }

        Spill();
        return _runs.Merge(order, wanted, bytesMax);
    }

    public void Dispose() => _runs?.Dispose();

    private void Spill()
    {
        SortAndTrim();
        (_runs ??= new SortedRuns(keyspace.CreateScratchFile())).Add(_entries);
        _entries.Clear();
        _bytes = 0;
    }

    private void SortAndTrim()
    {
        _entries.Sort(order);
        if (_entries.Count > wanted)
        {
            _entries.RemoveRange((int)wanted, _entries.Count - (int)wanted);
            _lastWanted = _entries[^1];
        }
    }
}
