using System.Globalization;
using System.Text.RegularExpressions;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Manual;

/// <summary>Runs the redis-cli sessions and the demo of docs/getting-started.md, and compares them with the page.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed partial class GettingStartedTests
{
    private static readonly string Page =
        File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "getting-started.md")).ReplaceLineEndings("\n");

    [TestMethod]
    [Timeout(180_000)]
    public async Task OneNode_AnswersAsShown_BeforeAndAfterAKill()
    {
        using var data = new TemporaryDirectory();
        using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings { DataDirectory = data.Path });
        Replay("Start a node", _ => node);
        node.Kill();
        await node.RestartAsync();
        Replay("Restart it", _ => node);
    }

    [TestMethod]
    [Timeout(180_000)]
    public async Task ThreeNodes_AnswerAsShown()
    {
        using ProcessCluster cluster = await ProcessCluster.StartAsync(3, isPatient: true);
        Replay("Start a cluster", port => cluster.Nodes[port - 7001]);
    }

    [TestMethod]
    [TestCategory(Tier.Extended)]
    [Timeout(300_000)]
    public async Task Demo_PrintsWhatIsShown()
    {
        using var output = new StringWriter { NewLine = "\n" };
        await MergeDemo.RunAsync(output);

        string shown = Section("See writes merge").Split("$ ./dev.sh demo\n")[1].Split("  ...")[0];
        Assert.Contains("\"115\"", shown);
        Assert.StartsWith(shown, output.ToString());
    }

    private static string Section(string heading) => Page.Split("\n## ").Single(text => text.StartsWith(heading, StringComparison.Ordinal));

    private static void Replay(string heading, Func<int, NodeProcess> nodeAt)
    {
        MatchCollection exchanges = Exchange().Matches(Section(heading));
        Assert.IsNotEmpty(exchanges);
        foreach (GroupCollection parts in exchanges.Select(exchange => exchange.Groups))
        {
            NodeProcess node = nodeAt(int.Parse(parts["port"].Value, CultureInfo.InvariantCulture));
            Assert.AreEqual(parts["reply"].Value.TrimEnd(), CliText.Run(node, parts["command"].Value), parts["command"].Value);
        }
    }

    [GeneratedRegex(@"^127\.0\.0\.1:(?<port>\d+)> (?<command>.+)\n(?<reply>((?!127\.|```|\$ ).+\n)+)", RegexOptions.Multiline)]
    private static partial Regex Exchange();
}
