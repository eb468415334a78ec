using System.Text;
using Marekvs.Abstractions.Records;
using Marekvs.Testing;

namespace Marekvs.Cluster.Tests.Applying;

/// <summary>Two sharded nodes with real threads. On one, a thread holds a lock shard while it waits for the store.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class StalledShardTests : IAsyncDisposable
{
    private const int StalledShard = 1;
    private const int FreeShard = 0;

    private readonly ThreadedNode _stalled = new(1) { IsSharded = true };
    private readonly ThreadedNode _peer = new(2) { IsSharded = true };
    private int _keys;

    public async ValueTask DisposeAsync()
    {
        await _stalled.DisposeAsync();
        await _peer.DisposeAsync();
    }

    [TestMethod]
    public async Task RequestsForAStalledShard_ArePostponed_WhileOtherShardsAreServed()
    {
        await FormAsync();
        (string fetched, string counter) = (KeyOf(_stalled, StalledShard), KeyOf(_stalled, StalledShard));
        (string source, string destination) = (KeyOf(_peer, FreeShard), KeyOf(_stalled, StalledShard));
        _stalled.Run($"SADD {fetched} a b");
        _peer.Run($"SADD {source} a");

        // The migration restarts a stream, which needs a pause of all applies.
        await Eventually.HoldsAsync("both streams run", () => _stalled.Has(_peer) && _peer.Has(_stalled));

        await AssertPostponedAsync("a fetch", ":2\r\n", () => _peer.Runner.Connect().Start($"SCARD {fetched}"));
        await AssertPostponedAsync("a forwarded command", ":1\r\n", () => _peer.ForwardAsync(_stalled, $"INCR {counter}"));
        await AssertPostponedAsync("a lock", ":1\r\n", () => _peer.Runner.Connect().Start($"SMOVE {source} {destination} a"));
        Assert.IsEmpty(_stalled.Violations);
    }

    [TestMethod]
    public async Task FetchOfAKeyThatCannotBeLoaded_IsRefused_WithoutAReadOnTheProtocolThread()
    {
        await FormAsync();
        string key = KeyOf(_stalled, FreeShard);
        _stalled.Run($"SADD {key} a b");
        await _stalled.Runner.Keyspace.ReloadAsync();

        _stalled.FailsReads = true;
        Assert.StartsWith("-CLUSTERDOWN", await _peer.Runner.Connect().Start($"SCARD {key}").WaitAsync(Eventually.Patience));
        Assert.IsEmpty(_stalled.Violations);

        _stalled.FailsReads = false;
        await Eventually.HoldsAsync("the key is served again", () => _peer.Run($"SCARD {key}") == ":2\r\n");
    }

    [TestMethod]
    public async Task StalledJournal_PostponesWrites_WhileReadsAreServed()
    {
        await FormAsync();
        string[] keys = [.. Enumerable.Range(0, 3).Select(_ => KeyOf(_stalled, FreeShard))];
        string counter = KeyOf(_stalled, StalledShard);
        Array.ForEach(keys, key => _stalled.Run($"SADD {key} a"));
        await Eventually.HoldsAsync("both streams run", () => _stalled.Has(_peer) && _peer.Has(_stalled));

        Task<string> forwarded;
        using (new JournalStall(_stalled.Runner.Keyspace))
        {
            forwarded = _peer.ForwardAsync(_stalled, $"INCR {counter}");
            foreach (string key in keys)
            {
                Assert.AreEqual(":1\r\n", await _peer.Runner.Connect().Start($"SCARD {key}").WaitAsync(Eventually.Patience));
            }

            Assert.IsFalse(forwarded.IsCompleted);
        }

        Assert.AreEqual(":1\r\n", await forwarded);
    }

    [TestMethod]
    [DataRow(2, true)]
    [DataRow(300, false)]
    public async Task ForwardedCommand_LeavesTheProtocolThread_OnlyForAPagedCollection(int members, bool stays)
    {
        _peer.Run($"SADD set {string.Join(' ', Enumerable.Range(0, members))}");
        await _peer.Runner.Keyspace.ReloadAsync();
        KeyspaceConnection forwarded = _peer.Runner.Connect();
        forwarded.Ticket.MustNotBlock = true;

        Assert.AreEqual(":0\r\n", forwarded.Run("SADD set 1"));
        Assert.AreEqual(stays, forwarded.Ticket.MustNotBlock);
        Assert.AreEqual($":{members}\r\n", _peer.Run("SCARD set"));
    }

    private static ushort PartitionOf(string key) => KeyAddress.PartitionOf(Encoding.ASCII.GetBytes(key));

    private async Task FormAsync()
    {
        _stalled.Join(seed: null);
        await Eventually.HoldsAsync("the first node serves", () => _stalled.Cluster.Refusal is null);
        _peer.Join(_stalled);
        await Eventually.HoldsAsync("each holds its share", () =>
        {
            // A migration waits for a sync, and the runner's clock stands still.
            _peer.Runner.Keyspace.CheckpointAsync().GetAwaiter().GetResult();
            return _peer.Cluster.Refusal is null && _stalled.Replica.Holdings.Held.Intersect(_peer.Replica.Holdings.Held).Count == 0;
        });
    }

    private async Task AssertPostponedAsync(string what, string expected, Func<Task<string>> request)
    {
        ushort partition = PartitionOf(KeyOf(_stalled, StalledShard));
        string[] others = [.. Enumerable.Range(0, 3).Select(_ => KeyOf(_stalled, FreeShard))];
        Array.ForEach(others, key => _stalled.Run($"SADD {key} a"));
        _stalled.BlockReads();
        var locked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task holder = Task.Factory.StartNew(
            () =>
            {
                using IDisposable? frozen = _stalled.Replica.Copies.Freeze(partition);
                locked.SetResult();
                _stalled.Runner.Store.Scan([0], [1]).Dispose();
            },
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        await locked.Task;

        Task<string> postponed = request();
        foreach (string key in others)
        {
            Assert.AreEqual(":1\r\n", await _peer.Runner.Connect().Start($"SCARD {key}").WaitAsync(Eventually.Patience), what);
            Assert.AreEqual(":1\r\n", await _peer.ForwardAsync(_stalled, $"SADD {key} b"), what);
        }

        Assert.IsFalse(postponed.IsCompleted, what);
        _stalled.AllowReads();
        await holder;
        Assert.AreEqual(expected, await postponed.WaitAsync(Eventually.Patience), what);
    }

    private string KeyOf(ThreadedNode owner, int shard)
    {
        while (true)
        {
            string key = $"key{_keys++}";
            if (_stalled.Runner.ShardOf(PartitionOf(key)) == shard && owner.Replica.Holdings.IsHeld(PartitionOf(key)))
            {
                return key;
            }
        }
    }
}
