using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>A node answers from copies of keys it does not hold, and writes upon them, as if it held them.</summary>
[TestClass]
public sealed class KeyCopiesTests
{
    [TestMethod]
    public async Task Read_KeyThatIsNotHeld_IsBroughtInOnce()
    {
        await using var sites = new Sites(2);
        var leases = new FakeLeases(copier: sites.B, owner: sites.A);
        sites.A.Run("SET k v");
        Assert.AreEqual("$1\r\nv\r\n", leases.Run("GET k"));
        Assert.AreEqual("$1\r\nv\r\n", leases.Run("GET k"));
        Assert.AreEqual(1, leases.Asked);
        Assert.AreEqual(1, sites.B.Keyspace.Statistics.FetchingCalls);
    }

    [TestMethod]
    public async Task Read_KeyThatIsNowhere_IsLeasedToo()
    {
        await using var sites = new Sites(2);
        var leases = new FakeLeases(sites.B, sites.A);
        Assert.AreEqual("$-1\r\n", leases.Run("GET k"));
        Assert.AreEqual("$-1\r\n", leases.Run("GET k"));
        Assert.AreEqual(1, leases.Asked);
    }

    [TestMethod]
    public async Task Read_ManyKeys_AreAskedForTogether()
    {
        await using var sites = new Sites(2);
        var leases = new FakeLeases(sites.B, sites.A);
        sites.A.Run("MSET a 1 b 2");
        Assert.AreEqual("*3\r\n$1\r\n1\r\n$1\r\n2\r\n$-1\r\n", leases.Run("MGET a b c"));
        Assert.AreEqual(1, leases.Asked);
        CollectionAssert.AreEquivalent(new[] { "a", "b", "c" }, leases.LastAsked.ToArray());
    }

    [TestMethod]
    public async Task Write_UponACopy_CountsAndReplacesWhatTheOwnerHas()
    {
        await using var sites = new Sites(2);
        var leases = new FakeLeases(sites.B, sites.A);
        sites.A.Run("INCRBY n 3");
        sites.A.Run("INCRBY m 3");
        Assert.AreEqual(":4\r\n", leases.Run("INCR n"));
        Assert.AreEqual("+OK\r\n", leases.Run("SET m 10 PX 5000"));
        leases.Ship();
        Assert.AreEqual("$1\r\n4\r\n", sites.A.Run("GET n"));
        Assert.AreEqual("$2\r\n10\r\n", sites.A.Run("GET m"));
        Assert.AreEqual(":5000\r\n", sites.A.Run("PTTL m"));
    }

    [TestMethod]
    public async Task Removal_TheOwnerHasNotHeardOf_IsNotUndoneByWhatItSends()
    {
        await using var sites = new Sites(2);
        var leases = new FakeLeases(sites.B, sites.A);
        leases.Run("BAG.PUT bag own 1");
        leases.Ship();
        sites.A.Run("BAG.PUT bag other 1");
        leases.Forward();
        leases.Run("BAG.REMOVE bag own");
        leases.Run("BAG.REMOVE bag other");
        leases.Copy(Named("bag"));
        Assert.AreEqual("*0\r\n", leases.Run("BAG.NAMES bag"));
        leases.Ship();
        Assert.AreEqual("*0\r\n", sites.A.Run("BAG.NAMES bag"));
    }

    /// <summary>Where the journal does not reach the owner, the copy is all that tells of it.</summary>
    [TestMethod]
    [DataRow("DEL bag", "", false)]
    [DataRow("DEL bag", "", true)]
    [DataRow("RENAME bag other", "", false)]
    [DataRow("SET bag v", "DEL bag", false)]
    [DataRow("BAG.REMOVE bag x", "FLUSHALL", false)]
    [DataRow("BAG.REMOVE bag x", "FLUSHDB", false)]
    [DataRow("BAG.REMOVE bag x", "FLUSHALL", true)]
    public async Task Emptying_TheOwnerHasNotHeardOf_IsRememberedUntilItHas(string first, string second, bool restarts)
    {
        await using var sites = new Sites(2);
        var leases = new FakeLeases(sites.B, sites.A);
        sites.A.Run("BAG.PUT bag x 1");
        leases.Run(first);
        if (second.Length > 0)
        {
            leases.Run(second);
        }

        if (restarts)
        {
            await sites.B.ReopenAsync();
            leases = new FakeLeases(sites.B, sites.A, isHolding: true);
        }

        await sites.B.Keyspace.TickAsync();
        leases.Copy(Named("bag"));
        Assert.AreEqual(":0\r\n", leases.Run("EXISTS bag"));

        leases.Ship();
        await sites.B.Keyspace.TickAsync();
        Assert.AreEqual(0, sites.B.Keyspace.Data.Tombstones.Count);
    }

