using Marekvs.Cluster.Gossip.Reads;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Reads;

/// <summary>Calls with keys of several owners, on three nodes with one copy of each key. Each story is told right, and
/// goes wrong with a planted mistake.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class SeveralOwnersTests
{
    /// <summary>Adds one to both keys, in a way that loses counts unless it has them to itself.</summary>
    private const string CountBoth =
        "local n = (redis.call('GET', KEYS[1]) or 0) + 1 redis.call('MSET', KEYS[1], n, KEYS[2], n) return n";

    [TestMethod]
    [DataRow(nameof(ReadFault.None), 1)]
    [DataRow(nameof(ReadFault.LiftEarly), 0)]
    public void Element_MovedAtOneOwner_IsFoundAtTheOther(string fault, int removed)
    {
        using var story = new Story(fault);
        (string jobs, string work) = (story.KeyOf(1), story.KeyOf(2));
        story.Run(1, $"RPUSH {jobs} x");
        story.HoldStream(from: 1, to: 2);
        Assert.AreEqual("x", story.Run(1, $"LMOVE {jobs} {work} LEFT RIGHT").Text);
        Assert.AreEqual(removed, story.RunLate(story.Client(2).Send($"LREM {work} 1 x")).Number);
    }

    [TestMethod]
    [DataRow(nameof(ReadFault.None), 1, true)]
    [DataRow(nameof(ReadFault.None), 1, false)]
    [DataRow(nameof(ReadFault.IgnoreMarks), 0, true)]
    public void Write_AtAnotherNode_IsInTheCopyThatItsClientReads(string fault, int length, bool isCopiedBefore)
    {
        using var story = new Story(fault);
        (SteppedClient client, SteppedClient routed, string key) = (story.Client(3), story.Client(1), story.KeyOf(2));
        if (isCopiedBefore)
        {
            story.Run(3, $"LLEN {key}");
        }

        story.HoldStream(from: 1, to: 2);
        story.Finish(routed.Send($"RPUSH {key} x"));
        client.Node.Keyspace.NoteWriteElsewhere(client.Ticket, node: 1, routed.Ticket.JournalPosition, partition: null);
        Assert.AreEqual(0, story.Run(3, $"LLEN {key}").Number, "other clients do not wait");
        Assert.AreEqual(length, story.RunLate(client.Send($"LLEN {key}")).Number);
    }

    [TestMethod]
    [DataRow(nameof(ReadFault.None), true)]
    [DataRow(nameof(ReadFault.SkipValidation), false)]
    public void Transaction_WrittenWithoutPause_IsReadWhole(string fault, bool isWhole)
    {
        using var story = new Story(fault);
        (string a, string b) = (story.KeyOf(1), story.KeyOf(2));
        SteppedClient writer = story.Client(1);
        SteppedClient[] readers = [story.Client(2), story.Client(3), story.Client(3)];
        var read = new List<string[]>();
        story.Cluster.Network.DelayMax = 15;
        for (int written = 0; read.Count < 40 || written < 20; story.Step())
        {
            if (writer.GoOn())
            {
                writer.Send($"SET {a} {++written}", $"SET {b} {written}");
            }

            foreach (SteppedClient reader in readers.Where(reader => reader.GoOn()))
            {
                read.AddRange(reader.Reply is { } reply ? [reply.Texts] : []);
                reader.Send($"GET {a}", $"GET {b}");
            }
        }

        Assert.AreEqual(isWhole, read.TrueForAll(pair => pair[0] == pair[1]));
    }

    [TestMethod]
    [DataRow("EXISTS", true, 2)]
    [DataRow("EXISTS", false, 1)]
    [DataRow("SUNIONSTORE both", true, 2)]
    public void Command_ThatReadsSeveralKeys_SeesATransactionWhole(string command, bool readsWhole, int found)
    {
        using var story = new Story();
        (string a, string b) = (story.KeyOf(1), story.KeyOf(2));
        story.Client(3).Node.Keyspace.Context.Cluster.ReadsWhole = readsWhole;
        story.HoldStream(from: 1, to: 2);
        story.Run(1, $"SADD {a} x", $"SADD {b} y");
        Assert.AreEqual(found, story.RunLate(story.Client(3).Send($"{command} {a} {b}")).Number);
    }

    [TestMethod]
    public void Scripts_AtNodesThatHoldEverything_RunOneAfterTheOther()
    {
        using var story = new Story(replicas: 3);
        Assert.IsTrue(CountsExactly(story, "a", "b"));
    }

    [TestMethod]
    public void Scripts_WhileAClusterGoesOver_RunOneAfterTheOther_AndNeedNoFenceOnceItHasGoneBack()
    {
        using var story = new Story(keepAll: true);
        story.Restart(2, keepsAll: false);
        Assert.IsTrue(CountsExactly(story, "a", "b"));

        story.Restart(2, keepsAll: true);
        Assert.IsNotNull(story.Client(1).Send($"EVAL \"{CountBoth}\" 2 c d").Reply);
    }

    [TestMethod]
    [DataRow(nameof(ReadFault.None), 0, true)]
    [DataRow(nameof(ReadFault.None), 3, true)]
    [DataRow(nameof(ReadFault.SkipFence), 0, false)]
    public void Scripts_AtAllNodes_RunOneAfterTheOther_AndNoneStarves(string fault, int loss, bool isExact)
    {
        using var story = new Story(fault);
        story.Cluster.Network.Loss = story.Cluster.Network.Duplication = loss;
        Assert.AreEqual(isExact, CountsExactly(story, story.KeyOf(1), story.KeyOf(2)));
    }

    [TestMethod]
    [DataRow(nameof(ReadFault.None), "first")]
    [DataRow(nameof(ReadFault.SkipFence), "second")]
    public void Stream_ReadFromACopy_SkipsNothing(string fault, string shown)
    {
        using var story = new Story(fault);
        (SteppedClient reader, string key) = (story.Client(3), story.KeyOf(2));
        reader.Node.Keyspace.Context.Cluster.AwaitedWriters = () => reader.Node.Replicator.ConnectedWriters;
        story.HoldStream(from: 1, to: 2);
        story.Run(1, $"XADD {key} 1-1 v first");
        story.Run(2, $"XADD {key} 2-1 v second");
        ReplyText entries = story.RunLate(reader.Send($"XREAD STREAMS {key} 0")).Parts[0].Parts[1];
        Assert.AreEqual(shown, entries.Parts[0].Parts[1].Texts[1]);
    }

    [TestMethod]
    public void Script_ThatComesUponKeyAfterKey_Ends()
    {
        using var story = new Story();
        Assert.AreEqual(20, story.Run(1, "EVAL \"for i = 1, 20 do redis.call('INCR', 'k' .. i) end return 20\" 0").Number);
        Assert.AreEqual(1, story.Run(2, "GET k1", "GET k20").Parts.Select(part => part.Number).Distinct().Single());
        Assert.IsLessThan(5, story.Client(1).Node.Reads!.Fences.Raised);
    }

    [TestMethod]
    public void Fence_ThatOneNodeNeverGrants_Lapses_AndOthersWriteAgain()
    {
        using var story = new Story();
        (string a, string b) = (story.KeyOf(1), story.KeyOf(2));
        story.Run(3, $"EXISTS {b}");
        story.Cluster.Network.Holds = (from, _, bytes) => from == 3 && bytes[0] == (byte)MessageKind.Fenced;
        Assert.StartsWith("-TRYAGAIN", story.Run(1, $"MSETNX {a} 1 {b} 1").Text);
        Assert.AreEqual(1, story.Run(2, $"SETNX {b} 2").Number);
    }

    [TestMethod]
    [DataRow(nameof(ReadFault.None), false)]
    [DataRow(nameof(ReadFault.WriteThroughFence), true)]
    public void Fence_OfANodeThatDies_GoesWithIt(string fault, bool writesBefore)
    {
        using var story = new Story(fault);
        (string a, string b) = (story.KeyOf(1), story.KeyOf(2));
        story.Run(1, $"EXISTS {b}");
        SteppedClient fenced = story.Client(1).Send($"MSETNX {a} 1 {b} 1");
        story.Cluster.Run(100);
        SteppedClient writer = story.Client(2).Send($"SETNX {b} 2");
        story.Cluster.Run(100);
        Assert.AreEqual(writesBefore, writer.GoOn());
        story.Cluster.Kill(fenced.Node, backAfter: null);
        Assert.AreEqual(1, story.Finish(writer).Number);
    }

    [TestMethod]
    public void Wait_ForAnOwnerThatNeverGetsTheWrite_Ends()
    {
        using var story = new Story();
        SteppedClient client = story.Client(3);
        client.Node.Keyspace.NoteWriteElsewhere(client.Ticket, node: 1, position: long.MaxValue, partition: null);
        Assert.StartsWith("-TRYAGAIN", story.Finish(client.Send($"GET {story.KeyOf(2)}")).Text);
    }

    private static bool CountsExactly(Story story, string a, string b)
    {
        string script = $"EVAL \"{CountBoth}\" 2 {a} {b}";
        SteppedClient[] clients = [.. Enumerable.Range(0, 6).Select(i => story.Client(1 + (i % 3)).Send(script))];
        var counted = new List<(SteppedClient By, long Number)>();
        for (; counted.Count < 40 || counted.DistinctBy(count => count.By).Count() < clients.Length; story.Step())
        {
            foreach (SteppedClient client in clients.Where(client => client.GoOn()))
            {
                counted.Add((client, client.Reply!.Number));
                client.Send(script);
            }
        }

        return counted.DistinctBy(count => count.Number).Count() == counted.Count;
    }
}
