using System.Text;
using System.Text.RegularExpressions;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Simulation.Tests.Ownership;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests.Reads;

/// <summary>Strings held elsewhere are read and replaced without a fetch, where nobody can tell the difference.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class GlanceTests
{
    private const int UntilStable = 6000;

    [TestMethod]
    public void Key_IsCopiedAtItsSecondUse()
    {
        using var story = new Story();
        string key = story.KeyOf(1);
        story.Run(1, $"SET {key} v");
        story.Cluster.Run(UntilStable);
        Assert.AreEqual(("v", 0), (story.Run(3, $"GET {key}").Text, Fetches(story, 3)));
        Assert.AreEqual(("v", 1), (story.Run(3, $"GET {key}").Text, Fetches(story, 3)));
        Assert.AreEqual("v", story.Client(3).Send($"GET {key}").Reply?.Text);
    }

    [TestMethod]
    [DataRow("GET {0}", "old")]
    [DataRow("SET {0} new", "new")]
    public void Key_ThatOnlyTheStoreOfItsOwnerHas_IsNotCopied(string command, string value)
    {
        using var story = new Story();
        string key = story.KeyOf(1);
        story.Run(1, $"SET {key} old");
        story.Cluster.Run(UntilStable);
        Unload(story, 1);

        AssertGlanced(story, command, key, value);
    }

    /// <summary>So it is with every key of a partition that the node has given up.</summary>
    [TestMethod]
    [DataRow("GET {0}", "old")]
    [DataRow("SET {0} new", "new")]
    public void Key_ThatTheOwnStoreOnceHad_IsNotCopied(string command, string value)
    {
        using var story = new Story(copiesStay: 1000);
        string key = story.KeyOf(1);
        story.Run(1, $"SET {key} old");
        story.Run(3, $"EXISTS {key}");
        Unload(story, 3);
        story.Cluster.Run(UntilStable);
        story.Run(3, $"SADD {{{key}}}cold m");
        Unload(story, 3);

        AssertGlanced(story, command, key, value);
    }

    [TestMethod]
    [DataRow(false, 1)]
    [DataRow(true, 2)]
    public void Lease_IsRenewed_OnlyForMoreThanTheCallThatAskedForIt(bool isUsedAgain, int fetches)
    {
        using var story = new Story(copiesStay: 12_000);
        string exists = $"EXISTS {story.KeyOf(1)}";
        SteppedClient client = story.Client(3).Send(exists);
        story.Cluster.Run(100);
        story.Finish(client);
        story.Cluster.Run(3000);
        story.Run(isUsedAgain ? 3 : 1, exists);
        story.Cluster.Run(8000);
        Assert.AreEqual(fetches, Fetches(story, 3));
    }

    [TestMethod]
    public void Set_ReplacesWhateverWasThere_AndNothingComesBackAfterDel()
    {
        (string First, string Second, string Set, bool Expires, int Fetches)[] cases =
        [
            ("DEL K", "DEL K", "SET K 7", false, 0),
            ("SET K old", $"SET K {new string('v', 20_000)}", "MSET K 7 K+ 8", false, 0),
            ("SET K old", "EXPIRE K 1000", "SET K 7", false, 0),
            ("SET K old", "EXPIRE K 1000", "SET K 7 KEEPTTL", true, 0),
            ("INCRBY K 5", "INCRBY K 3", "SETEX K 1000 7", true, 0),
            ("HSET K f v", "EXPIRE K 1000", "SET K 7", false, 1),
        ];
        using var story = new Story();
        foreach ((int i, var (first, second, set, expires, fetches)) in cases.Index())
        {
            ReplyText run(int node, string line)
            {
                story.Cluster.Run(50);
                return story.Run(node, Regex.Replace(line, @"\bK\b", $"{{{story.KeyOf(1)}}}{i}"));
            }

            run(1, first);
            run(2, second);
            long before = Fetches(story, 3);
            run(3, set);
            Assert.AreEqual(fetches, Fetches(story, 3) - before, $"{first}, {set}");
            Assert.AreEqual(("7", expires), (run(1, "GET K").Text, run(1, "TTL K").Number > 0), $"{first}, {set}");
            Assert.AreEqual(1, run(3, "DEL K").Number);
            Assert.AreEqual((0, 1), (run(1, "EXISTS K").Number, run(2, "INCR K").Number), $"{first}, {set}");
        }
    }

    [TestMethod]
    public void Write_ThatTheOwnerLacks_IsReadAtItsNode()
    {
        using var story = new Story();
        string key = story.KeyOf(1);
        story.HoldStream(from: 3, to: 1);
        SteppedClient reader = story.Client(3).Send($"GET {key}");
        Assert.IsFalse(reader.GoOn());
        story.Run(3, $"SET {key} v");
        Assert.AreEqual("v", story.Finish(reader).Text);
    }

    [TestMethod]
    public void Write_AtAnotherNode_IsWaitedFor()
    {
        using var story = new Story();
        (SteppedClient client, SteppedClient routed, string key) = (story.Client(3), story.Client(1), story.KeyOf(2));
        story.HoldStream(from: 1, to: 2);
        story.Finish(routed.Send($"SET {key} v"));
        client.Node.Keyspace.NoteWriteElsewhere(client.Ticket, node: 1, routed.Ticket.JournalPosition, partition: null);
        Assert.AreEqual("v", story.RunLate(client.Send($"GET {key}")).Text);
    }

    [TestMethod]
    public void Flush_ThatTheOwnerLacks_HidesItsValue()
    {
        using var story = new Story();
        story.Run(1, $"SET {story.KeyOf(1)} v");
        story.Cluster.Run(UntilStable);
        story.HoldStream(from: 3, to: 1);
        story.Run(3, "FLUSHALL");
        Assert.IsNull(story.RunLate(story.Client(3).Send($"GET {story.KeyOf(1)}")).Text);
    }

    [TestMethod]
    public void Value_ThatOnlyOneOwnerHad_StaysWithItsReader()
    {
        using var story = new Story(replicas: 2);
        ushort[] owners = story.Cluster.Owners.Of(MovingCluster.PartitionOf("key")).ToArray();
        int reader = Enumerable.Range(1, 3).Single(node => !owners.Contains((ushort)node));
        story.HoldStream(from: owners[0], to: owners[1]);
        story.Run(owners[0], "SET key v");
        Assert.AreEqual("v", story.Run(reader, "GET key").Text);
        story.Cluster.Kill(story.Client(owners[0]).Node, backAfter: null);
        story.Cluster.Run(500);
        Assert.AreEqual("v", story.Run(reader, "GET key").Text);
    }

    [TestMethod]
    public void Pipeline_TakesOneTrip_AndAGlanceServesOneCommand()
    {
        using var story = new Story();
        (string a, string b, string c) = (story.KeyOf(1), story.KeyOf(2), $"{{{story.KeyOf(1)}}}c");
        SteppedClient client = story.Client(3).Send($"GET {a}");
        GlanceAhead(client, "GET", b);
        GlanceAhead(client, "SET", c);
        story.Finish(client);
        Assert.IsNotNull(client.Send($"GET {b}").Reply);
        story.Run(2, $"SET {b} v");
        Assert.AreEqual("v", story.Finish(client.Send($"GET {b}")).Text);
    }

    [TestMethod]
    public void Reads_AskOneOwner_WhereThatHasAllTheirKeys()
    {
        using var story = new Story(replicas: 2);
        (string a, string b, int questions) = (KeyOf(story, 1, 2), KeyOf(story, 2, 1), 0);
        story.Run(2, $"SET {b} v");
        story.Cluster.Run(UntilStable);
        story.Cluster.Network.Holds = (_, _, bytes) =>
        {
            questions += bytes[0] == (byte)MessageKind.Glance ? 1 : 0;
            return false;
        };
        SteppedClient client = story.Client(3).Send($"GET {a}");
        GlanceAhead(client, "GET", b);
        story.Finish(client);
        Assert.AreEqual(("v", 1, 0), (client.Send($"GET {b}").Reply?.Text, questions, Fetches(story, 3)));
    }

    [TestMethod]
    public void Set_BehindARead_ReplacesWhatOnlyTheFirstOwnerHas()
    {
        using var story = new Story(replicas: 2);
        (string a, string b) = (KeyOf(story, 1, 2), KeyOf(story, 2, 1));
        story.HoldStream(from: 2, to: 1);
        story.Run(2, $"INCRBY {b} 5");
        SteppedClient client = story.Client(3).Send($"GET {a}");
        GlanceAhead(client, "SET", b);
        story.Finish(client);
        story.RunLate(client.Send($"SET {b} 7"));
        story.Cluster.Run(500);
        Assert.AreEqual("7", story.Run(2, $"GET {b}").Text);
    }

    [TestMethod]
    public void Glance_WithoutAnswer_EndsInAFetch()
    {
        using var story = new Story();
        story.Cluster.Network.Holds = (_, _, bytes) => bytes[0] == (byte)MessageKind.Glanced;
        Assert.AreEqual((null, 1), (story.Run(3, $"GET {story.KeyOf(1)}").Text, Fetches(story, 3)));
    }

    [TestMethod]
    public void Copy_ThatASetLeaves_Goes()
    {
        using var story = new Story(copiesStay: 1000);
        string key = story.KeyOf(1);
        story.Run(3, $"SET {key} v");
        story.Cluster.Run(3000);
        Assert.AreEqual(0, story.Client(3).Node.Replica.Holdings.KeysIn(MovingCluster.PartitionOf(key)));
        Assert.AreEqual("v", story.Run(3, $"GET {key}").Text);
    }

    private static void AssertGlanced(Story story, string command, string key, string value)
    {
        long before = Fetches(story, 3);
        ReplyText reply = story.Run(3, command.Replace("{0}", key, StringComparison.Ordinal));
        Assert.AreEqual(before, Fetches(story, 3));
        Assert.Contains(reply.Text, (string?[])[value, "OK"]);
        story.Cluster.Run(100);
        Assert.AreEqual(value, story.Run(1, $"GET {key}").Text);
    }

    private static void Unload(Story story, int node) => story.Client(node).Node.Keyspace.ReloadAsync().GetAwaiter().GetResult();

    private static string KeyOf(Story story, params ushort[] owners) =>
        story.Cluster.Keys("key").First(key => story.Cluster.Owners.Of(MovingCluster.PartitionOf(key)).SequenceEqual(owners));

    private static void GlanceAhead(SteppedClient client, string command, string key) =>
        client.Node.Keyspace.TryGlanceAhead(client.Ticket, 0, SimulatedModules.Table.Find([command, key])!, Encoding.ASCII.GetBytes(key));

    private static long Fetches(Story story, int node) => story.Client(node).Node.Reads!.Holder.Asked;
}