    [TestMethod]
    [DataRow("{k}other", true)]
    [DataRow("k", false)]
    public async Task Drop_OfACopyThatLeavesMemory_WaitsOnlyForItsOwnWrites(string writtenLater, bool goes)
    {
        await using var sites = new Sites(2);
        var leases = new FakeLeases(sites.B, sites.A);
        (ushort partition, byte[] name) = Named("k");
        leases.Run("SET k v");
        await sites.B.Keyspace.ReloadAsync();
        Assert.IsFalse(Sites.Of(sites.B).Copies.MayDrop(partition, name));

        leases.Ship();
        leases.Run($"SET {writtenLater} w");
        await sites.B.Keyspace.ReloadAsync();
        Assert.AreEqual(goes, Sites.Of(sites.B).Copies.MayDrop(partition, name));
        Assert.AreEqual(goes, Sites.Of(sites.B).Copies.TryDrop(partition, name));
    }

    [TestMethod]
    public async Task Removal_AllOwnersKnow_LeavesNothingBehind()
    {
        await using var sites = new Sites(2);
        var leases = new FakeLeases(sites.B, sites.A);
        sites.A.Run("BAG.PUT bag x 1");
        sites.A.Run("BAG.PUT bag y 1");
        leases.Run("BAG.REMOVE bag x");
        await sites.B.Keyspace.TickAsync();
        Assert.AreEqual(1, sites.B.Keyspace.Data.Tombstones.Count);
        leases.Ship();
        await sites.B.Keyspace.TickAsync();
        Assert.AreEqual(0, sites.B.Keyspace.Data.Tombstones.Count);
        Assert.AreEqual("*1\r\n$1\r\ny\r\n", leases.Run("BAG.NAMES bag"));
    }

    [TestMethod]
    public async Task Delete_UponACopy_TakesWhatOthersPutThere()
    {
        await using var sites = new Sites(2);
        var leases = new FakeLeases(sites.B, sites.A);
        for (int i = 0; i < 20; i++)
        {
            sites.A.Run($"BAG.PUT bag n{i} 1");
        }

        Assert.AreEqual(":1\r\n", leases.Run("DEL bag"));
        sites.A.Run("BAG.PUT bag unseen 1");
        leases.Ship();
        Assert.AreEqual("*1\r\n$6\r\nunseen\r\n", sites.A.Run("BAG.NAMES bag"));
    }

    [TestMethod]
    public async Task Forward_WhateverHappensAtTheOwner_TheCopyFollows()
    {
        await using var sites = new Sites(2);
        var leases = new FakeLeases(sites.B, sites.A);
        leases.Run("BAG.NAMES bag");
        leases.Run("GET s");
        sites.A.Run("BAG.PUT bag x 1");
        sites.A.Run("SET s 1");
        leases.Forward();
        Assert.AreEqual("*1\r\n$1\r\nx\r\n", leases.Run("BAG.NAMES bag"));
        sites.A.Run("DEL bag s");
        sites.A.Run("BAG.PUT bag y 1");
        leases.Forward();
        Assert.AreEqual("*1\r\n$1\r\ny\r\n", leases.Run("BAG.NAMES bag"));
        Assert.AreEqual("$-1\r\n", leases.Run("GET s"));
        Assert.AreEqual(2, leases.Asked);
    }

    [TestMethod]
    public async Task Forward_AKeySomebodyWaitsFor_WakesTheCall()
    {
        await using var sites = new Sites(2);
        var leases = new FakeLeases(sites.B, sites.A);
        leases.Run("BAG.NAMES bag");
        Task<string> taken = sites.B.Connect().Start("BAG.TAKE bag 0");
        Assert.IsTrue(Sites.Of(sites.B).Copies.IsAwaited(Named("bag").Partition, "bag"u8));
        sites.A.Run("BAG.PUT bag x 1");
        leases.Forward();
        Assert.AreEqual("$1\r\nx\r\n", await taken.WaitAsync(Eventually.Patience));
        leases.Ship();
        Assert.AreEqual("*0\r\n", sites.A.Run("BAG.NAMES bag"));
    }

