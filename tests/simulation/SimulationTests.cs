using System.Globalization;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests;

/// <summary>Many seeds of clusters whose nodes keep everything. A failing one is printed with the command that runs it alone.
/// </summary>
[TestClass]
public sealed class SimulationTests
{
    private const string SeedVariable = "MAREKVS_SIM_SEED";
    private const string SeedsVariable = "MAREKVS_SIM_SEEDS";
    private const string KeyVariable = "MAREKVS_SIM_KEY";
    private const string KindVariable = "MAREKVS_SIM_KIND";
    private const string AloneVariable = "MAREKVS_SIM_ALONE_SEEDS";
    private const string Full = "full";
    private const string ScriptsVariable = "MAREKVS_SIM_SCRIPTS_SEEDS";
    private const string NewcomersVariable = "MAREKVS_SIM_NEWCOMERS_SEEDS";
    private const int FailuresMax = 20;
    private const int SlowestShown = 8;

    private static readonly string SeedsAtLeast = TestSize.Of("2", "24", whenLong: "300");
    private static readonly string AloneSeeds = TestSize.Of("2", "6", whenLong: "50");
    private static readonly string ScriptSeeds = TestSize.Of("2", "20", whenLong: "200");
    private static readonly string NewcomerSeeds = TestSize.Of("7-14", whenLong: "60");
    private static readonly int FamilySeeds = TestSize.Of(1, 5, whenLong: 20);
    private static readonly int StreamSeeds = TestSize.Of(1, 6, whenLong: 50);
    private static readonly int ProducerSeeds = TestSize.Of(2, 10, whenLong: 60);
    private static readonly int UsualSeeds = TestSize.Of(2, 15, whenLong: 100);

    /// <summary>What seeds may stand for, by the name that <see cref="KindVariable"/> gives it.</summary>
    private static readonly Dictionary<string, Func<int, SimulationOptions>> Kinds = new()
    {
        [Full] = SimulationOptions.From,
        ["usual"] = SimulationOptions.AtUsualPace,
        ["arrays"] = static seed => SimulationOptions.From(seed) with { Families = Workload.Arrays },
        ["json"] = static seed =>
            SimulationOptions.From(seed) with { Families = Workload.Json, LargeKeyRecords = seed % 3 == 0 ? 1 : null, HasFlushes = seed % 4 == 0 },
        ["updates"] = static seed =>
            (seed % 3 == 0 ? SimulationOptions.WithNewcomers(seed) : SimulationOptions.From(seed)) with
            {
                Families = Workload.Updates,
                SentWholeBytes = seed % 2 == 0 ? 0 : null,
                HasFlushes = seed % 5 == 4,
            },
        ["series"] = SimulationOptions.WithSeries,
        ["vectors"] = static seed => SimulationOptions.From(seed) with { Families = Workload.Vectors },
        ["sketches"] = static seed => SimulationOptions.From(seed) with { Families = Workload.Sketches, LargeKeyRecords = seed % 3 == 0 ? 1 : null },
        ["builds"] = static seed => SimulationOptions.From(seed) with { LargeKeyRecords = 1 },
        ["split-entries"] = static seed => SimulationOptions.From(seed) with { SplitsEveryEntry = true, LargeKeyRecords = 16, HasFlushes = seed % 4 == 0 },
        ["paged-lists"] = SimulationOptions.WithPagedKeyLists,
        ["stored-deletes"] = static seed => (seed % 2 == 0 ? SimulationOptions.WithNewcomers(seed) : SimulationOptions.From(seed)) with { PendingDeleteBytesMax = 0 },
        ["stored-expiry"] = static seed =>
            SimulationOptions.From(seed) with { Families = Workload.Expiring, StoresEveryTombstone = true, IsCold = true, PromotesCollections = true, CheckpointMilliseconds = 100 },
        ["days"] = SimulationOptions.WithLongPartitions,
        ["stored-tombstones"] = static seed => SimulationOptions.From(seed) with
        {
            StoresEveryTombstone = true,
            FailsCheckpoints = seed % 3 == 1,
            InterruptsCheckpoints = seed % 3 == 2,
        },
        ["failing-checkpoints"] = static seed =>
            (seed % 2 == 0 ? SimulationOptions.WithNewcomers(seed) with { PendingDeleteBytesMax = 0 } : SimulationOptions.From(seed)) with { FailsCheckpoints = true },
        ["interrupted-checkpoints"] = static seed =>
            (seed % 2 == 0 ? SimulationOptions.WithNewcomers(seed) : SimulationOptions.From(seed)) with { InterruptsCheckpoints = true },
        ["renames"] = static seed => SimulationOptions.From(seed) with { Families = Workload.Renames, LargeKeyRecords = 1, RangeTombstoneElements = 2 },
        ["trims"] = static seed => SimulationOptions.From(seed) with { Families = Workload.Trims, RangeTombstoneElements = 1 },
        ["flushes"] = static seed => (seed % 4 == 0 ? SimulationOptions.StreamsAlone(seed) : SimulationOptions.From(seed)) with { HasFlushes = true },
        ["patches"] = SimulationOptions.WithPatches,
        ["parts"] = SimulationOptions.WithValueParts,
        ["streams"] = SimulationOptions.StreamsAlone,
        ["producers"] = static seed => SimulationOptions.From(seed) with { Families = Workload.Producers },
        ["alone"] = SimulationOptions.StartingAlone,
        ["newcomers"] = SimulationOptions.WithNewcomers,
        ["scripts"] = SimulationOptions.WithScripts,
    };

