using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The visible records of one key, in their order and by rank. A store shows its snapshot in one pass, while modules walk a
/// key several times and in both directions: so the key is laid aside, all but its last page in a file.
/// </summary>
/// <param name="openScratch">Makes that file.</param>
internal sealed class SnapshotRecords(Func<FileStream> openScratch) : IDisposable
{
    private const int PageBytes = 256 * 1024;

    /// <summary>About what a record takes in memory besides its bytes.</summary>
    private const int RecordCost = 128;

    private readonly List<FiledPage> _filed = [];
    private readonly List<StoredElement> _last = [];
    private readonly RecordWriter _bytes = new();
    private readonly RecordWriter _state = new();
    private FileStream? _file;
    private Page _recent;
    private long _lastBytes;

    public long Count { get; private set; }

    public void Clear()
    {
        _filed.Clear();
        _last.Clear();
        (Count, _lastBytes, _recent) = (0, 0, default);
    }

    /// <summary>Adds a record behind all others.</summary>
    public void Add(byte[] suffix, in RecordState state)
    {
        if (_lastBytes >= PageBytes)
        {
            FileLast();
        }

        _last.Add(new StoredElement(suffix, state));
        _lastBytes += RecordCost + suffix.Length + state.Cost;
        Count++;
    }

    /// <summary>How many records lie before a suffix.</summary>
    public long RankOf(byte[] suffix)
    {
        bool isBefore(byte[] other) => other.AsSpan().SequenceCompareTo(suffix) < 0;
        Page page = Read(CountWhile(_filed, filed => isBefore(filed.LastSuffix)));
        return page.First + CountWhile(page.Records, record => isBefore(record.Suffix));
    }

    /// <summary>The page with the record of a rank.</summary>
    public Page PageAt(long rank) => Read(CountWhile(_filed, filed => filed.First + filed.Count <= rank));

    public void Dispose() => _file?.Dispose();

    /// <summary>Finds by halving where the items end that a condition holds for.</summary>
    private static int CountWhile<T>(List<T> items, Predicate<T> holds)
    {
        (int low, int high) = (0, items.Count);
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            (low, high) = holds(items[middle]) ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    private void FileLast()
    {
        _bytes.Clear();
        foreach ((byte[] suffix, RecordState state) in _last)
        {
            _state.Clear();
            state.Write(_state);
            _bytes.WriteLength(suffix.Length);
            _bytes.WriteBytes(suffix);
            _bytes.WriteLength(_state.Length);
            _bytes.WriteBytes(_state.Written);
        }

        _file ??= openScratch();
        _file.Position = _filed.Count == 0 ? 0 : _filed[^1].Position + _filed[^1].Bytes;
        _filed.Add(new FiledPage(Count - _last.Count, _last.Count, _last[^1].Suffix, _file.Position, _bytes.Length));
        _file.Write(_bytes.Written);
        _last.Clear();
        _lastBytes = 0;
    }

    private Page Read(int index)
    {
        if (index == _filed.Count)
        {
            return new Page(Count - _last.Count, _last);
        }

        FiledPage filed = _filed[index];
        if (_recent.Has(filed.First))
        {
            return _recent;
        }

        _bytes.Clear();
        _file!.Position = filed.Position;
        _file.ReadExactly(_bytes.Reserve(filed.Bytes));
        var records = new List<StoredElement>(filed.Count);
        for (var reader = new RecordReader(_bytes.Written); reader.Remaining > 0;)
        {
            byte[] suffix = reader.ReadBytes(reader.ReadLength()).ToArray();
            records.Add(new StoredElement(suffix, RecordState.Read(reader.ReadBytes(reader.ReadLength()))));
        }

        return _recent = new Page(filed.First, records);
    }

    /// <summary>Records from a rank on.</summary>
    public readonly record struct Page(long First, List<StoredElement> Records)
    {
        public StoredElement this[long rank] => Records[(int)(rank - First)];

        public bool Has(long rank) => rank >= First && rank - First < Records?.Count;
    }

    private readonly record struct FiledPage(long First, int Count, byte[] LastSuffix, long Position, int Bytes);
}