    [TestMethod]
    public async Task Drop_WritesOwnersLack_AreKept()
    {
        await using var sites = new Sites(2);
        var leases = new FakeLeases(sites.B, sites.A);
        leases.Run("SET k 1");
        KeyName key = Named("k");
        IKeyCopies copies = Sites.Of(sites.B).Copies;
        Assert.IsFalse(copies.TryDrop(key.Partition, key.Name));
        leases.Ship();
        Assert.IsTrue(copies.TryDrop(key.Partition, key.Name));
        Assert.AreEqual(0, sites.B.Keyspace.KeyCount);
        Assert.AreEqual("$1\r\n1\r\n", sites.A.Run("GET k"));
        leases.Lapse();
        Assert.AreEqual("$1\r\n1\r\n", leases.Run("GET k"));
    }

    [TestMethod]
    public async Task Drop_CounterAndBagBroughtInAgain_GoOnWhereTheyWere()
    {
        await using var sites = new Sites(2);
        var leases = new FakeLeases(sites.B, sites.A);
        IKeyCopies copies = Sites.Of(sites.B).Copies;
        for (int i = 1; i <= 3; i++)
        {
            Assert.AreEqual($":{i}\r\n", leases.Run("INCR n"));
            Assert.AreEqual(":1\r\n", leases.Run($"BAG.PUT bag x{i} 1"));
            Assert.AreEqual($":{i}\r\n", leases.Run("BAG.COUNT bag"));
            leases.Ship();
            await sites.B.Keyspace.CheckpointAsync();
            foreach (KeyName key in (KeyName[])[Named("n"), Named("bag")])
            {
                Assert.HasCount(1, copies.EnumerateCopies(key.Partition));
                Assert.IsTrue(copies.TryDrop(key.Partition, key.Name));
                Assert.IsTrue(copies.DroppedThrough(key.Partition) > default(Abstractions.Crdt.Stamp));
            }

            await sites.B.Keyspace.CheckpointAsync();
            Assert.IsEmpty(copies.EnumerateCopies(Named("n").Partition));
            leases.Lapse();
        }

        Assert.AreEqual("$1\r\n3\r\n", sites.A.Run("GET n"));
        Assert.AreEqual(":3\r\n", sites.A.Run("BAG.COUNT bag"));
    }

    [TestMethod]
    public async Task Hash_OfACopy_IsTheOwners()
    {
        await using var sites = new Sites(2);
        var leases = new FakeLeases(sites.B, sites.A);
        KeyName key = Named("bag");
        sites.A.Run("BAG.PUT bag x 1");
        sites.A.Run("BAG.ADD bag n 5");
        leases.Run("BAG.NAMES bag");
        ulong hash = Sites.Of(sites.A).Copies.HashOf(key.Partition, key.Name);
        Assert.AreEqual(hash, Sites.Of(sites.B).Copies.HashOf(key.Partition, key.Name));
        sites.A.Run("BAG.ADD bag n 1");
        Assert.AreNotEqual(hash, Sites.Of(sites.A).Copies.HashOf(key.Partition, key.Name));
    }

