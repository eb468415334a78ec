namespace Marekvs.Storage.Engine;

/// <summary>
/// The keys of a shard that a checkpoint has left as <see cref="ElementRows"/>, so that their next write need not decode a bundle. Rows take
/// several times the memory, so they become a bundle once no checkpoint has taken them for a whole period. The shard's lock guards it.
/// </summary>
internal sealed class HotRows
{
    /// <summary>Under load, checkpoints are about this far apart.</summary>
    private const int PeriodSeconds = 30;

    /// <summary>Keys that are bundled in one step under the lock.</summary>
    private const int StepKeys = 32;

    // The hashes that were added in this period, in the last, and in the one before that.
    private HashSet<ulong> _current = [];
    private HashSet<ulong> _previous = [];
    private IEnumerator<ulong>? _idle;
    private long _periodBegan;

    public void Add(ulong hash) => _current.Add(hash);

    /// <param name="shard">Has the keys.</param>
    /// <param name="now">Unix seconds.</param>
    /// <param name="isUrgent">Whether memory is short, which ends the period.</param>
    /// <returns>Whether more are left.</returns>
    public bool BundleIdle(Shard shard, long now, bool isUrgent)
    {
        if (_idle is null && _current.Count + _previous.Count > 0 && (isUrgent || Math.Abs(now - _periodBegan) >= PeriodSeconds))
        {
            (_idle, _previous, _current, _periodBegan) = (_previous.GetEnumerator(), _current, [], now);
        }

        for (int left = StepKeys; left > 0 && _idle is not null; left--)
        {
            if (!_idle.MoveNext())
            {
                _idle = null;
            }
            else if (!_previous.Contains(_idle.Current) && !_current.Contains(_idle.Current))
            {
                Bundle(shard, _idle.Current);
            }
        }

        return _idle is not null;
    }

    /// <summary>A dirty key is left to its checkpoint.</summary>
    private static void Bundle(Shard shard, ulong hash)
    {
        if (shard.Table.Locate(hash) is { Block: not 0 and uint block } slot && !slot.Has(SlotMarks.Dirty) && KeyBlock.HasRows(shard.Blocks.At(block)) &&
            shard.Blocks.TryBundle(hash, block) is not 0 and uint bundled)
        {
            shard.ReplaceBlock(slot, bundled);
        }
    }
}
