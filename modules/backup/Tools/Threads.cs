namespace Marekvs.Modules.Backup.Tools;

internal static class Threads
{
    /// <summary>Runs blocking work for each item on a thread of its own. It waits for all, and then throws the first failure.</summary>
    public static TResult[] Select<T, TResult>(IEnumerable<T> items, Func<T, TResult> work) => Task.WhenAll(items.Select(item =>
        Task.Factory.StartNew(() => work(item), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default))).GetAwaiter().GetResult();
}
