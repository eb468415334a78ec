using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Drops dependent records whose key is gone, and applies what a type's <see cref="GarbageFinder"/> finds. Like expiry it
/// journals nothing: every node comes to the same result.</summary>
/// <param name="data">The data.</param>
/// <param name="context">Says what all nodes have applied.</param>
/// <param name="reader">Reads the store.</param>
/// <param name="changes">Concludes a step.</param>
/// <param name="call">Its own call, which reads pages at once.</param>
internal sealed class GarbageSweeper(KeyspaceData data, CausalContext context, ColdReader reader, ChangeCommit changes, EngineCall call)
{
    private const int StepBytes = 16 * 1024;
    private const int RoundRecords = 1024;

    private readonly KeyRange _ranges = new(data, reader);
    private readonly CallTicket _ticket = new();
    private readonly RecordWriter _suffix = new(64);
    private IEnumerator<int>? _current;

    /// <summary>One round over the queued keys.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public void Sweep()
    {
        for (int left = RoundRecords; left > 0;)
        {
            if (_current?.MoveNext() == true)
            {
                left -= _current.Current;
            }
            else if (!data.Garbage.IsEmpty && !context.IsAnyNodeAway && data.Garbage.TryTake(context.ReapedThrough, out ColdKey key))
            {
                _current = Sweep(key).GetEnumerator();
            }
            else
            {
                _current = null;
                return;
            }
        }
    }

    /// <summary>Sweeps one key in steps, and yields the work of each in records. A packed or cold key stays so unless it has garbage.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public IEnumerable<int> Sweep(ColdKey key)
    {
        KeyEntry? copy = reader.CopyWithoutLoading(key.Partition, key.Name);
        for (byte[]? from = StoredName.IsHidden(key.Name) ? null : []; from is not null;)
        {
            yield return 1 + Step(key, ref copy, ref from);
        }
    }

    private static bool IsSettled(in RecordState state, long through) => state.LiveDots().All(dot => dot.Stamp.UnixMilliseconds < through);

    /// <summary>Without a finder, only orphans are garbage.</summary>
    private bool MayHaveGarbage(Collection elements) => data.Types.Types.Any(type => type.Kinds.Any(kind => kind.IsDependent && elements.CountOf(kind.Tag) > 0) &&
        (type.FindGarbage is not null || type.Kinds.All(kind => kind.IsDependent || elements.CountOf(kind.Tag) == 0)));

    /// <summary>The time before which all nodes have applied the records of a key; 0 if it has to wait, and null if it has no garbage.</summary>
    private long? SettledThrough(KeyEntry entry, bool isAnyNodeAway)
    {
        lock (data.ShardOf(entry.Partition).Lock)
        {
            return entry is not { IsDropped: false, Elements: { HasDependents: true, HasEndedLife: false } } || !MayHaveGarbage(entry.Elements) ? null
                : isAnyNodeAway || data.RangeSweeps.Find(entry.Name) is not null ? 0
                : context.ReapedThroughOf(entry);
        }
    }

    private int Step(ColdKey key, ref KeyEntry? copy, ref byte[]? from)
    {
        // A node that is away may be the only one with the record that another depends on.
        bool isAnyNodeAway = context.IsAnyNodeAway;
        var supplies = new CallSupplies();
        try
        {
            KeyEntry? entry = copy ?? reader.Bring(key.Partition, key.Name, supplies);
            using PreloadedRange rows = entry?.Elements is { IsPaged: true } && SettledThrough(entry, isAnyNodeAway) > 0
                ? new PreloadedRange(data, reader, entry, from!, StepBytes)
                : default;
            lock (data.ShardOf(key.Partition).Lock)
            {
                byte[] first = from!;
                from = null;
                if (entry is null || SettledThrough(entry, isAnyNodeAway) is not { } through)
                {
                    return 0;
                }

                List<StoredElement> records = through == 0 ? [] : _ranges.Read(entry, first, StepBytes, out from);
                int read = records.Count;
                records.RemoveAll(record => !record.State.IsVisible || data.Types.KindOf(record.Suffix[0]) is not { IsDependent: true });
                if (records.RemoveAll(record => !IsSettled(record.State, through)) > 0 || through == 0)
                {
                    data.Garbage.Add(entry);
                }

                List<Garbage> garbage = Find(entry, records);
                if (copy is null)
                {
                    Apply(entry, records, garbage, through);
                }
                else if (garbage.Count > 0)
                {
                    (copy, from) = (null, first);
                }

                return read;
            }
        }
        finally
        {
            supplies.Release();
        }
    }

