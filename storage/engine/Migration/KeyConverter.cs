using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Converts the legacy rows of one key at a time. Counts and digests are computed from the records. Elements are buffered while they
/// may fit into the head row, and streamed to element rows from then on.
/// </summary>
internal sealed class KeyConverter(KeyspaceData data, WriteBatch batch, ValuePager pager)
{
    private const int BufferedBytesMax = 32 * 1024;

    private readonly KeyRows _rows = new(data.Types, data.ResidentElementsMax, batch);
    private readonly RecordDigests _digests = new(data.Types);
    private readonly byte _valueTag = data.Types.Single?.Kind.Tag ?? LegacyLayout.StringTag;
    private readonly RecordWriter _key = new();
    private readonly RecordWriter _scratch = new();
    private readonly List<StoredElement> _buffered = [];
    private readonly SortedList<byte, long> _counts = [];
    private readonly Dictionary<byte[], RecordState> _bundled = new(SuffixComparer.Instance);
    private KeyEntry _entry = new([], 0, 0);
    private byte[] _value = [];
    private byte[] _paged = [];
    private byte[] _register = [];
    private byte[] _bundle = [];
    private ulong _objectId;
    private ulong _digest;
    private long _payloadBytes;
    private long _nextDeadline;
    private bool _hasCounters;
    private bool _isDamaged;

    public byte[] Name => _entry.Name;

    public ushort Partition => _entry.Partition;

    /// <summary>Whether a batch may end within the key.</summary>
    public bool CanSuspend => _objectId != 0;

    /// <summary>Rows that did not decode. They are copied as they are, so that they affect only their own keys.</summary>
    public long DamagedRows { get; private set; }

    public void Begin(ushort partition, ReadOnlySpan<byte> name)
    {
        _entry = new KeyEntry(name.ToArray(), data.HashOf(partition, name), partition);
        _value = _paged = _register = _bundle = [];
        (_objectId, _digest, _payloadBytes, _nextDeadline, _hasCounters, _isDamaged) = (0, 0, 0, Cell.NoDeadline, false, false);
        _buffered.Clear();
        _counts.Clear();
        _bundled.Clear();
    }

    /// <summary>What <see cref="Resume"/> needs of the rows added so far.</summary>
    public byte[] Suspend()
    {
        var row = new RecordWriter();
        new HeadRow { ObjectId = _objectId, Summary = Summarize(counts: null), Value = _value, PagedValues = _paged, Register = _register, Bundle = _bundle }
            .Write(row);
        return row.ToArray();
    }

    /// <summary>Continues, after <see cref="Begin"/>, with a key that an earlier batch left unfinished.</summary>
    public void Resume(ReadOnlySpan<byte> suspended)
    {
        HeadRow head = HeadRow.Read(suspended);
        CollectionRow summary = CollectionRow.Read(head.Summary);
        (_objectId, _value, _paged, _register) = (head.ObjectId, head.Value.ToArray(), head.PagedValues.ToArray(), head.Register.ToArray());
        (_digest, _payloadBytes, _nextDeadline, _hasCounters) = (summary.DigestSum, summary.PayloadBytes, summary.NextDeadline, summary.HasCounters);
        foreach ((byte tag, long count) in summary.Counts)
        {
            _counts[tag] = count;
        }

        if (!head.Bundle.IsEmpty)
        {
            AddBundle(head.Bundle);
        }
    }

    /// <summary>Adds the next row of the key.</summary>
    public void Add(ReadOnlySpan<byte> suffix, ReadOnlySpan<byte> row)
    {
        if (suffix.IsEmpty)
        {
            AddBundle(row);
        }
        else if (suffix[0] == _valueTag)
        {
            (_value, _paged) = pager.Page(_entry.Hash, Name, row) ?? (row.ToArray(), []);
        }
        else if (suffix[0] == StorageKeys.RegisterTag)
        {
            _register = row.ToArray();
        }
        else if (suffix.ToArray() is var name && !_bundled.ContainsKey(name))
        {
            // Rows lie beside a bundle if a value masked them when it was written. The bundle is newer.
            AddElement(new StoredElement(name, Decode(row)), row);
        }
    }

