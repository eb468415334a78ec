using System.Globalization;
using System.Runtime.CompilerServices;
using Marekvs.Abstractions.Rdb;
using Marekvs.Host.Tests.Access;
using Marekvs.Host.Tests.Import;
using Marekvs.Host.Tests.Startup;
using Marekvs.Modules.RedisReplication.Import;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Following;

/// <summary>The search module's data comes from a Redis master, and goes to replicas.</summary>
[TestClass]
public sealed class SearchExchangeTests
{
    private static readonly string[] Modules = [.. AclNode.Modules, "json", "search"];

    /// <summary>Two indexes, of which the first has a GEOSHAPE field, then a hash and a dictionary.</summary>
    private static readonly byte[] Saved = HandMadeRdb.File(
        "REDIS0012",
        [
            .. Auxiliary("ft_index0", 26, 1, 2, "shapes", 0x53, 1, "g", 0, 0x20, 0, 0, 1, "HASH", 1, "", 0, 0, 0, 0, 1.0, 0, 0, 0, 0,
                "books", 0x153, 1, "title", 0, 1, 0, 0, 0, 1.0, "HASH", 1, "b:", 0, 0, 0, 0, 1.0, 0, 1, 2, "sea", 1, "g", "ocean", 1, "g", 0, 1, "shelf"),
            .. Auxiliary("scdtype00", 1, 1),
            RdbValueType.Hash, "b:1", 2, "title", "The ocean", "year", "1900",
            .. Auxiliary("scdtype00", 1, 2, 1, "names", 1, "nemo", 1.0),
        ]);

    [TestMethod]
    [DataRow("FT")]
    [DataRow("_FT")]
    public async Task Follower_TakesTheDefinitions_AndTheirChanges(string family)
    {
        using var master = new ScriptedMaster();
        await using TestNode node = await TestNode.StartAsync(Modules);
        using RedisConnection client = node.Connect();
        client.Do("FT.CREATE stale SCHEMA n NUMERIC", $"REPLICAOF {master.Address}");
        await master.SynchronizeAsync(Saved);
        await master.RunAsync("PING");
        await AssertImportedAsync(client);

        await master.RunAsync(
            $"{family}._CREATEIFNX books SCHEMA n NUMERIC", $"{family}._CREATEIFNX years SCHEMA year NUMERIC", $"{family}._CREATEIFNX brief SCHEMA n TAG",
            $"{family}._ALTERIFNX years SCHEMA ADD title TEXT", $"{family}._ALIASADDIFNX new books", $"{family}.ALIASUPDATE new years",
            $"{family}._ALIASDELIFX shelf", $"{family}.SYNUPDATE years g ocean deep", $"{family}.DICTADD names ahab", $"{family}.DICTDEL names nemo",
            "MULTI", $"{family}._DROPINDEXIFX books _FORCEKEEPDOCS", $"{family}._DROPIFX brief _FORCEKEEPDOCS", "EXEC");
        Assert.AreEqual("0", client.Info("master_left_out"));
        Assert.AreEqual(Testing.Resp.Bulks("years"), client.Run("FT._LIST"));
        Assert.AreEqual(Testing.Resp.Bulks("ahab"), client.Run("FT.DICTDUMP names"));
        await Eventually.HoldsAsync("the hash is indexed", () => client.Run("FT.SEARCH new deep NOCONTENT").Contains("b:1", StringComparison.Ordinal));
    }

    [TestMethod]
    public async Task Import_TakesTheDefinitions_AlsoWhenRepeated()
    {
        await using TestNode node = await TestNode.StartAsync(Modules);
        using RedisConnection client = node.Connect();
        for (int i = 0; i < 2; i++)
        {
            using var state = new TemporaryDirectory();
            using var output = new StringWriter(CultureInfo.InvariantCulture);
            using var input = new MemoryStream(Saved);
            var tools = ImportProgram.On(new Dictionary<string, string>(), new Terminal(input, output, output, isWatched: false, TimeProvider.System));
            Assert.AreEqual(0, tools.Run(["import", "--to", $"{node.Server.RespEndPoint}", "--state", state.Combine("state"), "-"]), $"{output}");
            await AssertImportedAsync(client);
        }
    }

    [TestMethod]
    public async Task Replica_GetsSuggestions_AndTheirChanges()
    {
        const string All = "FT.SUGGET k '' WITHSCORES WITHPAYLOADS";
        await using TestNode master = await TestNode.StartAsync(Modules);
        await using TestNode replica = await TestNode.StartAsync(Modules);
        using RedisConnection writer = master.Connect();
        using RedisConnection reader = replica.Connect();
        writer.Do("FT.SUGADD k a 1 PAYLOAD p", "FT.SUGADD k b 2 PAYLOAD q", "FT.SUGADD k c 3");
        reader.Do(string.Create(CultureInfo.InvariantCulture, $"REPLICAOF 127.0.0.1 {master.Server.RespEndPoint!.Port}"));
        await Eventually.HoldsAsync("the snapshot has arrived", () => reader.Run(All) == writer.Run(All));
        writer.Do("FT.SUGADD k a 0.5 INCR", "FT.SUGADD k d 4 PAYLOAD r", "FT.SUGDEL k c", "MULTI", "FT.SUGDEL k b", "FT.SUGADD k b 5", "EXEC");
        await Eventually.HoldsAsync("the changes have arrived", () => reader.Run(All) == writer.Run(All));
    }

    private static async Task AssertImportedAsync(RedisConnection client)
    {
        Assert.AreEqual(Testing.Resp.Bulks("books"), client.Run("FT._LIST"));
        Assert.AreEqual(Testing.Resp.Bulks("nemo"), client.Run("FT.DICTDUMP names"));
        await Eventually.HoldsAsync("the hash is indexed", () => client.Run("FT.SEARCH shelf sea NOCONTENT").Contains("b:1", StringComparison.Ordinal));
    }

    private static object[] Auxiliary(string type, int version, params object[] fields)
    {
        var id = new RdbWriter();
        id.WriteLength(new RdbModuleType(type, version).Id);
        return
        [
            RdbOpcode.ModuleData, id.Written.ToArray(),
            .. fields.SelectMany(static field => (object[])(field switch
            {
                string text => [5, $"{text}\0"],
                double number => [4, Unsafe.BitCast<double, long>(number)],
                _ => [2, field],
            })),
            0,
        ];
    }
}
