using Marekvs.Testing;
using Marekvs.Testing.Processes;
using static Marekvs.Cluster.Tests.Backups.Tool;
using static Marekvs.Cluster.Tests.Processes.BudgetCalls;

namespace Marekvs.Cluster.Tests.Processes;

/// <summary>Budgets, time series and sketches on real nodes in two regions.</summary>
[TestClass]
[TestCategory(Tier.Extended)]
public sealed class RegionTypesTests
{
    private const int Adds = 100;

    private static readonly string[] Creations =
    [
        "TS.CREATE raw LABELS kind raw", "TS.CREATE sums", "TS.CREATERULE raw sums AGGREGATION sum 40", "BF.RESERVE seen 0.001 1000", "CF.RESERVE cuckoo 1000",
        "CMS.INITBYDIM hits 100 4", "TOPK.RESERVE top 3", "TDIGEST.CREATE latency",
    ];

    private static readonly Dictionary<string, string> Merged = new()
    {
        ["TS.RANGE sums - +"] = "0 40 40 40",
        ["TS.MRANGE - + AGGREGATION count 1000 FILTER kind=raw"] = "raw 0 100",
        ["BF.MEXISTS seen item0 item99 other"] = "1 1 0",
        ["CF.MEXISTS cuckoo item0 item99 other"] = "1 1 0",
        ["CMS.QUERY hits home"] = "100",
        ["TOPK.LIST top WITHCOUNT"] = "home 100",
        ["TDIGEST.RANK latency 1000"] = "100",
    };

    [TestMethod]
    [Timeout(300_000)]
    public async Task WritesOfBothRegions_Merge_AndSurviveABackup()
    {
        using var scratch = new TemporaryDirectory();
        using ProcessCluster cluster = await ProcessCluster.StartAsync(0, isPatient: true);
        NodeProcess eu = await cluster.AddAsync(new Dictionary<string, string> { ["MAREKVS_REGION"] = "eu" });
        NodeProcess us = await cluster.AddAsync(new Dictionary<string, string> { ["MAREKVS_REGION"] = "us" });
        await cluster.WaitForServingAsync();
        await Eventually.HoldsAsync("the budget is created", () => Run(eu, "BG.CREATE stock 500 TTL 600000") is "OK" or "ERR the budget already exists");
        await Eventually.HoldsAsync("the other region has it", () => Run(us, "EXISTS stock") == "1");

        // Either region can use the whole capacity, and the other's tokens.
        string token = Reserve(us, 500);
        Assert.StartsWith("BUDGETEXHAUSTED", Run(eu, "BG.RESERVE stock 1"));
        Assert.AreEqual("400", Run(eu, $"BG.COMMIT stock {token} 100"));
        Reserve(eu, 400);
        Assert.StartsWith("BUDGETEXHAUSTED", Run(us, "BG.RESERVE stock 1"));

        Array.ForEach(Creations, line => Assert.AreEqual("OK", Run(eu, line)));
        await Eventually.HoldsAsync("the other region has the keys", () => Run(us, "EXISTS raw sums seen cuckoo hits top latency") == "7");
        for (int i = 0; i < Adds; i++)
        {
            foreach (string line in (string[])[$"TS.ADD raw {i} 1", $"BF.ADD seen item{i}", $"CF.ADD cuckoo item{i}", "CMS.INCRBY hits home 1", "TOPK.ADD top home", $"TDIGEST.ADD latency {i}"])
            {
                Run(cluster.Nodes[i % 2], line);
            }
        }

        await WaitForMergeAsync(cluster);
        string backups = Directory.CreateDirectory(scratch.Combine("backups")).FullName;
        await SucceedAsync("backup", backups, "--from", $"{eu.Resp}");
        await SucceedAsync("restore", backups, "--to", $"{us.Resp}", "--scratch", scratch.Path, "--replace");
        await WaitForMergeAsync(cluster);
    }

    private static async Task WaitForMergeAsync(ProcessCluster cluster)
    {
        foreach ((string read, string expected) in Merged)
        {
            await cluster.WaitAsync($"{read} gives {expected}", node => Run(node, read) == expected);
        }
    }

    /// <returns>The values in the reply, separated by spaces.</returns>
    private static string Run(NodeProcess node, string line) => string.Join(' ', ValuesOf(Call(node, line.Split(' '))));

    private static IEnumerable<string> ValuesOf(RespReply reply) => reply.Kind == '*' ? reply.Items.SelectMany(ValuesOf) : [reply.TextOrNull ?? "nil"];
}