    /// <summary>Writes the head row and the deadline row, and adds the key to its slice.</summary>
    /// <param name="slice">The slice.</param>
    /// <param name="mayBeHidden">Whether an expiry may hide records that look visible.</param>
    /// <param name="findKeyRow">Looks up the key row. That is a random read, so it is done only where the records do not tell.</param>
    public void Finish(Slice slice, bool mayBeHidden, Func<byte[], LegacyKeyRow?> findKeyRow)
    {
        foreach ((byte[] suffix, RecordState state) in _bundled)
        {
            AddElement(new StoredElement(suffix, state), Encode(state));
        }

        RecordState value = _paged.Length == 0 ? Decode(_value) : StoredValue.Attach(_value, StoredValue.ReadAll(_paged, _entry.Hash), static (_, _) => null);
        RecordState register = Decode(_register);
        long deadline = value.IsVisible ? value.Deadline : register.Deadline;
        bool isOpaque = _isDamaged || (_value.Length > 0 && data.Types.Single is null) || _counts.Keys.Any(IsUnknown);
        LegacyKeyRow? legacy = mayBeHidden || isOpaque ? findKeyRow(Name) : null;
        KeyType? type = value.IsVisible ? data.Types.Single : _counts.Keys.Aggregate(default(KeyType), data.Types.Shown);
        _digest = (isOpaque ? legacy?.DigestSum : null) ?? (_digest ^ _digests.ChangeOf(_entry, [StorageKeys.RegisterTag], register, default));
        var head = new HeadRow
        {
            TypeOrder = mayBeHidden || isOpaque ? legacy?.TypeOrder : type?.Order,
            Deadline = legacy?.Deadline ?? deadline,
            Value = _value,
            PagedValues = _paged,
            Register = _register,
        };
        PlaceElements(ref head, legacy, mayBundle: !isOpaque);
        if (!head.IsEmpty)
        {
            _rows.WriteHead(_entry.Hash, Name, head);
        }

        slice.Digest.Toggle((ulong)_entry.DigestSeed, _digest ^ _digests.ChangeOf(_entry, [_valueTag], value, default));
        if (head.TypeOrder is not null)
        {
            slice.Keys++;
            slice.KeysWithDeadline += deadline == Cell.NoDeadline ? 0 : 1;
            DeadlineRow.Move(batch, _key, Partition, Name, Cell.NoDeadline, Math.Min(head.Deadline, _nextDeadline));
        }
    }

    /// <summary>Whether records belong to a module that is not loaded.</summary>
    private bool IsUnknown(byte tag) => data.Types.KindOf(tag) is null && !data.Types.IsDerived(tag);

    private void AddBundle(ReadOnlySpan<byte> row)
    {
        _bundle = row.ToArray();
        try
        {
            LegacyBundle.Read(row).ForEach(element => _bundled[element.Suffix] = element.State);
        }
        catch (RecordFormatException)
        {
            (_isDamaged, DamagedRows) = (true, DamagedRows + 1);
        }
    }

    private void AddElement(StoredElement element, ReadOnlySpan<byte> row)
    {
        (byte tag, RecordState state) = (element.Suffix[0], element.State);
        _payloadBytes += element.Suffix.Length + row.Length;
        _digest ^= data.Types.IsDerived(tag) ? 0 : _digests.Of(_entry, element);
        _hasCounters |= state.IsCounter || state.Cell is { Slots.Count: > 0 };
        if (state.IsVisible && tag != StorageKeys.RunTag)
        {
            _counts[tag] = _counts.GetValueOrDefault(tag) + 1;
        }

        if (tag == StorageKeys.ElementDeadlineTag)
        {
            _nextDeadline = Math.Min(_nextDeadline, StorageKeys.DeadlineIn(element.Suffix));
        }

        if (_objectId == 0 && _payloadBytes <= BufferedBytesMax && !state.IsEmpty)
        {
            _buffered.Add(element);
            return;
        }

        WriteElement(element.Suffix, row);
        WriteBuffered();
    }

    private void PlaceElements(ref HeadRow head, LegacyKeyRow? legacy, bool mayBundle)
    {
        // Rows of runs alone are left over from a deleted collection.
        if (_buffered.Exists(static element => element.Suffix[0] != StorageKeys.RunTag))
        {
            Collection elements = LoadBuffered();
            if (mayBundle && _rows.CanBundle(elements))
            {
                _rows.DescribeElements(elements, ref head);
                return;
            }

            WriteBuffered();
        }

        if (_objectId != 0)
        {
            head.ObjectId = _objectId;
            head.Summary = Summarize(legacy?.Counts);
        }
        else if (_isDamaged && _bundle.Length > 0)
        {
            // The zeros make sure that it does not decode in the new encoding either.
            head.Bundle = (byte[])[.. new byte[2 * ElementBundle.HeaderBytes], .. _bundle];
        }
    }

    private Collection LoadBuffered()
    {
        var elements = new Collection(data.Types);
        foreach ((byte[] suffix, RecordState state) in _buffered.Where(static element => element.Suffix[0] != StorageKeys.RunTag))
        {
            elements.Load(suffix, state);
        }

        return elements;
    }

    private ReadOnlySpan<byte> Summarize((byte Tag, long Count)[]? counts)
    {
        counts ??= [.. _counts.Select(static pair => (pair.Key, pair.Value))];
        _scratch.Clear();
        new CollectionRow(counts, _digest, _hasCounters, _nextDeadline) { PayloadBytes = _payloadBytes }.Write(_scratch);
        return _scratch.Written;
    }

    private void WriteBuffered()
    {
        foreach ((byte[] suffix, RecordState state) in _buffered)
        {
            WriteElement(suffix, Encode(state));
        }

        _buffered.Clear();
    }

    private void WriteElement(byte[] suffix, ReadOnlySpan<byte> row)
    {
        _objectId = _objectId != 0 ? _objectId : data.Objects.Next(Partition);
        StorageKeys.WriteElement(_key, StoredName.SpaceOf(Name), _objectId, suffix);
        batch.Put(_key.Written, row);
    }

    private ReadOnlySpan<byte> Encode(scoped in RecordState state)
    {
        _scratch.Clear();
        state.Write(_scratch);
        return _scratch.Written;
    }

    private RecordState Decode(ReadOnlySpan<byte> row)
    {
        try
        {
            return row.IsEmpty ? default : RecordState.Read(row);
        }
        catch (RecordFormatException)
        {
            (_isDamaged, DamagedRows) = (true, DamagedRows + 1);
            return default;
        }
    }
}
