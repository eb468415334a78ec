using Marekvs.Abstractions.Storage;
using Marekvs.Modules.Hashes;
using Marekvs.Modules.Keys;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Small collections are one row of the store, and others a row for each element, whatever comes in between.</summary>
[TestClass]
public sealed class BundleTests
{
    private const int BundledMax = 4;
    private const int Fields = 7;

    [TestMethod]
    public async Task Collection_ThatGrowsAndShrinks_IsInOneFormAtATime()
    {
        await using KeyspaceRunner runner = Open(packsEagerly: false);
        (string Command, int Rows)[] steps =
            [("HSET k a 1 b 2", 1), ("HSET k c 3 d 4 e 5", 6), ("HDEL k a b", 1), ("EXPIRE k 100", 1), ("DEL k", 0)];
        foreach ((string command, int rows) in steps)
        {
            runner.Run(command);
            await runner.Keyspace.CheckpointAsync();
            Assert.AreEqual(rows, CountRecords(runner.Store), command);
        }
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(1, false)]
    [DataRow(2, false)]
    [DataRow(3, true)]
    [DataRow(4, true)]
    public async Task Hash_ChangedWhileTheStoreRefusesOrWaits_IsReadBackAsItWas(int seed, bool packsEagerly)
    {
        await using KeyspaceRunner runner = Open(packsEagerly);
        var random = new Random(seed);
        var model = new Dictionary<string, string>();
        var store = (SortedStore)runner.Store;
        for (int step = 0; step < 1500; step++)
        {
            Change(runner, model, random);
            (store.FailsCommits, store.HoldsCommits) = (random.Next(3) == 0, true);
            Task checkpoint = runner.Keyspace.CheckpointAsync();
            Assert.IsTrue(SpinWait.SpinUntil(() => store.IsHoldingCommit || checkpoint.IsCompleted, Eventually.Patience));
            if (runner.Keyspace.Data.Shards[0].ResidentKeys > 0 && random.Next(2) == 0)
            {
                Change(runner, model, random);
            }

            store.HoldsCommits = false;
            await (store.FailsCommits ? Assert.ThrowsExactlyAsync<StorageException>(() => checkpoint) : checkpoint);
            if (random.Next(2) == 0)
            {
                runner.Keyspace.Data.Memory.DropClean();
            }

            Assert.AreEqual($":{model.Count}\r\n", runner.Run("HLEN k"), $"step {step}");
            foreach (string field in Enumerable.Range(0, Fields).Select(i => $"f{i}"))
            {
                string expected = model.TryGetValue(field, out string? value) ? $"${value.Length}\r\n{value}\r\n" : "$-1\r\n";
                Assert.AreEqual(expected, runner.Run($"HGET k {field}"), $"step {step}: {field}");
            }
        }

        store.FailsCommits = false;
        runner.Run("DEL k");
        await runner.Keyspace.CheckpointAsync();
        Assert.AreEqual(0, CountRecords(store));
    }

    private static KeyspaceRunner Open(bool packsEagerly) => new(
        new RunnerSettings(Shards: 1, ResidentElementsMax: BundledMax, PacksEagerly: packsEagerly), new SortedStore(),
        new HashesModule(), new KeysModule());

    private static void Change(KeyspaceRunner runner, Dictionary<string, string> model, Random random)
    {
        for (int left = random.Next(1, 4); left > 0; left--)
        {
            string field = $"f{random.Next(Fields)}";
            switch (random.Next(20))
            {
                case < 11:
                    // A long value fits no packed block.
                    model[field] = $"{random.Next()}".PadLeft(random.Next(12) == 0 ? 2 * PackedElements.ElementBytesMax : 0, 'v');
                    runner.Run($"HSET k {field} {model[field]}");
                    break;
                case < 18:
                    model.Remove(field);
                    runner.Run($"HDEL k {field}");
                    break;
                case 18:
                    runner.Run("EXPIRE k 1000");
                    break;
                default:
                    model.Clear();
                    runner.Run("DEL k");
                    break;
            }
        }

        // Packs what was written.
        runner.Run("DEL other");
    }

    private static int CountRecords(IStore store)
    {
        using IStoreScan scan = store.Scan([StorageKeys.Heads], [StorageKeys.Slices]);
        int rows = 0;
        while (scan.MoveNext())
        {
            rows++;
        }

        return rows;
    }
}
