using System.CommandLine;
using System.Diagnostics;
using Marekvs.Host.Settings;
using Marekvs.Host.Startup;

namespace Marekvs.Host.Tests.Startup;

[TestClass]
[TestCategory(Testing.Tier.Quick)]
public sealed class HelpTests
{
    [TestMethod]
    public async Task Manual_HasOptionsToolsAndSettings()
    {
        string page = await PrintAsync("--man");

        Assert.Contains(@"\-\-repair\-journal", page);
        Assert.Contains(".SS marekvs tool\n", page);
        Assert.DoesNotContain("detached", page);
        Assert.IsEmpty(SettingTable.All.Where(setting => !page.Contains(setting.Variable, StringComparison.Ordinal)));
    }

    [TestMethod]
    public async Task Completion_InBash_OffersWhatFits()
    {
        string script = await PrintAsync("--completion", "bash") + """
            try() { COMP_WORDS=(marekvs "$@") COMP_CWORD=$#; _marekvs marekvs "${!#}"; echo -n "${COMPREPLY[*]};"; }
            try --repa; try a.conf --maxmemory-p; try --node.i; try --lazyfree; try tool --o; try too
            """;

        using Process bash = Process.Start(new ProcessStartInfo(Testing.Prerequisites.Program("bash"), ["-c", script])
        {
            RedirectStandardOutput = true,
            WorkingDirectory = AppContext.BaseDirectory,
        })!;

        Assert.AreEqual("--repair-journal;--maxmemory-policy;--node.id;;--own;tool;", await bash.StandardOutput.ReadToEndAsync());
    }

    private static async Task<string> PrintAsync(params string[] args)
    {
        await using TestNode node = TestNode.Draw([]);
        string printed = "";
        await new CommandLine([new Command("tool") { new Option<bool>("--own") }]).RunAsync(args, new Dictionary<string, string>(), options =>
        {
            printed = options.Report!(node.Blueprint);
            return Task.FromResult(0);
        });
        return printed;
    }
}
