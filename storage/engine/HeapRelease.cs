namespace Marekvs.Storage.Engine;

/// <summary>Returns the garbage of a mass delete to the operating system in pauses of a few milliseconds.</summary>
/// <remarks>A background collection frees heap regions, but only later collections decommit them: 160 MB for each second since the
/// previous one, while all threads are stopped. So each step collects the youngest generation, to keep that interval short.</remarks>
internal sealed class HeapRelease(IProcessMemory process)
{
    /// <summary>The runtime keeps a free region of the large object heap for about six full collections.</summary>
    private const int PassesMax = 8;

    /// <summary>A pass ends after so many steps that returned nothing.</summary>
    private const int IdleStepsMax = 5;

    /// <summary>Less free space than this is not worth stopping a busy node for.</summary>
    private const long FragmentedBytesMin = 96L * 1024 * 1024;

    private int _passes;
    private int _idleSteps = IdleStepsMax;
    private long _highestBytes;
    private long _lowestBytes;
    private long _fullCollection;

    /// <summary>Whether the heap has just been compacted, so that doing it again would gain nothing.</summary>
    public bool FollowsDefragmentation { get; init; }

    /// <summary>Whether, after the last step, most of the free space still lies between live objects.</summary>
    public bool IsFragmented => FreeBytes > Math.Max(FragmentedBytesMin, _highestBytes - process.CommittedBytes);

    private long FreeBytes => process.CommittedBytes - process.HeapBytes;

    /// <summary>Called about ten times a second.</summary>
    /// <returns>False after the last step.</returns>
    public bool Step()
    {
        bool hasCollected = process.LastFullCollection != _fullCollection;
        process.CollectYoung(budgetBytes: 0);
        long committed = process.CommittedBytes;
        _highestBytes = Math.Max(_highestBytes, committed);
        if (_idleSteps >= IdleStepsMax)
        {
            (_passes, _idleSteps, _lowestBytes, _fullCollection) = (_passes + 1, 0, long.MaxValue, process.LastFullCollection);
            process.CollectInBackground();
        }
        else if (hasCollected)
        {
            (_idleSteps, _lowestBytes) = committed < _lowestBytes ? (0, committed) : (_idleSteps + 1, _lowestBytes);
        }

        // A pass takes CPU time in proportion to the live heap.
        return _idleSteps < IdleStepsMax || (_passes < PassesMax && FreeBytes > process.HeapBytes / 4);
    }
}
