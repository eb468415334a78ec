using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>The <see cref="TombstoneRow"/>s of one partition that the store lacks or has to delete. Guarded by the lock of the
/// <see cref="TombstoneTable"/>.</summary>
internal sealed class TombstoneChanges
{
    /// <summary>A short row takes about a quarter of a tombstone's memory.</summary>
    private const int RowsPerWeight = 4;

    private Dictionary<Tombstone, TombstoneChange> _changed = [];

    // Taken by a batch that is not committed yet, or that has failed.
    private Dictionary<Tombstone, TombstoneChange>? _saving;
    private long _nameWeight;

    /// <summary>About how many rows wait for the next checkpoint. One with a long name counts as several.</summary>
    public long Rows => _changed.Count + (RowsPerWeight * _nameWeight);

    public IEnumerable<KeyValuePair<Tombstone, TombstoneChange>> All => _changed.Concat(_saving ?? []);

    /// <param name="record">A record that has entered the table.</param>
    /// <param name="hasRow">Whether the store may have a row for it.</param>
    /// <returns>By how much <see cref="Rows"/> has grown, as do the next two.</returns>
    public long List(Tombstone record, bool hasRow) =>
        Set(record, new TombstoneChange(IsNew: !hasRow && !_changed.ContainsKey(record)), nameWeight: 0);

    public long Unlist(Tombstone record, TombstoneChange change) => Set(record, change, record.Weight - 1);

    /// <summary>Deletes the row of a record that has left the table, if it has one.</summary>
    public long Delete(Tombstone record) =>
        _changed.GetValueOrDefault(record).IsNew && _changed.Remove(record) ? -1 : Unlist(record, new TombstoneChange(IsDeleted: true));

    /// <returns>What a batch has to write. It does not change before the next call.</returns>
    public Dictionary<Tombstone, TombstoneChange> BeginSave()
    {
        if (_saving is null)
        {
            _saving = _changed;
        }
        else
        {
            foreach ((Tombstone record, TombstoneChange change) in _changed)
            {
                _saving[record] = change;
            }
        }

        (_changed, _nameWeight) = ([], 0);
        return _saving;
    }

    /// <summary>The batch is committed.</summary>
    /// <returns>Whether nothing is left to write.</returns>
    public bool EndSave()
    {
        _saving = null;
        return _changed.Count == 0;
    }

    private long Set(Tombstone record, TombstoneChange change, int nameWeight)
    {
        long before = Rows;
        _changed[record] = change;
        _nameWeight += nameWeight;
        return Rows - before;
    }
}

/// <summary>What a checkpoint has to do with a <see cref="TombstoneRow"/>.</summary>
/// <param name="Removed">See <see cref="TombstoneRow.Removed"/>.</param>
/// <param name="IsNew">Whether it has been listed since the last checkpoint, so that there is no row to delete.</param>
/// <param name="IsDeleted">Whether the row goes.</param>
internal readonly record struct TombstoneChange(Stamp Removed = default, bool IsNew = false, bool IsDeleted = false);
