namespace Marekvs.Cluster.Coordination;

/// <summary>Asynchronous work for <see cref="IRoutingHost.Queue"/>.</summary>
internal sealed class Work(Func<Task> run) : IThreadPoolWorkItem
{
    /// <summary>Joins two optional tasks. Unlike <c>Task.WhenAll</c>, it stays on the simulator's thread.</summary>
    public static Task? Both(Task? first, Task? second) => first is null || second is null ? first ?? second : BothAsync(first, second);

    public void Execute() => _ = run();

    private static async Task BothAsync(Task first, Task second)
    {
        await first;
        await second;
    }
}
