using Marekvs.Cluster.Gossip.AntiEntropy;
using Marekvs.Simulation.Tests.Scenarios;
using Marekvs.Storage.Engine;
using Marekvs.Testing;

namespace Marekvs.Simulation.Tests;

/// <summary>The simulator is worth what it finds: mistakes that are planted in nodes must show within some seeds, or in a
/// story, that are clean without them. tests/README.md tells which mistake stands for what.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class PowerTests
{
    private const int SeedsMax = 100;

    [TestMethod]
    [DataRow(nameof(ReplicationFault.SkipEntry), 2)]
    [DataRow(nameof(ReplicationFault.JoinWithoutContext), 63)]
    [DataRow(nameof(ReplicationFault.ForwardForeign), 2)]
    [DataRow(nameof(ReplicationFault.KeepIncarnation), 1)]
    [DataRow(nameof(ReplicationFault.IgnoreGap), 150)]
    [DataRow(nameof(ReplicationFault.AttributeToRecord), 4)]
    [DataRow(nameof(ReplicationFault.AdoptClears), 7)]
    public void Replication_PlantedFault_IsFound(string fault, int firstSeed) =>
        AssertFound(firstSeed, seed => SimulationOptions.From(seed) with { Faults = Enum.Parse<ReplicationFault>(fault) });

    [TestMethod]
    [TestCategory(Tier.Extended)]
    public void ClosedStamp_Skipped_IsFound() =>
        AssertFound(firstSeed: 1, seed => SimulationOptions.From(seed) with { Faults = ReplicationFault.SkipClosedStamp });

    [TestMethod]
    public void AntiEntropy_VectorAdoptedEarly_IsFound() =>
        AssertFound(firstSeed: 4, seed => SimulationOptions.From(seed) with { ExchangeFault = ExchangeFault.AdoptEarly });

    /// <summary>What anti-entropy would repair before anybody looks.</summary>
    [TestMethod]
    [DataRow(nameof(ReplicationFault.ForgetClear), 116)]
    [DataRow(nameof(ReplicationFault.ForgetTombstones), 16)]
    [DataRow(nameof(ReplicationFault.ForgetResets), 3)]
    [DataRow(nameof(ReplicationFault.ApplyTwice), 5)]
    [DataRow(nameof(ReplicationFault.ShipMerged), 19)]
    public void Streams_PlantedFault_IsFoundWhereNothingIsCompared(string fault, int firstSeed) =>
        AssertFound(firstSeed, seed => SimulationOptions.StreamsAlone(seed) with { Faults = Enum.Parse<ReplicationFault>(fault) });

    /// <summary>Nothing but a script writes and then fails.</summary>
    [TestMethod]
    public void Scripts_WhatOneDidBeforeItsErrorWithheld_IsFound() =>
        AssertFound(firstSeed: 2, seed => SimulationOptions.WithScripts(seed) with { Faults = ReplicationFault.WithholdFailed });

    [TestMethod]
    [DataRow(nameof(ReplicationFault.ForgetClear))]
    [DataRow(nameof(ReplicationFault.ForgetTombstones))]
    public void Removal_ThatOvertakesTheWrite_PlantedFaultIsFound(string fault) =>
        Assert.Throws<AssertFailedException>(() => OvertakingTests.Overtake(Enum.Parse<ReplicationFault>(fault)));

    [TestMethod]
    public void Removals_Withheld_AreFound() =>
        Assert.Throws<AssertFailedException>(() => OvertakingTests.OutliveWitnesses(ExchangeFault.WithholdRemovals));

    [TestMethod]
    public void Counter_OfANodeThatWasGivenUp_PlantedFaultIsFound() =>
        Assert.Throws<AssertFailedException>(
            () => EvictionTests.ResetWhileGivenUp(Delivery.Exchange, ReplicationFault.DropRetired));

    [TestMethod]
    public void Counter_OfANodeThatCameBack_PlantedFaultIsFound() =>
        Assert.Throws<AssertFailedException>(
            () => EvictionTests.ResetWhileGivenUp(Delivery.Exchange, exchangeFault: ExchangeFault.KeepStability));

    [TestMethod]
    public void Counter_ResetByANodeThatStartsAgainAlone_PlantedFaultIsFound() =>
        Assert.Throws<AssertFailedException>(
            () => RestartTests.ResetAndStartAlone(Delivery.Exchange, ExchangeFault.ForgetPeers));

    [TestMethod]
    public void TimeOfAWrite_Withheld_IsFound() =>
        Assert.Throws<AssertFailedException>(
            () => ClockTests.KeepInTime(Delivery.Stream, ReplicationFault.ForgetCarry));

    /// <summary>The search begins at a seed that is known to find the fault. The test prints the one that did.</summary>
    private static void AssertFound(int firstSeed, Func<int, SimulationOptions> optionsOf)
    {
        string? found = Find(firstSeed, optionsOf);
        Console.WriteLine(found);
        Assert.IsNotNull(found, $"nothing is found wrong in {SeedsMax} seeds");
    }

    private static string? Find(int firstSeed, Func<int, SimulationOptions> optionsOf)
    {
        string? found = null;
        Seeds.ForEach((firstSeed, firstSeed + SeedsMax - 1), seed =>
        {
            using var simulation = new Simulation(seed, optionsOf(seed));
            if (Seeds.Run(simulation) is { } fault && IsClean(seed, optionsOf(seed)))
            {
                Interlocked.CompareExchange(ref found, $"seed {seed}: {fault}", null);
            }

            return Volatile.Read(ref found) is null;
        });
        return found;
    }

    private static bool IsClean(int seed, SimulationOptions planted)
    {
        SimulationOptions options = planted with { Faults = ReplicationFault.None, ExchangeFault = ExchangeFault.None };
        using var simulation = new Simulation(seed, options);
        return Seeds.Run(simulation) is null;
    }
}