    [TestMethod]
    public void Cluster_ManySeeds_BecomesTheSameAndLosesNothing() => RunMany(
        Seeds.Parse(Environment.GetEnvironmentVariable(SeedsVariable) ?? SeedsAtLeast), Environment.GetEnvironmentVariable(KindVariable) ?? Full);

    [TestMethod]
    public void Cluster_AtThePaceOfRealNodes_IsTheSameWithinTwoSeconds() =>
        RunMany((1, UsualSeeds), "usual");

    [TestMethod]
    public void StoredTombstones_ManySeeds_BecomeTheSameAndLoseNothing() =>
        RunMany((1, StreamSeeds), "stored-tombstones");

    [TestMethod]
    public void Arrays_ManySeeds_BecomeTheSameAndLoseNothing() => RunMany((1, FamilySeeds), "arrays");

    [TestMethod]
    public void Json_ManySeeds_Converges() =>
        RunMany(Seeds.Parse(Environment.GetEnvironmentVariable(SeedsVariable) ?? $"{FamilySeeds}"), "json");

    [TestMethod]
    public void Updates_ManySeeds_ConvergeAndLoseNoKey() =>
        RunMany(Seeds.Parse(Environment.GetEnvironmentVariable(SeedsVariable) ?? $"{FamilySeeds}"), "updates");

    [TestMethod]
    public void TimeSeries_ManySeeds_Converge() => RunMany(Seeds.Parse(Environment.GetEnvironmentVariable(SeedsVariable) ?? $"{FamilySeeds}"), "series");

    [TestMethod]
    public void VectorSets_ManySeeds_Converge() => RunMany((1, FamilySeeds), "vectors");

    [TestMethod]
    public void Sketches_ManySeeds_LoseNoItemAndCountNothingTwice() =>
        RunMany(Seeds.Parse(Environment.GetEnvironmentVariable(SeedsVariable) ?? $"{FamilySeeds}"), "sketches");

    [TestMethod]
    public void HiddenResults_ManySeeds_Converge() => RunMany((1, FamilySeeds), "builds");

    [TestMethod]
    public void EntriesAppliedInParts_ManySeeds_ConvergeAndLoseNothing() =>
        RunMany(Seeds.Parse(Environment.GetEnvironmentVariable(SeedsVariable) ?? $"{FamilySeeds}"), "split-entries");

    [TestMethod]
    public void Renames_ManySeeds_MergeAsCopiesDo() =>
        RunMany(Seeds.Parse(Environment.GetEnvironmentVariable(SeedsVariable) ?? $"{StreamSeeds}"), "renames");

    [TestMethod]
    public void RangeTombstones_ManySeeds_ConvergeAndLoseNothing() => RunMany((1, StreamSeeds), "trims");

    [TestMethod]
    public void Flushes_ManySeeds_SpareConcurrentWrites() =>
        RunMany(Seeds.Parse(Environment.GetEnvironmentVariable(SeedsVariable) ?? $"{FamilySeeds}"), "flushes");

    /// <summary>A starting node has repaired one key of a transaction when its source stops.</summary>
    [TestMethod]
    public void Streams_AfterAnInterruptedRepair_Converge() => RunMany((20, 20), "flushes");

    [TestMethod]
    public void Patches_ManySeeds_BecomeTheSameAndLoseNoBit() =>
        RunMany(Seeds.Parse(Environment.GetEnvironmentVariable(SeedsVariable) ?? $"{FamilySeeds}"), "patches");

    [TestMethod]
    public void ValuesRepairedInParts_ManySeeds_ConvergeAndLoseNothing() =>
        RunMany(Seeds.Parse(Environment.GetEnvironmentVariable(SeedsVariable) ?? $"{FamilySeeds}"), "parts");

    [TestMethod]
    public void KeyListsInPages_ManySeeds_ConvergeAndLoseNothing() =>
        RunMany(Seeds.Parse(Environment.GetEnvironmentVariable(SeedsVariable) ?? $"{FamilySeeds}"), "paged-lists");

