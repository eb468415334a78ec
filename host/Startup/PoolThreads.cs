namespace Marekvs.Host.Startup;

/// <summary>Sizes the runtime's thread pool, in which commands of other nodes' clients run and parked calls go on.</summary>
internal static class PoolThreads
{
    /// <summary>A checkpoint and a round of upkeep, which may both take long.</summary>
    private const int OfBackground = 2;

    /// <summary>The pool begins with a thread for each processor and adds one after half a second without progress. With two
    /// processors, commands would wait so long while partitions are swept.</summary>
    public static void AddForBackground()
    {
        ThreadPool.GetMinThreads(out int workers, out int completions);
        ThreadPool.SetMinThreads(Math.Max(workers, Environment.ProcessorCount + OfBackground), completions);
    }
}
