using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests.Replication;

/// <summary>Peers' writes to a large string that is on disk.</summary>
[TestClass]
public sealed class PagedValueReplicationTests : IAsyncDisposable
{
    private static readonly string Large = new Random(1).GetString("abcdefgh", 500_000);

    private readonly Sites _sites = new(2);

    public ValueTask DisposeAsync() => _sites.DisposeAsync();

    [TestMethod]
    [DataRow("DEL k", false)]
    [DataRow("DEL k", true)]
    [DataRow("SET k short", false)]
    [DataRow("SET k short", true)]
    [DataRow("EXPIRE k 100", false)]
    [DataRow("SETRANGE k 400000 x", false)]
    [DataRow("SETBIT k 9000000 1", false)]
    public async Task WriteOfAPeer_ReadsNoPage(string line, bool isRepaired)
    {
        _sites.A.Run($"SET k {Large}");
        await ConvergeAsync(isRepaired: false);
        _sites.A.Run(line);
        var store = (SortedStore)_sites.B.Store;
        _sites.B.Run("EXISTS k");
        long before = store.RowsRead;
        if (isRepaired)
        {
            Sites.Exchange(_sites.B, _sites.A);
        }
        else
        {
            Sites.Pull(_sites.B, _sites.A);
        }

        // A comparison also lists the head row.
        Assert.IsInRange(0, isRepaired ? 2 : 0, store.RowsRead - before);
        await ConvergeAsync(isRepaired);
        _sites.AssertAll(_sites.A.Run("GET k"), "GET k");
    }

    /// <summary>Like any write, it deletes the collection that the string hides.</summary>
    [TestMethod]
    [DataRow("HSET k f v", "SETBIT k 7 1", 0, false)]
    [DataRow("HSET k f v", "APPEND k x", 0, true)]
    [DataRow("HSET k f v", "APPEND k x", 1, false)]
    [DataRow("HSET k f v", "APPEND k x", 1, true)]
    [DataRow("HINCRBY k f 1", "SETRANGE k 400000 x", 0, false)]
    [DataRow("HINCRBY k f 1", "SETBIT k 7 1", 1, true)]
    public async Task Edit_OverAConcurrentCollection_DoesNotLoadTheString(string collection, string patch, int site, bool isRepaired)
    {
        await using var sites = new Sites(2, new RunnerSettings(MemoryMax: 2 << 20));
        KeyspaceRunner writer = sites.All[site];
        sites.A.Run($"SET k {Large}");
        sites.B.Run(collection);
        sites.PullAll();
        await writer.ReopenAsync();
        writer.Cluster.IsAlone = false;
        long before = ((SortedStore)writer.Store).RowsRead;

        Assert.StartsWith(":", writer.Run(patch));

        Assert.IsLessThan(4, ((SortedStore)writer.Store).RowsRead - before);
        string patched = writer.Run("GET k");
        Assert.IsGreaterThan(Large.Length, patched.Length);
        await writer.CrashAsync();
        (isRepaired ? (Action)sites.ExchangeAll : sites.PullAll)();
        sites.AssertSame();
        sites.AssertAll(patched, "GET k");
        foreach (KeyspaceData data in sites.All.Select(static one => one.Keyspace.Data))
        {
            Assert.IsTrue(data.ShardOf("k"u8.ToArray()).Find(data.HashOf("k"u8), "k"u8) is { Elements: not { IsVisible: true } });
        }
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task ConcurrentEdits_AreAllKept(bool isRepaired)
    {
        _sites.A.Run("SETBIT k 4000000 1");
        await ConvergeAsync(isRepaired);
        _sites.A.Run("SETBIT k 8 1");
        _sites.B.Run("SETBIT k 9 1");
        _sites.B.Run("SETBIT k 5000000 1");
        await UnloadAsync();
        await ConvergeAsync(isRepaired);
        _sites.AssertAll(Resp.Integer(4), "BITCOUNT k");
        _sites.AssertAll(Resp.Integer(625_001), "STRLEN k");
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task ConcurrentValues_AreBothStored_UntilOneIsDeleted(bool isRepaired)
    {
        _sites.A.Run($"SET k {Large}");
        _sites.B.Advance(5);
        _sites.B.Run($"SET k newer{Large}");
        await UnloadAsync();
        Sites.Pull(_sites.A, _sites.B);
        await UnloadAsync();
        Assert.AreEqual(Resp.Bulk("newer"), _sites.A.Run("GETRANGE k 0 4"));
        _sites.B.Run("DEL k");
        await ConvergeAsync(isRepaired);
        _sites.AssertAll(Resp.Bulk(Large), "GET k");
    }

    [TestMethod]
    public async Task Build_WhoseSourceIsReplaced_StartsAgain()
    {
        _sites.A.Run($"SET k {Large}");
        await ConvergeAsync(isRepaired: false);
        _sites.B.Run($"SET k {Large.ToUpperInvariant()}");
        var command = new CommandSpec("ENDS", 2, CommandFlags.Write, KeySpec.One, (in CommandCall call) =>
        {
            Key key = call.Open(call.Args[1]);
            key.Replace().Expect(1, int.MaxValue);

            byte first = key.ReadPart(key.Type!.Kind, 0, 1)[0];
            Sites.Pull(_sites.A, _sites.B);
            return Reply.Bulk(new[] { first, key.ReadPart(key.Type.Kind, Large.Length - 1, Large.Length)[0] });
        });
        (KeyspaceConnection client, RespWriter reply) = (_sites.A.Connect(), new RespWriter());
        while (_sites.A.Keyspace.Execute(command, CommandLine.ToArgs(CommandLine.ToBytes(["ENDS", "k"])), client, reply, client.Ticket) ==
            ExecuteOutcome.Parked)
        {
            await client.Ticket.WhenReady();
        }

        Assert.AreEqual(Resp.Bulk($"{Large[0]}{Large[^1]}".ToUpperInvariant()), Encoding.ASCII.GetString(reply.Written));
    }

    private async Task ConvergeAsync(bool isRepaired)
    {
        (isRepaired ? (Action)_sites.ExchangeAll : _sites.PullAll)();
        await UnloadAsync();
        _sites.AssertSame();
    }

    private Task UnloadAsync() => Task.WhenAll(_sites.All.Select(static site => site.Keyspace.ReloadAsync()));
}
