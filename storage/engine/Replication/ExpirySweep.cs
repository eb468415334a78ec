using Marekvs.Abstractions.Crdt;
using Marekvs.Storage.Engine.Execution;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Replication;

/// <summary>Removes what a final deadline has ended, in steps, from a collection with more newer elements than fit in memory. The deadline
/// stays doubted meanwhile, so the key is not reaped, and a restart begins again.</summary>
internal sealed class ExpirySweep(KeyspaceData data, ColdReader reader, KeyEntry entry, CellEnding ending)
{
    private const int StepBytes = 64 * 1024;

    private readonly KeyRange _ranges = new(data, reader);
    private readonly Stamp _givenAt = entry.DeadlineGivenAt;
    private byte[]? _from = [];

    /// <summary>False once it is done, or the key is gone or has another deadline.</summary>
    public bool IsRunning => _from is not null && entry is { IsDropped: false, HasDoubtedDeadline: true } && entry.Doubt == ending;

    /// <summary>Reads the rows of the next step; no lock is held.</summary>
    public PreloadedRange Preload() => _from is null ? default : new PreloadedRange(data, reader, entry, _from, StepBytes);

    /// <summary>The key is locked.</summary>
    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    public void Step(CallEffects effects)
    {
        List<StoredElement> records = _ranges.Read(entry, _from!, StepBytes, out byte[]? next);
        foreach ((byte[] suffix, RecordState state) in records)
        {
            if (!_ranges.IsOther(suffix) && NewerPartOf(state) is var left && !RecordJoins.IsSame(left, state))
            {
                if (!entry.Elements!.Knows(suffix))
                {
                    entry.Elements.Load(suffix, state);
                }

                effects.SetElement(entry, suffix, left);
            }
        }

        _from = next;
        if (next is null)
        {
            RemoveDeadline(effects);
        }
    }

    private void RemoveDeadline(CallEffects effects)
    {
        if (!entry.Value.IsEmpty)
        {
            effects.SetValue(entry, data.Types.Single!.Kind.Tag, NewerPartOf(entry.Value));
        }

        effects.SetRegister(entry, entry.Elements?.Register.Tombstones ?? default);
    }

    private RecordState NewerPartOf(in RecordState state)
    {
        Cell cell = state.Hiding(null).ToCell();
        return cell.DropOlderThan(ending.Deadline, _givenAt) ? RecordState.From(cell) : state.Hiding(null).Tombstones;
    }
}