    [TestMethod]
    public async Task Transaction_KeysOfManyPartitions_AreBroughtInFirst()
    {
        await using var sites = new Sites(2);
        var leases = new FakeLeases(sites.B, sites.A);
        sites.A.Run("MSET a 1 b 2");
        var transaction = new Transaction();
        WaitOrderTests.Add(transaction, sites.B, "INCR a");
        WaitOrderTests.Add(transaction, sites.B, "INCR b");
        WaitOrderTests.Add(transaction, sites.B, "GET c");
        var ticket = new CallTicket();
        var writer = new RespWriter();
        Keyspace keyspace = sites.B.Keyspace;
        Assert.AreEqual(ExecuteOutcome.Parked, keyspace.Execute(transaction, sites.B.Connection, writer, ticket));
        leases.Serve();
        await ticket.WhenReady();
        Assert.AreEqual(ExecuteOutcome.Parked, keyspace.Execute(transaction, sites.B.Connection, writer, ticket), "for its fence");
        await ticket.WhenReady();
        Assert.AreEqual(ExecuteOutcome.Done, keyspace.Execute(transaction, sites.B.Connection, writer, ticket));
        Assert.AreEqual("*3\r\n:2\r\n:3\r\n$-1\r\n", Encoding.Latin1.GetString(writer.Written));
        Assert.AreEqual(1, leases.Asked);
        CollectionAssert.AreEquivalent(new[] { "a", "b", "c" }, leases.LastAsked.ToArray());
        leases.Ship();
        Assert.AreEqual("*2\r\n$1\r\n2\r\n$1\r\n3\r\n", sites.A.Run("MGET a b"));
    }

    [TestMethod]
    public async Task ReadAhead_OfWhatIsLargerThanMemory_HasOtherThreadsReadIt()
    {
        await using var sites = new Sites(1, new RunnerSettings(ResidentElementsMax: 10));
        sites.A.Run("SET k v");
        for (int i = 0; i < 100; i++)
        {
            sites.A.Run($"BAG.PUT bag n{i} 1");
        }

        await sites.A.Keyspace.ReloadAsync();
        var store = (SortedStore)sites.A.Store;
        Assert.AreEqual(0, await ReadAheadAsync(Sites.Of(sites.A).Copies, "k", store));
        Assert.IsInRange(10, 50, await ReadAheadAsync(Sites.Of(sites.A).Copies, "bag", store));
    }

    /// <summary>A caller that disposed the keyspace on such a thread would wait for that thread, and so for itself.</summary>
    [TestMethod]
    [DataRow("list")]
    [DataRow("read ahead")]
    [DataRow("trim")]
    public async Task BackgroundRead_DoesNotResumeItsCaller_OnTheReaderThread(string read)
    {
        await using var sites = new Sites(1, new RunnerSettings(ResidentElementsMax: 10));
        for (int i = 0; i < 100; i++)
        {
            sites.A.Run($"BAG.PUT bag n{i} 1");
        }

        await sites.A.Keyspace.ReloadAsync();
        (IKeyCopies copies, KeyName key) = (Sites.Of(sites.A).Copies, Named("bag"));
        var arrival = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using KeptKey kept = copies.Keep(key.Partition, key.Name, arrival.SetResult);
        await arrival.Task;

        // The read cannot end before the continuation is attached.
        using var attached = new ManualResetEventSlim();
        Thread? reader = null;
        bool hold()
        {
            reader = Thread.CurrentThread;
            attached.Wait();
            return false;
        }

        ((SortedStore)sites.A.Store).AfterScanOpened = () => hold();
        Task pending = read switch
        {
            "list" => copies.ListAsync(new KeyQuery(Space: 0, PartitionSet.All, From: 0, Limit: 100, [(byte)'*']), static () => { }),
            "trim" => copies.TrimAsync(key, hold, static () => { }),
            _ => copies.ReadAhead(key.Partition, key.Name, from: [], bytesMax: 1000, static () => { }),
        };
        Task<Thread> resumed = pending.ContinueWith(
            static _ => Thread.CurrentThread, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        attached.Set();

        Thread caller = await resumed;
        Assert.IsNotNull(reader);
        Assert.AreNotSame(reader, caller);
    }

    /// <summary>Reads the beginning of a key that is on disk.</summary>
    /// <returns>How many rows were read after the key itself was here.</returns>
    private static async Task<long> ReadAheadAsync(IKeyCopies copies, string name, SortedStore store)
    {
        KeyName key = Named(name);
        var arrival = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using KeptKey kept = copies.Keep(key.Partition, key.Name, arrival.SetResult);
        await arrival.Task;
        long before = store.RowsRead;
        await copies.ReadAhead(key.Partition, key.Name, from: [], bytesMax: 1000, static () => { });
        return store.RowsRead - before;
    }

    private static KeyName Named(string name)
    {
        byte[] bytes = Encoding.Latin1.GetBytes(name);
        return new KeyName(KeyAddress.PartitionOf(bytes), bytes);
    }
}
