namespace Marekvs.Modules.Tests.Streams;

/// <summary>A change of a stream wakes few of the consumers that it cannot serve, and all that it can.</summary>
[TestClass]
public sealed class BlockedConsumerTests : CommandTests
{
    private readonly List<SteppedClient> _clients = [];

    [TestMethod]
    [DataRow("")]
    [DataRow("CLAIM 60000")]
    public void Entry_WakesTwoConsumersOfAGroup(string options)
    {
        Given("XGROUP CREATE x g $ MKSTREAM", "XADD x 0-1 f v", "XREADGROUP GROUP g busy STREAMS x >");
        SteppedClient[] consumers = [.. Enumerable.Range(0, 100).Select(_ => Block("g", $"{options} STREAMS x >"))];
        for (int i = 1; i <= 5; i++)
        {
            Assert.AreEqual(2, CountWakes($"XADD x {i}-0 f v"));
            Assert.Contains($"{i}-0", consumers[i - 1].Reply!);
            Assert.AreEqual(1, CountWakes($"XACK x g {i}-0"));
        }
    }

    [TestMethod]
    public void Entry_ReachesEveryGroup_InLinearWork()
    {
        const int Groups = 20;
        Given([.. Enumerable.Range(0, Groups).Select(group => $"XGROUP CREATE x g{group} $ MKSTREAM")]);
        SteppedClient[] consumers = [.. Enumerable.Range(0, Groups * 5).Select(i => Block($"g{i / 5}", "STREAMS x >"))];

        Assert.IsLessThanOrEqualTo(3 * Groups, CountWakes("XADD x 1-0 f v"));
        Assert.AreSequenceEqual(consumers.Where((_, i) => i % 5 == 0), consumers.Where(consumer => consumer.Reply is not null));
    }

    [TestMethod]
    public void SkippedConsumer_IsWokenByItsOtherStream_AndByTheLossOfItsGroup()
    {
        Given("XGROUP CREATE x g $ MKSTREAM", "XGROUP CREATE y g $ MKSTREAM");
        SteppedClient[] single = [.. Enumerable.Range(0, 3).Select(_ => Block("g", "STREAMS x >"))];
        SteppedClient both = Block("g", "STREAMS x y > >");

        CountWakes("XADD x 1-0 f v");
        CountWakes("XADD y 2-0 f v");
        Assert.Contains("2-0", both.Reply!);
        CountWakes("XGROUP DESTROY x g");
        Array.ForEach(single[1..], consumer => Assert.StartsWith("-NOGROUP", consumer.Reply));
    }

    [TestMethod]
    public void ClaimingConsumer_ClaimsOnTime_AfterTheOneAheadHasTimedOut()
    {
        Given("XGROUP CREATE x g $ MKSTREAM");
        Block("g", "STREAMS x >");
        Block("g", "STREAMS x >");
        Block("g", "BLOCK 10 CLAIM 100 STREAMS x >");
        SteppedClient last = Block("g", "CLAIM 100 STREAMS x >");

        CountWakes("XADD x 1-0 f v");
        Keyspace.Advance(10);
        RunWoken();
        Keyspace.Advance(90);
        RunWoken();
        Assert.Contains("1-0", last.Reply!);
    }

    private SteppedClient Block(string group, string rest)
    {
        _clients.Add(new SteppedClient(
            Keyspace.Connect(), Keyspace.Keyspace, Keyspace.Modules, $"XREADGROUP GROUP {group} c{_clients.Count} COUNT 1 BLOCK 0 {rest}"));
        return _clients[^1];
    }

    private int CountWakes(string command)
    {
        Given(command);
        return RunWoken();
    }

    private int RunWoken()
    {
        int runs = 0;
        while (_clients.Exists(client => client.TryStep()))
        {
            runs++;
        }

        return runs;
    }
}
