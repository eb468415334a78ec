using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Folds the stable edits of the strings in memory into their base values. Nothing is journaled, since that
/// changes neither what a record says nor its digest. A key that is unloaded first keeps its edits until its next load.
/// </summary>
internal sealed class EditFolder(KeyspaceData data, CausalContext context, Tombstones tombstones, ChangeCommit changes)
{
    /// <summary>A round ends when so many keys had nothing to fold: the others will hardly do better.</summary>
    private const int IdleKeysMax = 2000;

    private const int StepsPerKeyMax = 32;
    private const int StepPagesMax = 128;

    private readonly CallEffects _effects = new(data, tombstones);

    /// <summary>One round, in which no key has more than one turn.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public void Sweep()
    {
        try
        {
            for ((int left, int idle) = (data.Edits.Count, 0); left > 0 && idle < IdleKeysMax; left--)
            {
                idle += TakeTurn(data.Edits.Take()) ? 0 : 1;
            }
        }
        finally
        {
            data.Edits.ResumeWriters();
        }
    }

    /// <returns>False if the key stays as it was.</returns>
    private bool TakeTurn(KeyEntry entry)
    {
        Shard shard = data.ShardOf(entry.Partition);
        int steps = 0;
        try
        {
            // Changed pages stay in memory until a checkpoint.
            while (steps < StepsPerKeyMax && (steps == 0 || !data.Memory.IsExceeded(shard)) && TryStep(shard, entry))
            {
                steps++;
                shard.Queue.GiveWay();
            }
        }
        finally
        {
            lock (shard.Lock)
            {
                entry.IsQueuedForFold = false;
                data.Edits.Note(entry);
                steps += entry.IsQueuedForFold ? 0 : 1;
                entry.FoldDelay -= Math.Min(entry.FoldDelay, (byte)1);
            }
        }

        return steps > 0;
    }

    private bool TryStep(Shard shard, KeyEntry entry)
    {
        Stamp stable = context.CompleteThrough(entry.Partition);
        var pins = new CallSupplies();
        try
        {
            ColdValue[] missing;
            lock (shard.Lock)
            {
                if (Plan(entry, stable) is not { } step)
                {
                    return false;
                }

                missing = step.PagedBase is { } paged
                    ? [.. step.Pages.Where(page => paged.IsMissing(page)).Order().Select(page => new ColdValue(entry, paged, page, Count: 1))]
                    : [];
                if (missing.Length == 0)
                {
                    return Run(entry, step);
                }

                pins.Pin(entry);
            }

            Array.ForEach(missing, page => ValueLoader.Load(data, page, Limits.ValuePageBytes, mayEvict: false));
            lock (shard.Lock)
            {
                return Plan(entry, stable) is { } step && Run(entry, step);
            }
        }
        finally
        {
            pins.Release();
        }
    }

    private FoldStep? Plan(KeyEntry entry, Stamp stable) =>
        entry is { IsDropped: false, FoldDelay: 0, Value.Cell: { } cell } && !data.Unswept.IsStale(entry)
            ? FoldStep.Plan(cell, stable, (int)Math.Min(StepPagesMax, data.Memory.WorkingBytes / Limits.ValuePageBytes))
            : null;

    private bool Run(KeyEntry entry, FoldStep step)
    {
        entry.Value = RecordState.From(step.Run(value =>
        {
            data.Room.Take(value.Length);
            return data.ValuePages.Copy(entry, value);
        }));
        _effects.Touch(entry);
        changes.Conclude(_effects, ChangeCause.Upkeep);
        return true;
    }
}
