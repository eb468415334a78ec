namespace Marekvs.Storage.Engine;

/// <summary>How many keys a round of <see cref="PartitionSweeper"/> takes. After a join it has work for hours, and clients wait
/// milliseconds for it at its full pace; so it has that only when something depends on it.</summary>
internal sealed class SweepPace(KeyspaceData data, JournalLog journal)
{
    public const int GentleKeys = 1024;
    public const int FullKeys = 4096;

    private volatile bool _isAwaited;
    private long _made;

    /// <summary>A partition is to come back, and cannot before it has gone.</summary>
    public void Hurry() => _isAwaited = true;

    /// <summary>Nothing is left to do.</summary>
    public void Rest() => _isAwaited = false;

    /// <param name="removed">Keys that all rounds have removed.</param>
    public int Next(long removed)
    {
        // Any new key may be one that has to go again.
        long made = data.Keys + removed;
        long keys = GentleKeys + (2 * Math.Max(0, made - _made));
        _made = made;
        return _isAwaited || journal.IsTight ? FullKeys : (int)Math.Min(FullKeys, keys);
    }
}
