using System.Text.RegularExpressions;
using Marekvs.Host.Tests.Plugins;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Startup;

[TestClass]
public sealed partial class TierTests
{
    [TestMethod]
    [DataRow(Tier.Quick, true)]
    [DataRow(Tier.Quick, true, Tier.Quick, "another category")]
    [DataRow(Tier.Quick, false, Tier.Quick, Tier.Integration)]
    [DataRow(Tier.Integration, true, Tier.Quick, Tier.Integration)]
    [DataRow(Tier.Integration, false, Tier.Extended, Tier.Integration)]
    [DataRow(Tier.Extended, true, Tier.Extended)]
    public void Tier_IncludesATest_ByItsLatestCategory(string tier, bool isIncluded, params string[] categories) =>
        Assert.AreEqual(isIncluded, Tier.Includes(tier, categories));

    /// <summary>Processes are what makes tests slow, so none joins the quick tier by default.</summary>
    [TestMethod]
    public void TestClasses_ThatStartProcesses_NameATier()
    {
        string[] starters =
        [
            .. Directory.GetFiles(Path.Combine(PluginRoot.Repository, "tests"), "*Tests.cs", SearchOption.AllDirectories)
                .Where(file => StartsAProcess().IsMatch(File.ReadAllText(file))),
        ];

        Assert.IsGreaterThan(1, starters.Length);
        Assert.AreEqual("", string.Join('\n', starters.Where(file => !File.ReadAllText(file).Contains("[TestCategory(", StringComparison.Ordinal))));
    }

    [GeneratedRegex(@"\b(NodeProcess|ProcessCluster|RedisServer|Redis8Comparison|RealMaster|Prerequisites)\b")]
    private static partial Regex StartsAProcess();
}
