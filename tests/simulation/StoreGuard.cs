using System.Diagnostics;
using Marekvs.Cluster.Gossip.Applying;
using Marekvs.Cluster.Gossip.Replication;
using Marekvs.Storage.Engine;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests;

/// <summary>Fails a run in which a real node would read the store on its protocol thread. A simulation has one thread, so the stack
/// tells which it would be.</summary>
internal static class StoreGuard
{
    /// <summary>An ownership seed in which a key leaves memory between the start of its fetch and a retry.</summary>
    public const int KeyLeavesDuringFetch = 187;

    /// <summary>Stack traces are slow, so only some of the seeds with cold data are guarded.</summary>
    public static bool Covers(int seed) => seed % TestSize.Of(50, whenLong: 5) == 2 || seed is KeyLeavesDuringFetch;

    public static void Attach(SortedStore store) => store.BeforeGet = store.AfterScanOpened = Check;

    private static void Check()
    {
        var stack = new StackTrace();
        IEnumerable<Type?> callers = stack.GetFrames().Select(static frame => frame.GetMethod())
            .TakeWhile(static method => !RunsOnAnotherThread(method?.DeclaringType, method?.Name ?? ""))
            .Select(static method => method?.DeclaringType);
        if (callers.Any(static type => type == typeof(Conversations) || type == typeof(OrderedInbox)))
        {
            throw new InvalidOperationException($"the protocol thread reads the store\n{stack}");
        }
    }

    /// <summary>Commands read through the cold readers, or run on the thread pool.</summary>
    private static bool RunsOnAnotherThread(Type? type, string method) =>
        type == typeof(LateReader) || type == typeof(LateApplier) || type == typeof(CallRunner) || type == typeof(Checkpointer) ||
        (type == typeof(ColdReader) && method == "Post");
}