    private List<Garbage> Find(KeyEntry entry, List<StoredElement> records)
    {
        List<Garbage> garbage = [];
        foreach (IGrouping<KeyType, StoredElement> group in records.GroupBy(record => data.Types.TypeOf(record.Suffix[0])!))
        {
            List<(RecordKind Kind, byte[] Name)> named = [.. group.Select(Named)];
            if (group.Key.Kinds.All(kind => kind.IsDependent || entry.Elements!.CountOf(kind.Tag) == 0))
            {
                garbage.AddRange(named.Select(static record => new Garbage(record.Kind, record.Name)));
            }
            else if (group.Key.FindGarbage is { } find)
            {
                garbage.AddRange(Run(find, entry, named));
            }
        }

        return garbage;
    }

    private (RecordKind Kind, byte[] Name) Named(StoredElement record)
    {
        RecordKind kind = data.Types.KindOf(record.Suffix[0])!;
        return (kind, ElementSuffix.NameIn(kind, record.Suffix).ToArray());
    }

    /// <summary>Runs a finder until it has missed nothing. No deadline has passed for it, or all of the key would look unreachable.</summary>
    private List<Garbage> Run(GarbageFinder find, KeyEntry entry, List<(RecordKind Kind, byte[] Name)> records)
    {
        entry.IsHollow = false;
        try
        {
            List<Garbage> garbage;
            do
            {
                call.Begin(Moment.At(-1), dot: default, readOnly: false, _ticket);
                garbage = find(new Key(call, StoredName.ForClients(entry.Name), entry), records);
                call.End();
            }
            while (call.Pages.LoadMissing());

            return garbage;
        }
        finally
        {
            _ticket.Finish();
        }
    }

    private void Apply(KeyEntry entry, List<StoredElement> settled, List<Garbage> garbage, long through)
    {
        Collection elements = entry.Elements!;
        Dictionary<byte[], RecordState> states = settled.ToDictionary(static record => record.Suffix, static record => record.State, SuffixComparer.Instance);
        try
        {
            foreach (Garbage found in garbage)
            {
                ElementSuffix.Write(_suffix, found.Kind, found.Name);
                byte[] suffix = _suffix.ToArray();
                if (found.Remainder.IsEmpty)
                {
                    Invariant.That(states.TryGetValue(suffix, out RecordState dropped), "a finder drops only records that it was given");
                    if (!elements.Knows(suffix))
                    {
                        elements.Load(suffix, dropped);
                    }

                    changes.Conflicts.ReportDropped(entry, suffix, dropped, remover: default);
                    call.Effects.SetElement(entry, suffix, dropped.Tombstones);
                    context.NoteReaped(entry.Partition);
                }
                else if (elements.Get(suffix) is var state && !IsSettled(state, through))
                {
                    data.Garbage.Add(entry);
                }
                else if (state is { Cell: null, Payload: not null } && found.Remainder.Length < state.Length)
                {
                    call.Effects.SetElement(entry, suffix, state.Amended(found.Remainder.ToArray()));
                }
            }
        }
        finally
        {
            changes.Conclude(call.Effects, ChangeCause.Upkeep);
            data.Resident.AdmitElements(data.ShardOf(entry.Partition), entry, mayEvict: false);
        }
    }
}
