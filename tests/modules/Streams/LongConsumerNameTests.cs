using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Streams;

/// <summary>XREADGROUP runs in slices if the names in its pending records exceed the working memory.</summary>
[TestClass]
public sealed class LongConsumerNameTests
{
    private static readonly string Name = new('c', 3000);
    private static readonly RunnerSettings Small = new(MemoryMax: 1024 * 1024) { RunsInline = true };

    [TestMethod]
    [DataRow("# STREAMS a b > >", true)]
    [DataRow("# COUNT 30 STREAMS a >; # STREAMS a 0; other CLAIM 0 STREAMS a >", true)]
    [DataRow("# COUNT 30 STREAMS a a > >; # NOACK STREAMS b >", false)]
    public async Task Reads_WithASmallBudget_MatchThoseWithALargeOne(string reads, bool areSliced)
    {
        await using KeyspaceRunner small = Open(Small);
        await using KeyspaceRunner large = Open(new RunnerSettings());
        Array.ForEach([small, large], Append);
        foreach (string read in reads.Replace("#", Name, StringComparison.Ordinal).Split("; "))
        {
            long entries = small.Keyspace.Statistics.JournalEntries;

            Assert.AreEqual(large.Run($"XREADGROUP GROUP g {read}"), small.Run($"XREADGROUP GROUP g {read}"));

            Assert.AreEqual(areSliced, small.Keyspace.Statistics.JournalEntries > entries + 1);
            Assert.AreEqual(large.Run("XINFO STREAM a FULL COUNT 0"), small.Run("XINFO STREAM a FULL COUNT 0"));
            CollectionAssert.AreEqual(large.TakeEvents().ToArray(), small.TakeEvents().ToArray());
        }
    }

    [TestMethod]
    public async Task BlockedConsumers_GetEachEntryOnce_AndTheOthersKeepWaiting()
    {
        await using KeyspaceRunner node = Open(Small);
        SteppedClient[] clients = [.. Enumerable.Range(0, 3).Select(number =>
            new SteppedClient(node.Connect(), node.Keyspace, node.Modules, $"XREADGROUP GROUP g {Name}{number} COUNT 30 BLOCK 0 STREAMS a >"))];

        foreach ((int waiting, int pending) in new[] { (1, 50), (0, 80) })
        {
            Append(node);
            for (int step = 0; step < 300; step++)
            {
                clients[step % clients.Length].TryStep();
            }

            Assert.AreEqual(waiting, clients.Count(static client => client.Reply is null));
            Assert.AreEqual(pending, clients.Sum(static client => client.Reply.AsSpan().Count("field")));
            Assert.StartsWith($"*4\r\n:{pending}\r\n", node.Run("XPENDING a g"));
        }
    }

    private static KeyspaceRunner Open(RunnerSettings settings)
    {
        KeyspaceRunner node = ModuleSet.Open(settings);
        node.Run("XGROUP CREATE a g 0 MKSTREAM");
        node.Run("XGROUP CREATE b g 0 MKSTREAM");
        return node;
    }

    private static void Append(KeyspaceRunner node) =>
        node.Connection.RunTransaction(Enumerable.Range(0, 100).Select(static number => CommandLine.Split($"XADD {"ab"[number % 2]} 1-* field value")));
}
