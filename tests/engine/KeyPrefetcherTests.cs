using System.Text;
using Marekvs.Abstractions.Storage;
using Marekvs.Modules.Hashes;
using Marekvs.Modules.Strings;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Cold keys cost one lookup each, in batches.</summary>
[TestClass]
public sealed class KeyPrefetcherTests : IDisposable
{
    private static readonly string[] Names = [.. Enumerable.Range(0, 16).Select(i => $"k{i}")];

    private readonly SortedStore _store = new();

    public void Dispose() => _store.Dispose();

    [TestMethod]
    [DataRow("SET", "GET", "")]
    [DataRow("HSET", "HGET", " f")]
    public async Task Pipeline_IsReadInOneBatch(string write, string read, string field)
    {
        await using KeyspaceRunner runner = await OpenColdAsync(name => $"{write} {name}{field} v");
        long before = _store.Lookups;
        await ReadAheadAsync(runner, Names);

        Array.ForEach(Names, name => Assert.AreEqual("$1\r\nv\r\n", runner.Run($"{read} {name}{field}")));
        Assert.AreEqual((1, 16L, 0L), (_store.MultiGets, _store.Lookups - before, runner.Keyspace.Statistics.ColdCalls));
    }

    [TestMethod]
    public async Task MissedKey_IsReadInOneBatchWithThoseOfTheNextCommands()
    {
        await using KeyspaceRunner runner = await OpenColdAsync(name => $"SET {name} v");
        long before = _store.Lookups;
        runner.Connection.Ticket.NextKeys = static () => [.. Names[1..].Select(Encoding.ASCII.GetBytes)];

        Array.ForEach(Names, name => Assert.AreEqual("$1\r\nv\r\n", runner.Run($"GET {name}")));
        Assert.AreEqual((1, 16L, 1L), (_store.MultiGets, _store.Lookups - before, runner.Keyspace.Statistics.ColdCalls));
    }

    [TestMethod]
    [DataRow(true)]
    [DataRow(false)]
    public async Task CompactCollection_IsReadWithoutBeingUnpacked_AndCanBeChanged(bool isPipelined)
    {
        string fields = string.Join(' ', Enumerable.Range(0, 50).Select(i => $"f{i} v{i}"));
        await using KeyspaceRunner runner = await OpenColdAsync(name => $"HSET {name} {fields}");
        await ReadAheadAsync(runner, isPipelined ? Names : []);

        Array.ForEach(Names, name => Assert.AreEqual("$2\r\nv7\r\n", runner.Run($"HGET {name} f7")));
        Assert.AreEqual(0, runner.Keyspace.Data.EntryBytes);

        Assert.AreEqual(Resp.Integer(1), runner.Run("HDEL k0 f7"));
        await runner.ReopenAsync();
        Assert.AreEqual((Resp.Integer(49), Resp.Integer(Names.Length)), (runner.Run("HLEN k0"), runner.Run("DBSIZE")));
    }

    [TestMethod]
    public async Task UnreadableKey_OfTheNextCommand_DoesNotFailThisOne()
    {
        await using KeyspaceRunner runner = await OpenColdAsync(name => $"SET {name} v");
        runner.Connection.Ticket.NextKeys = static () => [[.. "k1"u8]];
        int lookups = 0;
        _store.BeforeGet = () =>
        {
            if (Interlocked.Increment(ref lookups) == 2)
            {
                throw new StorageException("damaged");
            }
        };

        Assert.AreEqual("$1\r\nv\r\n", runner.Run("GET k0"));
        Assert.AreEqual(3, lookups);
    }

    [TestMethod]
    public async Task CommandWithSeveralKeys_IsReadInOneBatch()
    {
        await using KeyspaceRunner runner = await OpenColdAsync(name => $"SET {name} {name}");
        long before = _store.Lookups;
        Assert.AreEqual("*3\r\n$2\r\nk1\r\n$2\r\nk2\r\n$2\r\nk3\r\n", runner.Run("MGET k1 k2 k3"));
        Assert.AreEqual((1, 3L), (_store.MultiGets, _store.Lookups - before));
    }

    [TestMethod]
    [DataRow("SET k0 new", false, "$3\r\nnew\r\n")]
    [DataRow("SET k0 new", true, "$3\r\nnew\r\n")]
    [DataRow("FLUSHALL", false, "$-1\r\n")]
    [DataRow("FLUSHALL", true, "$-1\r\n")]
    public async Task RowThatIsOutdatedDuringTheBatch_IsDiscarded(string write, bool unloads, string expected)
    {
        await using KeyspaceRunner runner = await OpenColdAsync(name => $"SET {name} old");
        int lookups = 0;
        _store.BeforeGet = () =>
        {
            if (Interlocked.Increment(ref lookups) == 2)
            {
                runner.Run(write);
                (unloads ? UnloadAsync(runner) : Task.CompletedTask).Wait();
            }
        };

        await ReadAheadAsync(runner, ["k0", "k1"]);
        Assert.AreEqual(expected, runner.Run("GET k0"));
    }

    private static async Task ReadAheadAsync(KeyspaceRunner runner, string[] names)
    {
        await runner.Keyspace.ReadAheadAsync(0, names.Select(Encoding.ASCII.GetBytes));

        // Leaves the reader's thread.
        await Task.Yield();
    }

    private static async Task UnloadAsync(KeyspaceRunner runner)
    {
        await runner.Keyspace.CheckpointAsync();
        runner.Keyspace.Data.Memory.DropClean();
    }

    private async Task<KeyspaceRunner> OpenColdAsync(Func<string, string> write)
    {
        var runner = new KeyspaceRunner(new RunnerSettings(), _store, new StringsModule(), new HashesModule(), new FlushModule());
        Array.ForEach(Names, name => runner.Run(write(name)));
        await UnloadAsync(runner);
        return runner;
    }
}
