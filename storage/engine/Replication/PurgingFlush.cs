using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Storage.Engine.Causality;
using Marekvs.Storage.Engine.Execution;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Replication;

/// <summary>
/// Joins a flush without bringing into memory what it deletes: one pass finds the records that it spares, everything is
/// forgotten, and those are put in place again.
/// </summary>
/// <remarks>The node that was asked to flush needs no pass, for it has seen all that it has. Others have what was on its way.
/// </remarks>
internal sealed class PurgingFlush(KeyspaceData data, CausalContext context, ColdReader reader, ChangeCommit changes)
{
    /// <summary>So many keys in memory are deleted one by one, and each is told to those who listen.</summary>
    private const int DeletedSinglyMax = 100_000;

    private const int ReadBytes = 256 * 1024;

    private readonly KeyRange _ranges = new(data, reader);
    private readonly ShardLocks _locks = new(data.Shards);

    /// <summary>Whether this takes less memory than to delete key by key: it brings in the keys of other databases instead.
    /// </summary>
    public bool Suits(ClearVector clear)
    {
        long reached = clear.Space is { } space ? new SpaceKeys(data, space).Count : data.Keys;
        long others = data.Keys - reached;
        return (others == 0 && data.HasColdKeys) || reached - others > DeletedSinglyMax;
    }

    /// <param name="clear">What it deletes.</param>
    /// <param name="effects">What its entry has changed before it.</param>
    /// <exception cref="Abstractions.Storage.StorageException">The store failed; nothing is deleted.</exception>
    public void Run(ClearVector clear, CallEffects effects)
    {
        // A replay holds no locks.
        _locks.Enter(_locks.All);
        try
        {
            changes.Conclude(effects, ChangeCause.Peer);
            List<Spared> spared = FindSpared(clear);
            Array.ForEach(data.Tombstones.All(), data.Tombstones.Remove);
            Emptying.Run(data, _ => spared.ForEach(key => Readmit(key, effects)));
            changes.TellPurge(effects);
        }
        finally
        {
            _locks.Leave(_locks.All);
        }
    }

    private List<Spared> FindSpared(ClearVector clear)
    {
        List<Spared> spared = [];
        for (ushort partition = 0; partition < Limits.Partitions; partition++)
        {
            VersionVector deleted = clear.In(partition);
            foreach (PassedKey key in reader.Keys.Pass(partition))
            {
                VersionVector? vector = clear.Reaches(key.Name) ? deleted : null;
                if ((vector is null || !IsCovered(key, vector)) && Spare(partition, key.Name, vector) is { } left)
                {
                    spared.Add(left);
                }
            }
        }

        return spared;
    }

    /// <summary>Tells it of nearly all small keys, and by their rows alone.</summary>
    private bool IsCovered(in PassedKey key, VersionVector vector)
    {
        if (key.Form == PassedRows.Value)
        {
            return RecordState.Read(key.First).IsCoveredBy(vector);
        }

        return key.Form == PassedRows.Bundle && (key.Register.IsEmpty || RecordState.Read(key.Register).IsCoveredBy(vector)) &&
            ElementBundle.Read(key.First).TrueForAll(
                element => data.Types.IsDerived(element.Suffix[0]) || element.State.IsCoveredBy(vector));
    }

    /// <returns>What a vector leaves of a key, or all of it where there is none; null for nothing.</returns>
    private Spared? Spare(ushort partition, byte[] name, VersionVector? vector)
    {
        var key = new ColdKey(data.HashOf(name), partition, name);
        KeyEntry? known = data.ShardOf(partition).Find(key.Hash, name);
        KeyEntry entry = known ?? reader.Keys.Read(key);
        List<StoredElement> left = [];
        for (byte[]? from = []; from is not null;)
        {
            foreach ((byte[] suffix, RecordState state) in _ranges.Read(entry, from, ReadBytes, out from))
            {
                if ((vector is null ? state : state.Cleared(vector, withCounters: true)) is { IsEmpty: false } rest)
                {
                    left.Add(new StoredElement(suffix, rest));
                }
            }
        }

        // The store does not say when this node wrote, but it was before now.
        Stamp written = known?.WrittenThrough ?? context.Clock.Last;
        bool isLate = data.Tombstones.Has(new Tombstone(entry, Tombstones.Late));
        return left.Count == 0 ? null : new Spared(key, left, written, entry.Doubt, isLate);
    }

    private void Readmit(Spared spared, CallEffects effects)
    {
        KeyEntry entry = data.Resident.GetOrAdd(spared.Key.Partition, spared.Key.Name);
        (entry.WrittenThrough, entry.Doubt) = (spared.WrittenThrough, spared.Doubt);
        spared.Records.ForEach(record => effects.Set(entry, record.Suffix, record.State));
        if (spared.IsLate)
        {
            effects.Tombstones.Add((entry, Tombstones.Late));
        }

        changes.Conclude(effects, ChangeCause.Replay);
    }

    /// <summary>What stays of a key, and what memory alone knew of it.</summary>
    private sealed record Spared(ColdKey Key, List<StoredElement> Records, Stamp WrittenThrough, CellEnding? Doubt, bool IsLate);
}
