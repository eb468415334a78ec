using System.Collections.Concurrent;

namespace Marekvs.Testing;

/// <summary>Ends a test process that makes no progress, and names the tests that were running. The runner's own timeout only
/// requests cancellation, which a deadlocked test ignores. Compiled into every test assembly.</summary>
[TestClass]
public static class HangWatchdog
{
    private static readonly TimeSpan Limit = TestSize.Of(TimeSpan.FromMinutes(15), whenLong: TimeSpan.FromHours(24));
    private static readonly ConcurrentDictionary<string, bool> Running = new();
    private static readonly AutoResetEvent Progress = new(initialState: false);

    // A dedicated thread, because the hang may have exhausted the thread pool.
    static HangWatchdog() => new Thread(Watch) { IsBackground = true }.Start();

    [GlobalTestInitialize]
    public static void OnTestStart(TestContext context)
    {
        Running[NameOf(context)] = true;
        Progress.Set();
    }

    [GlobalTestCleanup]
    public static void OnTestEnd(TestContext context)
    {
        Running.TryRemove(NameOf(context), out _);
        Progress.Set();
    }

    private static string NameOf(TestContext context) => $"{context.FullyQualifiedTestClassName}.{context.TestName}";

    private static void Watch()
    {
        while (Progress.WaitOne(Limit) || System.Diagnostics.Debugger.IsAttached)
        {
        }

        // The runner captures Console.Error until a test ends.
        using var error = new StreamWriter(Console.OpenStandardError()) { AutoFlush = true };
        error.WriteLine($"Hang: no test started or ended for {Limit}. Running: {string.Join(", ", Running.Keys)}");
        Environment.Exit(1);
    }
}
