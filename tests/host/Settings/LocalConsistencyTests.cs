using Marekvs.Host.Settings;
using Marekvs.Storage.Engine;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Settings;

[TestClass]
public sealed class LocalConsistencyTests
{
    [TestMethod]
    public void Local_ChangesTheSixDefaults()
    {
        NodeSettings settings = Read("{}", "local");

        Assert.IsEmpty(settings.Get(SettingTable.RoutedCounters));
        Assert.IsTrue(settings.Get(SettingTable.RoutesInParallel));
        Setting<bool>[] off = [SettingTable.RoutesDestructive, SettingTable.LeadsAsOne, SettingTable.ReadsStable, SettingTable.ReadsWhole];
        Assert.IsFalse(off.Any(settings.Get));
    }

    [TestMethod]
    [DataRow("{}", "coordinated", true, true)]
    [DataRow("{}", "local", false, false)]
    [DataRow("""{ "routing": { "destructive": "local" } }""", "coordinated", true, false)]
    [DataRow("""{ "routing": { "destructive": "owner" } }""", "local", true, true)]
    [DataRow("""{ "copies": { "read": "whole" } }""", "local", true, false)]
    public void Engine_CoordinatesWhatASettingAsksFor(string json, string consistency, bool usesLocks, bool locksWrites)
    {
        var knowledge = new ClusterKnowledge();

        LocalConsistency.Configure(knowledge, Read(json, consistency));

        Assert.AreEqual((usesLocks, locksWrites), (knowledge.UsesLocks, knowledge.LocksWrites));
    }

    [TestMethod]
    public void GlobalPrefixes_WithoutCoordinators_AreRefused() => Read(
        """{ "routing": { "global": ["lock:"] } }""", "local",
        "routing.global needs coordinators, which cluster.consistency=local turns off; use only one of them");

    [TestMethod]
    public void GlobalPrefixes_WithoutForwarding_AreRefused() => Read(
        """{ "routing": { "global": ["lock:"], "destructive": "local" } }""", "coordinated",
        "routing.global needs coordinators, which routing.destructive=local turns off; use only one of them");

    private static NodeSettings Read(string json, string consistency, string error = "")
    {
        using var directory = new TemporaryDirectory();
        File.WriteAllText(directory.Combine("modules.json"), json);
        List<string> errors = [];
        NodeSettings settings = SettingsReader.Read(
            directory.Combine("modules.json"), new Dictionary<string, string> { ["MAREKVS_CLUSTER_CONSISTENCY"] = consistency }, errors);
        Assert.AreEqual(error, string.Join('\n', errors));
        return settings;
    }
}
