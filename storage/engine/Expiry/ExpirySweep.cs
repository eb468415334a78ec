using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>Removes what a final deadline has ended, in steps, from a collection with more newer elements than fit in memory. The deadline
/// stays doubted meanwhile, so the key is not reaped, and a restart begins again.</summary>
internal sealed class ExpirySweep(KeyspaceData data, ColdReader reader, KeyEntry entry, CellEnding ending)
{
    private readonly KeyRange _ranges = new(data, reader);
    private readonly Stamp _givenAt = entry.DeadlineGivenAt;

    /// <summary>False once it is done, or the key is gone or has another deadline.</summary>
    public bool IsRunning =>
        !Sweep.IsDone && entry is { IsDropped: false, HasDoubtedDeadline: true } && entry.Doubt == ending;

    private KeySweep Sweep => field ??= new KeySweep(data, reader, entry, Filter);

    /// <summary>Reads the rows of the next step; no lock is held.</summary>
    public PreloadedRange Preload() => Sweep.Preload();

    /// <summary>The key is locked.</summary>
    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    public void Step(CallEffects effects)
    {
        Sweep.Remove(effects);
        if (!Sweep.IsDone)
        {
            return;
        }

        if (!entry.Value.IsEmpty)
        {
            effects.SetValue(entry, data.Types.Single!.Kind.Tag, NewerPartOf(entry.Value));
        }

        effects.SetRegister(entry, entry.Elements?.Register.Tombstones ?? default);
    }

    private RecordState? Filter(StoredElement record) =>
        !_ranges.IsOther(record.Suffix) && NewerPartOf(record.State) is var left &&
        !RecordJoins.IsSame(left, record.State) ? left : null;

    private RecordState NewerPartOf(in RecordState state)
    {
        Cell cell = state.Hiding(null).ToCell();
        return cell.DropOlderThan(ending.Deadline, _givenAt) ? RecordState.From(cell) : state.Hiding(null).Tombstones;
    }
}
