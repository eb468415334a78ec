using System.Text;
using Marekvs.Abstractions.Crdt;
using Marekvs.Modules.Strings;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Keys come out in the order of their deadlines, whatever was moved and taken out before.</summary>
[TestClass]
public sealed class DeadlineQueueTests
{
    [TestMethod]
    public void RandomSteps_AgainstASortedSet_TheSameIsFirst()
    {
        var random = new Random(3);
        var queue = new DeadlineQueue();
        var expected = new SortedSet<(long At, int Key)>();
        KeyEntry[] keys = [.. Enumerable.Range(0, 300).Select(i => new KeyEntry(Encoding.ASCII.GetBytes($"{i}"), (ulong)i, 0))];
        for (int step = 0; step < 20_000; step++)
        {
            int i = random.Next(keys.Length);
            expected.Remove((keys[i].QueuedAttention, i));
            if (random.Next(3) == 0)
            {
                queue.Remove(keys[i]);
            }
            else
            {
                long at = random.Next(1000);
                queue.Put(keys[i], at);
                expected.Add((at, i));
            }

            Assert.AreEqual(expected.Count, queue.Count);
            Assert.AreEqual(expected.Count == 0 ? Cell.NoDeadline : expected.Min.At, queue.First?.QueuedAttention ?? Cell.NoDeadline);
        }
    }

    /// <summary>INFO in a transaction asks for the estimate while keys are held, and another call may wait for those.</summary>
    [TestMethod]
    [Timeout(60_000)]
    public async Task Estimate_WithinACall_WaitsForNobody()
    {
        await using var runner = new KeyspaceRunner(new RunnerSettings(Shards: 2), new SortedStore(), new StringsModule());
        runner.Run("SET one value EX 100");
        runner.Run("SET other value EX 100");
        using var isHeld = new ManualResetEventSlim();
        using var isAsked = new ManualResetEventSlim();
        Task holder = Task.Factory.StartNew(
            () =>
            {
                lock (runner.Keyspace.Data.Shards[0].Lock)
                {
                    isHeld.Set();
                    isAsked.Wait();
                }
            },
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        isHeld.Wait();
        lock (runner.Keyspace.Data.Shards[1].Lock)
        {
            Assert.IsLessThanOrEqualTo(100_000, runner.Keyspace.EstimateTimeToLive());
        }

        isAsked.Set();
        await holder;
    }

    [TestMethod]
    public async Task Keys_ThatLeaveMemory_LeaveTheQueue()
    {
        await using var runner = new KeyspaceRunner(new StringsModule());
        for (int i = 0; i < 1000; i++)
        {
            runner.Run($"SET key:{i} {new string('v', KeyBlock.CompactBytesMax)} EX 1000");
        }

        Assert.AreEqual(1000, runner.Keyspace.Data.Shards.Sum(shard => shard.Deadlines.Count));
        await runner.Keyspace.ReloadAsync();
        Assert.AreEqual(0, runner.Keyspace.Data.Shards.Sum(shard => shard.Deadlines.Count));
    }
}
