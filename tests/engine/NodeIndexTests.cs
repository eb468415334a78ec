using System.Text;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Strings;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>The node-wide rows and the key filter of a change subscriber.</summary>
[TestClass]
public sealed class NodeIndexTests : IAsyncDisposable, IChangeSubscriber
{
    private readonly ModuleServices _services = new();
    private readonly List<string> _seen = [];
    private KeyspaceRunner _runner = null!;
    private bool _fails;

    string IChangeSubscriber.Name => "values";

    bool IChangeSubscriber.FollowsAllKeys => false;

    private INodeIndex Index => _services.FindNodeIndex("values")!;

    private SortedStore Store => (SortedStore)_runner.Store;

    public ValueTask DisposeAsync() => _runner.DisposeAsync();

    [TestInitialize]
    public async Task StartAsync()
    {
        Assert.IsEmpty(_services.Register([this]));
        _runner = new KeyspaceRunner(new RunnerSettings { RunsInline = true, Modules = _services }, new SortedStore(), new StringsModule(), new KeysModule(), new FlushModule());
        await _services.StartAsync(CancellationToken.None);
    }

    [TestMethod]
    public async Task Filter_ChoosesTheKeys_AlsoDuringReplay()
    {
        Assert.AreEqual("", await DeliveredAsync("SET a:old 1", "SET b 1"));
        Index.Follow(space: 0, [Bytes("a:")]);
        Assert.AreEqual("a:1", await DeliveredAsync("SET a:1 1", "SET b 2", "SET a:1 2"));
        Assert.AreEqual("a:1", await DeliveredAsync("MOVE a:1 1"));
        Assert.Contains("a:old", Index.ListKeys(space: 0, KeyAddress.PartitionOf("a:old"u8)).Select(Text));

        await _runner.Keyspace.CheckpointAsync();
        _runner.Run("MSET a:2 1 b 3");
        await RestartAsync();
        Assert.AreEqual("a:2", await DeliveredAsync());
    }

    [TestMethod]
    public async Task Flush_ResetsPartitions_WhoseKeysWereOnlyListed()
    {
        _runner.Run("SET a:old 1");
        Index.Follow(space: 0, [Bytes("a:")]);
        Index.Write([new(Bytes("a:old"), Bytes("1"))]);
        await DeliveredAsync("FLUSHALL");
        Assert.IsNull(Index.Find("a:old"u8));
    }

    [TestMethod]
    public async Task CatchUp_WhileTheSubscriberFails_IsAnError()
    {
        Index.Follow(space: 0, [[]]);
        _fails = true;
        await Assert.ThrowsExactlyAsync<QueryException>(() => DeliveredAsync("SET k v"));
        _fails = false;
        Assert.AreEqual("k", await DeliveredAsync());
    }

    [TestMethod]
    [DataRow(1)]
    [DataRow(2)]
    public async Task RandomWrites_WithFailedCheckpointsAndCrashes_EndUpInTheRows(int seed)
    {
        var random = new Random(seed);
        Index.Follow(space: 0, [[]]);
        await _runner.Keyspace.CheckpointAsync();
        for (int round = 0; round < 30; round++)
        {
            for (int i = 0; i < 60; i++)
            {
                _runner.Run(random.Next(3) == 0 ? $"DEL k{random.Next(100)}" : $"SET k{random.Next(100)} {round}.{i}");
                if (random.Next(15) == 0)
                {
                    _runner.Advance(2_000);
                    Store.FailsCommits = random.Next(3) == 0;
                    await _runner.Keyspace.TickAsync();
                    Store.FailsCommits = false;
                }
            }

            await (round % 3 == 0 ? RestartAsync() : Task.CompletedTask);
            await DeliveredAsync();
            List<string> expected = [];
            foreach (string name in Enumerable.Range(0, 100).Select(static i => $"k{i}").Order(StringComparer.Ordinal))
            {
                byte[]? value = await ValueOfAsync(Bytes(name));
                CollectionAssert.AreEqual(value, Index.Find(Bytes(name)));
                expected.AddRange(value is null ? [] : [$"{name}={Text(value)}"]);
            }

            Assert.AreEqual(string.Join(' ', expected), string.Join(' ', Index.Scan([], []).Select(static row => $"{Text(row.Key)}={Text(row.Value)}")));
        }
    }

    [TestMethod]
    public async Task Discard_RemovesStoredAndUnsavedRows()
    {
        Index.Write([new(Bytes("a1"), []), new(Bytes("b"), [])]);
        await _runner.Keyspace.CheckpointAsync();
        Index.Write([new(Bytes("a2"), [])]);
        Index.Discard(Bytes("a"), Bytes("b"));
        await _runner.Keyspace.CheckpointAsync();
        Assert.AreEqual("b", Text(Index.Scan([], []).Single().Key));
    }

    /// <summary>Keeps each key's value in a row of the same name.</summary>
    async ValueTask IChangeSubscriber.OnChangesAsync(IChangeBatch batch, CancellationToken stopping)
    {
        IEnumerable<byte[]> known = batch.IsReset ? Index.Scan([], []).Select(static row => row.Key).Where(name => KeyAddress.PartitionOf(name) == batch.Partition) : [];
        foreach (byte[] name in _fails ? throw new InvalidOperationException("planted") : known.Concat(batch.Keys.Select(static key => key.Name)))
        {
            _seen.Add(Text(name));
            Index.Write([new(name, await ValueOfAsync(name))]);
        }
    }

    private static byte[] Bytes(string text) => Encoding.ASCII.GetBytes(text);

    private static string Text(byte[] bytes) => Encoding.ASCII.GetString(bytes);

    private ValueTask<byte[]?> ValueOfAsync(byte[] name) => Index.ReadKeyAsync(
        space: 0, name, static key => key.Type is { } type && key.TryGet(type.Kind, [], out ElementValue value) ? value.Payload.ToArray() : null, CancellationToken.None);

    private async Task RestartAsync()
    {
        await _runner.CrashAsync();
        await _services.StartAsync(CancellationToken.None);
    }

    private async Task<string> DeliveredAsync(params string[] commands)
    {
        _seen.Clear();
        Array.ForEach(commands, command => _runner.Run(command));
        await Index.CatchUpAsync(CancellationToken.None);
        return string.Join(' ', _seen.Order(StringComparer.Ordinal));
    }
}
