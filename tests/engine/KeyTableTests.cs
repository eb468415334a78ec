using System.Text;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Strings;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>The index, with entries and blocks mixed. All keys share a hash tag, so one slice grows large.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class KeyTableTests : IAsyncDisposable
{
    private const int Keys = 10_000;

    private static readonly ushort Partition = KeyspaceData.PartitionOf("t"u8);

    private readonly KeyspaceRunner _runner = new(new RunnerSettings(Shards: 1), new SortedStore(), new StringsModule(), new KeysModule());

    private KeyspaceData Data => _runner.Keyspace.Data;

    private Shard Shard => Data.Shards[0];

    public ValueTask DisposeAsync() => _runner.DisposeAsync();

    [TestMethod]
    [DataRow(1)]
    [DataRow(2)]
    public async Task Keys_ThroughRandomChangesOfForm_MatchAModel(int seed)
    {
        var random = new Random(seed);
        var model = new Dictionary<int, string>();
        var store = (SortedStore)_runner.Store;
        for (int round = 0; round < 30; round++)
        {
            Data.Packing.IsEager = random.Next(3) > 0;
            for (int i = 0; i < 500; i++)
            {
                int key = random.Next(1500);
                model.Remove(key);
                _runner.Run(random.Next(4) == 0 ? $"DEL {{t}}{key}" : $"SET {{t}}{key} {model[key] = new string('v', random.Next(1, 300))}");
            }

            if (store.FailsCommits = random.Next(4) == 0)
            {
                await Assert.ThrowsAsync<Abstractions.Storage.StorageException>(() => _runner.Keyspace.CheckpointAsync());
            }
            else if (random.Next(2) == 0)
            {
                await _runner.Keyspace.CheckpointAsync();
            }

            Data.Packing.PackIdle(random.Next(2) * long.MaxValue);
            if (random.Next(3) == 0)
            {
                Data.Memory.DropClean();
            }

            KeyEntry[] live = Array.FindAll(Shard.Table.Entries.ToArray(), static entry => !entry.IsDropped);
            Assert.AreEqual(model.Count, Shard.Table.Counts.Cold + Shard.PackedKeys + live.Count(static entry => entry.IsCounted));
            Assert.AreEqual(Shard.Blocks.Bytes + live.Sum(static entry => entry.Cost), Shard.ResidentBytes);
        }

        store.FailsCommits = false;
        await _runner.Keyspace.CheckpointAsync();
        Data.Memory.DropClean();
        Assert.AreEqual((0, 0, 0), (Shard.ResidentKeys, Shard.DirtyBlockBytes, Data.DirtyKeys));
        for (int key = 0; key < 1500; key++)
        {
            Assert.AreEqual(model.TryGetValue(key, out string? value) ? $"${value.Length}\r\n{value}\r\n" : "$-1\r\n", _runner.Run($"GET {{t}}{key}"));
        }
    }

    [TestMethod]
    public void Find_SameHash_TellsNamesApart()
    {
        var first = new KeyEntry([1], 42, 0);
        var second = new KeyEntry([2], 42, 0);
        Shard.Add(first);
        Shard.Add(second);
        Assert.AreSame(first, Shard.Table.Find(42, [1]));
        Assert.AreSame(second, Shard.Table.Find(42, [2]));
        Assert.IsNull(Shard.Table.Find(42, [3]));
    }

    [TestMethod]
    public void Compaction_AfterMostKeysAreDeleted_KeepsTheOthers()
    {
        string padding = new('v', 500);
        Each(i => $"SET {{t}}{i} {i:D5}{padding}");
        Each(static i => i % 10 == 0 ? "DEL none" : $"DEL {{t}}{i}");
        Assert.IsTrue(Shard.TryCompact());
        for (int i = 0; i < Keys; i += 10)
        {
            Assert.AreEqual($"$505\r\n{i:D5}{padding}\r\n", _runner.Run($"GET {{t}}{i}"));
        }
    }

    [TestMethod]
    public async Task Prefetch_WithoutTheLockWhileTheIndexChanges_DoesNotThrow()
    {
        using var isOver = new CancellationTokenSource();
        Task prefetcher = Task.Run(() =>
        {
            var ahead = new KeysAhead(Data);
            for (int i = 0; !isOver.IsCancellationRequested; i++)
            {
                ahead.Add(Encoding.ASCII.GetBytes($"{{t}}{i % Keys}"));
            }
        });
        for (int round = 0; round < 3; round++)
        {
            Each(static i => $"SET {{t}}{i} v");
            Each(static i => $"DEL {{t}}{i}");
        }

        await isOver.CancelAsync();
        await prefetcher;
        Assert.HasCount(1, Data.Indexes.Find(0, Partition)!.Pages);
    }

    [TestMethod]
    public void Collect_WhilePagesSplit_VisitsEachStayingKeyOnce()
    {
        Each(static i => $"SET {{t}}{i} v");
        var seen = new HashSet<ulong>();
        for (ulong from = KeyHash.FirstOf(Partition), to; from < KeyHash.FirstOf(Partition + 1); from = to)
        {
            (List<KeyEntry> entries, List<(ulong Hash, uint Block)> blocks) = ([], []);
            to = Shard.Table.Collect(0, from, entries, blocks);
            foreach (ulong hash in entries.Select(static entry => entry.Hash).Concat(blocks.Select(static key => key.Hash)))
            {
                Assert.IsTrue(hash >= from && hash < to && seen.Add(hash));
            }

            _runner.Run($"MSET {string.Join(' ', Enumerable.Range(0, 10).Select(i => $"{{t}}{from}:{i} v"))}");
        }

        Assert.IsTrue(seen.IsSupersetOf(Enumerable.Range(0, Keys).Select(i => Data.HashOf(Encoding.ASCII.GetBytes($"{{t}}{i}")))));
    }

    [TestMethod]
    public void Detach_HidesTheSliceAtOnce_AndFreesItLater()
    {
        Each(static i => $"SET {{t}}{i} v EX 100");
        KeyEntry entry = Shard.Find(Data.HashOf("{t}0"u8), "{t}0"u8)!;
        Shard.Detach(0, Partition);
        Assert.AreEqual((true, 0, 0, 0), (entry.IsDropped, Shard.ResidentKeys, Shard.ResidentBytes, Data.DirtyKeys));
        Assert.IsGreaterThan(0, Shard.Blocks.Bytes);

        _runner.Run("SET {t}1 new");
        Data.Packing.PackIdle(0);
        Assert.AreEqual(Shard.ResidentBytes, Shard.Blocks.Bytes + Shard.Table.Entries.ToArray().Sum(static left => left.Cost));
        Assert.AreEqual((0, 1), (Shard.Deadlines.Count, Shard.Table.Slices.Count));
        Assert.AreEqual("*2\r\n$3\r\nnew\r\n$-1\r\n", _runner.Run("MGET {t}1 {t}2"));
    }

    [TestMethod]
    public async Task Shard_OfMany_BorrowsUnusedMemoryAndReturnsIt()
    {
        const int Bound = 4 << 20;
        await using var runner = new KeyspaceRunner(new RunnerSettings(Shards: 16, MemoryMax: Bound), new SortedStore(), new StringsModule());
        KeyspaceData data = runner.Keyspace.Data;
        string value = new('v', 1000);
        Enumerable.Range(0, 1000).ToList().ForEach(i => runner.Run($"SET {{t}}{i} {value}"));
        await runner.Keyspace.CheckpointAsync();
        Assert.IsFalse(data.HasColdKeys);

        Enumerable.Range(0, 5000).ToList().ForEach(i => runner.Run($"SET {i} {value}"));
        await runner.Keyspace.CheckpointAsync();
        Assert.IsLessThan(Bound / 8, data.ShardOf(Partition).ResidentBytes);
        Assert.IsLessThan(Bound / 4 * 5, runner.Keyspace.Statistics.ResidentBytes);
    }

    private void Each(Func<int, string> command) => Enumerable.Range(0, Keys).ToList().ForEach(i => _runner.Run(command(i)));
}