    [TestMethod]
    public void PendingDeletesOnDisk_ManySeeds_BringNothingBack() =>
        RunMany(Seeds.Parse(Environment.GetEnvironmentVariable(SeedsVariable) ?? $"{FamilySeeds}"), "stored-deletes");

    [TestMethod]
    public void ExpiredContentOnDisk_ManySeeds_Converge() =>
        RunMany(Seeds.Parse(Environment.GetEnvironmentVariable(SeedsVariable) ?? TestSize.Of("2", whenLong: "100")), "stored-expiry");

    [TestMethod]
    public void PartitionsOfDays_ManySeeds_KeepRenewedKeysAndTheirTtls() => RunMany((1, UsualSeeds), "days");

    /// <summary>In seed 52, repair brings a delete while others are on disk.</summary>
    [TestMethod]
    public void FailingCheckpoints_ManySeeds_ConvergeAndLoseNothing() => RunMany((52, 51 + StreamSeeds), "failing-checkpoints");

    [TestMethod]
    public void InterruptedCheckpoints_ManySeeds_ConvergeAndLoseNothing() => RunMany((1, StreamSeeds), "interrupted-checkpoints");

    [TestMethod]
    public void Streams_WhereNothingIsCompared_BringEverything() => RunMany((1, StreamSeeds), "streams");

    [TestMethod]
    public void Producers_ManySeeds_LeaveTheSameEverywhere() => RunMany((1, ProducerSeeds), "producers");

    [TestMethod]
    public void Cluster_WhereNodesStartAlone_ForgetsNothingTooEarly() => RunMany(
        Seeds.Parse(Environment.GetEnvironmentVariable(AloneVariable) ?? AloneSeeds),
        "alone");

    [TestMethod]
    public void Scripts_ManySeeds_HappenWholeOrNotAtAll() => RunMany(
        Seeds.Parse(Environment.GetEnvironmentVariable(ScriptsVariable) ?? ScriptSeeds),
        "scripts");

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public void Newcomers_ManySeeds_LoadAllThereIs_AndNothingThatWasRemoved() => Assert.IsGreaterThan(
        0, RunMany(Seeds.Parse(Environment.GetEnvironmentVariable(NewcomersVariable) ?? NewcomerSeeds), "newcomers"));

    [TestMethod]
    public void Cluster_TheSameSeedTwice_TheSameHistory()
    {
        using var first = new Simulation(7, SimulationOptions.From(7));
        using var second = new Simulation(7, SimulationOptions.From(7));
        first.Run();
        second.Run();
        CollectionAssert.AreEqual(first.History.ToArray(), second.History.ToArray());
    }

    [TestMethod]
    public void Cluster_OneSeed_WithATrace()
    {
        int seed = int.Parse(Environment.GetEnvironmentVariable(SeedVariable) ?? "1", CultureInfo.InvariantCulture);
        string kind = Environment.GetEnvironmentVariable(KindVariable) ?? Full;
        using var simulation = new Simulation(seed, Kinds[kind](seed))
        {
            Watched = Environment.GetEnvironmentVariable(KeyVariable) is { Length: > 0 } key ? key : null,
        };
        string? fault = Seeds.Run(simulation);
        foreach (string line in simulation.History)
        {
            Console.WriteLine(line);
        }

        Console.WriteLine($"the same after {simulation.SettledAfter} ms, {simulation.Messages} messages");
        Assert.IsNull(fault, fault);
    }

    /// <returns>Seeds with a bulk load.</returns>
    private static int RunMany((int, int) seeds, string kind = Full)
    {
        string command = $"{KindVariable}={kind} ./dev.sh sim";
        var failures = new List<string>();
        var settled = new List<(long After, int Seed)>();
        var gate = new Lock();
        int loads = 0;
        Seeds.ForEach(seeds, seed =>
        {
            using var simulation = new Simulation(seed, Kinds[kind](seed));
            string? fault = Seeds.Run(simulation);
            lock (gate)
            {
                settled.Add((simulation.SettledAfter, seed));
                loads += simulation.Loaded > 0 ? 1 : 0;
                if (fault is not null)
                {
                    failures.Add($"{command} {seed}: {fault}");
                }

                return failures.Count < FailuresMax;
            }
        });
        settled.Sort();
        string slowest = string.Join(", ", settled.TakeLast(SlowestShown).Reverse().Select(of => $"{of.After} ms ({of.Seed})"));
        Console.WriteLine(
            $"{settled.Count} seeds, {loads} with bulk loads; the same after {settled[settled.Count / 2].After} ms (median), at worst {slowest}");
        Assert.IsEmpty(failures, string.Join('\n', failures));
        return loads;
    }
}
