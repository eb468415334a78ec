using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Cluster.Gossip.Reads;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Testing;

namespace Marekvs.Cluster.Tests.Reads;

/// <summary>A node that holds nothing serves every key: what it asks for, and what it is told.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class ReadThroughTests
{
    [TestMethod]
    public async Task Read_OfAKeyElsewhere_AsksOnce()
    {
        await using var sites = new Sites();
        sites.First.Runner.Run("SADD s a b");
        Assert.AreEqual(":2\r\n", sites.Run("SCARD s"));
        Assert.AreEqual(":1\r\n", sites.Run("SISMEMBER s a"));
        Assert.AreEqual(1, sites.Copier.Reads.Holder.Asked);
    }

    [TestMethod]
    public async Task Read_OfAKeyThatIsNowhere_AsksOnce_AndHearsWhenItIsMade()
    {
        await using var sites = new Sites();
        Assert.AreEqual("$-1\r\n", sites.Run("GET k"));
        Assert.AreEqual("$-1\r\n", sites.Run("GET k"));
        sites.Second.Runner.Run("SET k v");
        sites.Advance(20);
        Assert.AreEqual("$1\r\nv\r\n", sites.Run("GET k"));
        Assert.AreEqual(1, sites.Copier.Reads.Holder.Asked);
    }

    [TestMethod]
    public async Task Read_OfManyKeys_WaitsForAll()
    {
        await using var sites = new Sites();
        sites.First.Runner.Run("MSET a 1 b 2 c 3");
        Assert.AreEqual("*3\r\n$1\r\n1\r\n$1\r\n2\r\n$1\r\n3\r\n", sites.Run("MGET a b c"));
        Assert.AreEqual(3, sites.Copier.Reads.Holder.Asked);
    }

    [TestMethod]
    [DataRow(500, 1000)]
    [DataRow(5000, 10_000, DisplayName = "larger than memory")]
    public async Task Read_OfALargeKey_ComesInPieces(int fields, int chunkBytes)
    {
        await using var sites = new Sites(new ReadOptions { ChunkBytes = chunkBytes, WindowBytes = 3 * chunkBytes });
        for (int i = 0; i < fields; i++)
        {
            sites.First.Runner.Run($"HSET h field{i} value{i}");
        }

        await sites.First.Keyspace.ReloadAsync();
        Assert.AreEqual($":{fields}\r\n", sites.Run("HLEN h"));

        // The other owner is asked where the store takes longer than the one's patience.
        int pieces = sites.Count(sites.First, MessageKind.Fetched) + sites.Count(sites.Second, MessageKind.Fetched);
        Assert.IsGreaterThan(10, pieces);
    }

    [TestMethod]
    public async Task Change_OfALeasedKey_IsTold_RemovalsToo()
    {
        await using var sites = new Sites();
        sites.First.Runner.Run("SADD s a b");
        sites.Run("SCARD s");
        sites.First.Runner.Run("SREM s a");
        sites.Second.Runner.Run("SADD s c");
        sites.Advance(50);
        Assert.AreEqual("*2\r\n$1\r\nb\r\n$1\r\nc\r\n", sites.Run("SORT s ALPHA"));
        sites.First.Runner.Run("DEL s");
        sites.Advance(50);
        Assert.AreEqual(":0\r\n", sites.Run("SCARD s"));
        Assert.AreEqual(1, sites.Copier.Reads.Holder.Asked);
    }

    [TestMethod]
    [DataRow(1_000_000, 1)]
    [DataRow(500, 2, DisplayName = "too large for one message")]
    public async Task Change_OfManyRecords_IsNeverSeenInPart(int togetherBytes, int asked)
    {
        await using var sites = new Sites(new ReadOptions { ChunkBytes = 100, TogetherBytes = togetherBytes });
        sites.Run("SCARD s");
        HashSet<string> seen = [];
        sites.Loses = (_, _) =>
        {
            if (sites.Copier.Reads.Table.IsLeased(KeyAddress.PartitionOf("s"u8), "s"u8))
            {
                seen.Add(sites.Copier.Runner.Run("SCARD s"));
            }

            return false;
        };
        sites.First.Runner.Run("SADD s " + string.Join(' ', Enumerable.Range(0, 100)));
        sites.Advance(50);
        sites.Loses = static (_, _) => false;
        seen.Add(sites.Run("SCARD s"));
        CollectionAssert.AreEquivalent(new[] { ":0\r\n", ":100\r\n" }, seen.ToArray());
        Assert.AreEqual(asked, sites.Copier.Reads.Holder.Asked);
    }

    [TestMethod]
    public async Task Read_InAPartitionThatIsYetToBeSwept_DoesNotWaitForThat()
    {
        await using var sites = new Sites(awaitsOwners: true);
        ushort partition = KeyAddress.PartitionOf("k"u8);
        sites.First.Runner.Run("SET k v");
        sites.HasUpkeep = false;
        sites.Copier.Holdings.Drop([partition], Stamp.Zero);
        Assert.AreEqual("$1\r\nv\r\n", sites.Run("GET k"));
        Assert.IsTrue(sites.Copier.Holdings.IsDropping(partition));
    }

    [TestMethod]
    [DataRow(10, 10)]
    [DataRow(100, 50)]
    public async Task CachedKeys_BeyondTheLimit_AreDroppedEarly(int limit, int expected)
    {
        await using var sites = new Sites(new ReadOptions { CopiesMax = limit });
        for (int i = 0; i < 50; i++)
        {
            sites.First.Runner.Run($"SADD s{i} a");
            Assert.AreEqual(":1\r\n:1\r\n", sites.Run($"SCARD s{i}") + sites.Run($"SCARD s{i}"));
        }

        sites.Advance(10_000);

        Assert.AreEqual(expected, sites.Copier.Reads.Table.Count);
        Assert.AreEqual(":1\r\n", sites.Run("SCARD s49"));
    }

    [TestMethod]
    public async Task Sweep_SparesAKeyThatIsAskedFor()
    {
        await using var sites = new Sites(new ReadOptions { DropAfterMilliseconds = 1000 });
        ushort partition = KeyAddress.PartitionOf("s"u8);
        sites.First.Runner.Run("SADD s a");
        sites.HasUpkeep = false;
        sites.Copier.Holdings.Drop([partition], Stamp.Zero);

        // EXISTS keeps the copy, and does not count as a use of the key.
        for (int i = 0; i < 10; i++)
        {
            Assert.AreEqual(":1\r\n", sites.Run("EXISTS s"));
            sites.Advance(300);
        }

        sites.Copier.Reads.Table.Find("s"u8)!.Grant = null;
        sites.Loses = (_, message) =>
        {
            // The owner is about to say that the copy is as it should be.
            if (message.Bytes[0] == (byte)MessageKind.Fresh)
            {
                sites.Copier.Keyspace.TickAsync().GetAwaiter().GetResult();
            }

            return false;
        };
        Assert.AreEqual(":1\r\n", sites.Run("EXISTS s"));
        Assert.IsFalse(sites.Copier.Holdings.IsDropping(partition));
    }

    /// <summary>The owner that tells of the key has not the write, nor does its vector cover it; and it never tells a node of its own.
    /// </summary>
    [TestMethod]
    [DataRow("SADD k a", false)]
    [DataRow("SADD k a", true, DisplayName = "the copy is asked for anew")]
    [DataRow("HINCRBY k f 1", false)]
    public async Task Write_OnACopy_IsGone_WhenItsDeleteReachesTheTellingOwnerFirst(string write, bool isAskedAnew)
    {
        await using var sites = new Sites();
        sites.Run("EXISTS k");
        sites.Loses = static (from, message) => (from, message.Node, message.Bytes[0]) == (3, 1, (byte)MessageKind.Batch);
        sites.Run(write);
        sites.Advance(50);
        KeyLease lease = sites.Copier.Reads.Table.Find("k"u8)!;
        Assert.AreEqual(1, lease.Grant!.Source!.Node);
        lease.Grant = isAskedAnew ? null : lease.Grant;
        Assert.AreEqual(":1\r\n", sites.Second.Runner.Run("DEL k"));
        sites.Advance(50);
        Assert.AreEqual(":0\r\n", sites.Run("EXISTS k"));

        sites.Run("SET k v");
        sites.Loses = static (_, _) => false;
        sites.Advance(3000);
        Assert.AreEqual("$1\r\nv\r\n", sites.Run("GET k"));
        Assert.AreEqual("$1\r\nv\r\n", sites.First.Runner.Run("GET k"));
    }

    [TestMethod]
    public async Task Write_OnACopy_GoesToTheOwners_AndIsNotToldBack()
    {
        await using var sites = new Sites();
        sites.First.Runner.Run("SADD s a b");
        Assert.AreEqual(":1\r\n", sites.Run("SREM s a"));
        Assert.AreEqual(":1\r\n", sites.Run("SADD s c"));
        sites.Advance(100);
        Assert.AreEqual("*2\r\n$1\r\nb\r\n$1\r\nc\r\n", sites.First.Runner.Run("SORT s ALPHA"));
        Assert.AreEqual("*2\r\n$1\r\nb\r\n$1\r\nc\r\n", sites.Second.Runner.Run("SORT s ALPHA"));
        Assert.AreEqual(0, sites.Copier.Reads.Holder.Told);
    }

    [TestMethod]
    public async Task Set_ReplacesWhatWasCountedElsewhere()
    {
        await using var sites = new Sites();
        sites.First.Runner.Run("INCRBY n 5");
        sites.Second.Runner.Run("INCRBY n 7");
        sites.Advance(50);
        Assert.AreEqual("+OK\r\n", sites.Run("SET n 1"));
        sites.Advance(50);
        Assert.AreEqual("$1\r\n1\r\n", sites.First.Runner.Run("GET n"));
        Assert.AreEqual(":2\r\n", sites.Second.Runner.Run("INCR n"));
    }

    [TestMethod]
    public async Task Lease_OfAKeyInUse_IsRenewedByItsHash()
    {
        await using var sites = new Sites(new ReadOptions { LeaseMilliseconds = 2000, RenewBeforeMilliseconds = 500 });
        sites.First.Runner.Run("SET k v");
        sites.Run("GET k");
        for (int i = 0; i < 50; i++)
        {
            sites.Advance(100);
            Assert.AreEqual("$1\r\nv\r\n", sites.Copier.Runner.Run("GET k"), "without asking first");
        }

        Assert.AreEqual(1, sites.Count(sites.First, MessageKind.Fetched));
        Assert.IsGreaterThan(1, sites.Count(sites.First, MessageKind.Fresh));
    }

    [TestMethod]
    [DataRow(4096, DisplayName = "a lease on the key")]
    [DataRow(1, DisplayName = "a lease on its whole partition")]
    public async Task Copy_ThatNobodyUses_IsDropped(int wholePartitionFrom)
    {
        await using var sites = new Sites(new ReadOptions
        {
            LeaseMilliseconds = 2000,
            RenewBeforeMilliseconds = 500,
            DropAfterMilliseconds = 3000,
            WholePartitionFrom = wholePartitionFrom,
        });
        sites.First.Runner.Run("SET k v");
        sites.Run("GET k");
        Assert.AreEqual(1, sites.Copier.Reads.Table.Count);
        sites.Advance(9000);
        Assert.AreEqual(0, sites.Copier.Reads.Table.Count);
        Assert.AreEqual(0, sites.Copier.Copies);
        Assert.AreEqual(0, sites.First.Reads.Grantor.Leases);
        Assert.AreEqual("$1\r\nv\r\n", sites.First.Runner.Run("GET k"), "a copy is let go of, not deleted");
        Assert.AreEqual("$1\r\nv\r\n", sites.Run("GET k"));
    }

    [TestMethod]
    public async Task Counter_WhoseCopyWasDropped_GoesOn()
    {
        await using var sites = new Sites(new ReadOptions { LeaseMilliseconds = 2000, RenewBeforeMilliseconds = 500, DropAfterMilliseconds = 1000 });
        sites.First.Runner.Run("INCRBY n 10");
        Assert.AreEqual(":15\r\n", sites.Run("INCRBY n 5"));
        sites.Advance(5000);
        Assert.AreEqual(0, sites.Copier.Copies);
        Assert.AreEqual(":16\r\n", sites.Run("INCR n"));
        sites.Advance(50);
        Assert.AreEqual("$2\r\n16\r\n", sites.Second.Runner.Run("GET n"));
    }

    [TestMethod]
    public async Task Copy_WithWritesAnOwnerLacks_IsKept()
    {
        await using var sites = new Sites(new ReadOptions { LeaseMilliseconds = 2000, RenewBeforeMilliseconds = 500, DropAfterMilliseconds = 1000 });
        sites.Part(sites.Second, sites.First);
        sites.Part(sites.Second, sites.Copier);
        sites.Run("SET k v");
        sites.Advance(6000);
        Assert.AreEqual(1, sites.Copier.Copies);
    }

    [TestMethod]
    [DataRow(false, "$1\r\nv")]
    [DataRow(true, "-CLUSTERDOWN")]
    public async Task Owner_WithAHoleInItsVector_IsBelievedOnceItHasTheJournal(bool isStreamLost, string reply)
    {
        await using var sites = new Sites(new ReadOptions { HoleMilliseconds = 100, AnswerMilliseconds = 500 }, awaitsOwners: true);
        sites.First.Runner.Run("SET k v");
        sites.Copier.Holdings.Drop([KeyAddress.PartitionOf("k"u8)], Stamp.Zero);
        sites.Loses = (from, message) => isStreamLost && from == 3 && message.Bytes[0] == (byte)MessageKind.Batch;
        sites.Damages = (_, message) => message.Bytes[0] == (byte)MessageKind.Fetched ? WithoutVector(message.Bytes) : null;
        Assert.StartsWith(reply, sites.Run("GET k"));

        static byte[] WithoutVector(byte[] message)
        {
            var reader = new RecordReader(message);
            var writer = new RecordWriter();
            writer.WriteBytes(reader.ReadBytes(1 + sizeof(ulong)));
            FetchedMessage fetched = FetchedMessage.Read(ref reader, message, out ReadOnlySpan<byte> chunk);
            (fetched with { Applied = new VersionVector() }).Write(writer, chunk);
            return writer.ToArray();
        }
    }

    [TestMethod]
    public async Task Owner_ThatWorksThroughALongLine_IsAskedOnceForEachKey()
    {
        await using var sites = new Sites(
            new ReadOptions { WindowBytes = 1, BeatMilliseconds = 10, NextOwnerMilliseconds = 50, AnswerMilliseconds = 100 });
        long heardAt = 0;
        sites.Loses = (_, message) =>
            message.Bytes[0] == (byte)MessageKind.Taken && Interlocked.Exchange(ref heardAt, sites.Now) == sites.Now;
        long began = sites.Now;
        Assert.AreEqual(":0\r\n", sites.Run("EXISTS " + string.Join(' ', Enumerable.Range(0, 30))));
        Assert.IsGreaterThan(200, sites.Now - began, "one key a step");
        Assert.AreEqual(30, sites.Copier.Reads.Holder.Asked);
    }

    [TestMethod]
    public async Task Owner_ThatDoesNotAnswer_IsNotWaitedFor()
    {
        await using var sites = new Sites();
        sites.Second.Runner.Run("SET k v");
        sites.Advance(50);
        sites.Loses = (from, message) => from == 1 && message.Bytes[0] == (byte)MessageKind.Fetched;
        long began = sites.Now;
        Assert.AreEqual("$1\r\nv\r\n", sites.Run("GET k"));
        Assert.AreEqual(2, sites.Copier.Reads.Holder.Asked);
        Assert.IsLessThan(400, sites.Now - began);
    }

    /// <summary>As while it takes the partition over, or has yet to hear what this node wrote there.</summary>
    [TestMethod]
    public async Task Owner_ThatIsThereAndCannotAnswerYet_IsWaitedFor()
    {
        await using var sites = new Sites();
        sites.First.Runner.Run("SET k v");
        sites.Advance(50);
        sites.Damages = (_, message) => message.Bytes[0] == (byte)MessageKind.Fetched
            ? [(byte)MessageKind.Refused, .. message.Bytes.AsSpan(1)]
            : null;
        Task<string> reply = sites.Copier.Runner.Connection.Start("GET k");
        sites.Advance(4000);
        Assert.IsFalse(reply.IsCompleted);
        sites.Damages = null;
        sites.WaitFor(reply);
        Assert.AreEqual("$1\r\nv\r\n", await reply);
    }

    [TestMethod]
    public async Task Owners_ThatAreConnectedAndBusy_AreWaitedFor()
    {
        await using var sites = new Sites();
        sites.First.Runner.Run("SET k v");
        sites.Advance(50);
        sites.Loses = static (_, message) => message.Bytes[0] == (byte)MessageKind.Fetch;
        Task<string> reply = sites.Copier.Runner.Connection.Start("GET k");
        sites.Advance(4000);
        Assert.AreEqual(0, sites.Copier.Reads.Holder.AnsweredAlone);
        sites.Loses = static (_, _) => false;
        sites.WaitFor(reply);
        Assert.AreEqual("$1\r\nv\r\n", await reply);
    }

    [TestMethod]
    public async Task Message_ThatWasLost_EndsTheLeasesOfItsSender()
    {
        await using var sites = new Sites();
        sites.First.Runner.Run("SET k 1");
        sites.Run("GET k");
        sites.Loses = (from, message) => from == 1 && message.Node == 3 && message.Bytes[0] == (byte)MessageKind.Changed;
        sites.First.Runner.Run("SET k 2");
        sites.Advance(50);
        sites.Loses = static (_, _) => false;
        sites.Advance(300);
        Assert.AreEqual("$1\r\n2\r\n", sites.Run("GET k"));
        Assert.AreEqual(2, sites.Copier.Reads.Holder.Asked);
    }

    [TestMethod]
    public async Task Owner_ThatIsSilent_IsNotTrusted()
    {
        await using var sites = new Sites();
        sites.First.Runner.Run("SET k 1");
        sites.Run("GET k");
        sites.Loses = (from, message) => from == 1 && message.Node == 3;
        sites.Second.Runner.Run("SET k 2");
        sites.Advance(3500);
        Assert.AreEqual("$1\r\n2\r\n", sites.Run("GET k"));
    }

    [TestMethod]
    public async Task Owner_ThatGivesThePartitionUp_EndsItsLeases()
    {
        await using var sites = new Sites();
        sites.First.Runner.Run("SET k 1");
        sites.Run("GET k");
        sites.Follow(2);
        sites.Advance(3000);
        Assert.AreEqual(0, sites.First.Holdings.Held.Count);
        Assert.AreEqual(0, sites.First.Reads.Grantor.Leases);
        sites.Second.Runner.Run("SET k 2");
        sites.Advance(50);
        Assert.AreEqual("$1\r\n2\r\n", sites.Run("GET k"));
        Assert.AreEqual("$1\r\n2\r\n", sites.Run(sites.Copier.Runner.Connect(), "GET k"));
    }

    [TestMethod]
    public async Task Nobody_CanBeReached_TheCopyAnswers_UnderANewOrigin()
    {
        await using var sites = new Sites(new ReadOptions { DropAfterMilliseconds = 500, LeaseMilliseconds = 1000, RenewBeforeMilliseconds = 100 });
        sites.Run("INCRBY n 5");
        sites.Advance(3000);
        Assert.AreEqual(0, sites.Copier.Copies);
        sites.Part(sites.Copier, sites.First);
        sites.Part(sites.Copier, sites.Second);
        ushort incarnation = sites.Copier.Keyspace.Origin.Incarnation;
        Assert.AreEqual(":2\r\n", sites.Run("INCRBY n 2"), "what is here is all there is");
        Assert.AreEqual(incarnation + 1, sites.Copier.Keyspace.Origin.Incarnation, "it must not write on what it dropped");
        Assert.IsGreaterThan(0, sites.Copier.Reads.Holder.AnsweredAlone);
        sites.Advance(5000);
        long began = sites.Now;
        Assert.AreEqual("$1\r\n2\r\n", sites.Run("GET n"));
        Assert.IsLessThan(100, sites.Now - began, "who is long gone is not waited for");
    }

    [TestMethod]
    public async Task Nobody_CanBeReached_WhoLooksIsRefused_AndBlindWritesAreJoinedLater()
    {
        await using var sites = new Sites(awaitsOwners: true);
        sites.First.Runner.Run("SET k 1");
        sites.First.Runner.Run("SADD s old");
        sites.Advance(50);
        sites.Part(sites.Copier, sites.First);
        sites.Part(sites.Copier, sites.Second);
        Assert.AreEqual(":1\r\n", sites.Run("SADD s new"));
        string[] looking =
        [
            "GET k", "EXISTS k", "INCR k", "SET k 2 NX", "SET k 2 GET", "DEL k", "EXPIRE k 1", "RENAME k other",
            "BLPOP list 0", "SCARD s", "SUNIONSTORE other s",
        ];
        Array.ForEach(looking, line => Assert.StartsWith("-CLUSTERDOWN ", sites.Run(line), line));
        KeyspaceConnection client = sites.Copier.Runner.Connection;
        Task<string> refused = client.StartTransaction([["SADD", "s", "never"], ["SCARD", "s"]]);
        sites.WaitFor(refused);
        Assert.StartsWith("-CLUSTERDOWN ", await refused);
        Assert.AreEqual("*1\r\n:1\r\n", client.RunTransaction([["SADD", "s", "too"]]));

        sites.Rejoin(sites.Copier, sites.First);
        sites.Advance(1100);
        Assert.AreEqual("$1\r\n1\r\n", sites.Run("GET k"));
        Assert.AreEqual(":3\r\n", sites.Run("SCARD s"));
    }

    /// <summary>What a client has seen here it still sees when the partition has gone to others and they are out of
    /// reach.</summary>
    [TestMethod]
    public async Task Nobody_CanBeReached_WhatWasUsedBeforeThePartitionWent_IsStillHere()
    {
        await using var sites = new Sites();
        sites.Follow(1, 2, 3);
        sites.Advance(3000);
        Assert.IsTrue(sites.Copier.Holdings.Held.IsAll);
        sites.First.Runner.Run("SET n 1");
        sites.Advance(50);
        Assert.AreEqual(":2\r\n", sites.Run("INCR n"));
        sites.Follow(1, 2);
        sites.Advance(3000);
        Assert.AreEqual(0, sites.Copier.Holdings.Held.Count);
        Assert.IsTrue(PartitionSet.All.Members.All(sites.Copier.Keeper.HasCopies), "nothing is left over");
        sites.Part(sites.Copier, sites.First);
        sites.Part(sites.Copier, sites.Second);
        Assert.AreEqual(":3\r\n", sites.Run("INCR n"));
    }

    [TestMethod]
    public async Task ManyCopiesOfAPartition_LeaseAllOfIt()
    {
        await using var sites = new Sites(new ReadOptions { WholePartitionFrom = 3, LeaseMilliseconds = 2000, RenewBeforeMilliseconds = 500 });
        sites.Copier.Runner.Cluster.ReadsWhole = false;
        sites.First.Runner.Run("MSET {t}a 1 {t}b 2 {t}c 3");
        sites.Run("MGET {t}a {t}b {t}c");
        for (int i = 0; i < 50; i++)
        {
            sites.Advance(100);
            sites.Copier.Runner.Run("MGET {t}a {t}b {t}c");
        }

        Assert.AreEqual(3, sites.Count(sites.First, MessageKind.Fetched), "no key was renewed by itself");
        Assert.IsLessThan(9, sites.Count(sites.First, MessageKind.Fresh), "the partition was, once a second");
        sites.Second.Runner.Run("SET {t}b 4");
        sites.Advance(50);
        Assert.AreEqual("$1\r\n4\r\n", sites.Run("GET {t}b"));
    }

    [TestMethod]
    public async Task MoreLeasesThanAnOwnerGives_TheOldestEnd()
    {
        await using var sites = new Sites(new ReadOptions { LeasesMax = 2 });
        foreach (string key in (string[])["a", "b", "c"])
        {
            sites.Run($"GET {key}");
            sites.Advance(20);
        }

        Assert.AreEqual(2, sites.First.Reads.Grantor.Leases);
        sites.First.Runner.Run("SET a 1");
        sites.Advance(20);
        Assert.AreEqual("$1\r\n1\r\n", sites.Run("GET a"));
        Assert.AreEqual(4, sites.Copier.Reads.Holder.Asked);
    }

    [TestMethod]
    public async Task Holder_ThatCannotKeepUp_BeginsAnew()
    {
        await using var sites = new Sites(new ReadOptions { ChangesMax = 10, WindowBytes = 1 });
        sites.Run("SCARD s");
        sites.Loses = (from, message) => from == 3 && message.Bytes[0] == (byte)MessageKind.Taken;
        for (int i = 0; i < 50; i++)
        {
            sites.First.Runner.Run($"SADD s {i}");
        }

        sites.Advance(50);
        sites.Loses = static (_, _) => false;
        sites.Advance(500);
        Assert.AreEqual(":50\r\n", sites.Run("SCARD s"));
    }

    [TestMethod]
    public async Task BlockedCall_WakesWhenTheKeyChangesElsewhere_HoweverLate()
    {
        await using var sites = new Sites(new ReadOptions { LeaseMilliseconds = 1000, RenewBeforeMilliseconds = 200 });
        Task<string> read = sites.Copier.Runner.Connect().Start("XREAD BLOCK 0 STREAMS x 0");
        Task<string> pop = sites.Copier.Runner.Connect().Start("BLPOP l 0");
        sites.Advance(5000);
        Assert.IsFalse(read.IsCompleted || pop.IsCompleted);
        sites.Second.Runner.Run("XADD x 1-1 f v");
        sites.First.Runner.Run("RPUSH l e");
        sites.Advance(100);
        Assert.Contains("1-1", read.WaitAsync(TimeSpan.FromSeconds(10)).GetAwaiter().GetResult());
        Assert.AreEqual("*2\r\n$1\r\nl\r\n$1\r\ne\r\n", pop.WaitAsync(TimeSpan.FromSeconds(10)).GetAwaiter().GetResult());
        sites.Advance(100);
        Assert.AreEqual(":0\r\n", sites.Second.Runner.Run("LLEN l"));
    }

    [TestMethod]
    public async Task FlushAll_AnywhereEmptiesCopies_AndOwners()
    {
        await using var sites = new Sites();
        sites.First.Runner.Run("MSET a 1 b 2");
        sites.Run("MGET a b");
        sites.Second.Runner.Run("FLUSHALL");
        sites.Advance(100);
        Assert.AreEqual("*2\r\n$-1\r\n$-1\r\n", sites.Run("MGET a b"));
        sites.Run(sites.First.Runner.Connection, "MSET a 1 b 2");
        sites.Advance(100);
        Assert.AreEqual("*2\r\n$1\r\n1\r\n$1\r\n2\r\n", sites.Run("MGET a b"));
        sites.Run("FLUSHALL");
        sites.Advance(100);
        Assert.AreEqual("*2\r\n$-1\r\n$-1\r\n", sites.Run("MGET a b"));
        Assert.AreEqual("*2\r\n$-1\r\n$-1\r\n", sites.First.Runner.Run("MGET a b"));
        Assert.AreEqual("*2\r\n$-1\r\n$-1\r\n", sites.Second.Runner.Run("MGET a b"));
    }

    [TestMethod]
    public async Task FlushDatabase_WhereNothingIsHeld_EmptiesItAtTheOwners_AndNoOther()
    {
        await using var sites = new Sites();
        KeyspaceConnection other = sites.First.Runner.Connect();
        other.Database = 1;
        other.Run("SET a 1");
        sites.First.Runner.Run("MSET a 1 b 2");
        sites.Advance(100);
        sites.Run("GET a");

        sites.Run("FLUSHDB");

        Assert.AreEqual("$-1\r\n", sites.Run("GET a"));
        sites.Advance(100);
        Assert.AreEqual(":0\r\n", sites.First.Runner.Run("DBSIZE"));
        Assert.AreEqual(":1\r\n", other.Run("DBSIZE"));
    }

    [TestMethod]
    public async Task Keys_OfCopies_AreCountedAtTheirOwnersOnly()
    {
        await using var sites = new Sites();
        sites.First.Runner.Run("MSET a 1 b 2");
        sites.Run("MGET a b");
        Assert.AreEqual(2, sites.Copier.Copies);
        Assert.AreEqual(0, sites.Copier.Keyspace.KeyCount);
        Assert.AreEqual(":2\r\n", sites.Run("DBSIZE"));
        Assert.AreEqual("*1\r\n$1\r\na\r\n", sites.Run("KEYS a*"));
    }
}
