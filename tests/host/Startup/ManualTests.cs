using System.Text.RegularExpressions;
using Marekvs.Host.Tests.Plugins;

namespace Marekvs.Host.Tests.Startup;

/// <summary>The manual refers only to pages, headings and tests that exist.</summary>
[TestClass]
public sealed partial class ManualTests
{
    private static readonly string[] TestFolders = ["tests", "deploy/packaging/template"];

    private static readonly string[] Pages =
        [.. new[] { "", "docs", "tests" }.SelectMany(folder => Directory.GetFiles(Path.Combine(PluginRoot.Repository, folder), "*.md"))];

    [TestMethod]
    public void Links_LeadToExistingFilesAndHeadings()
    {
        (string Page, Match Link)[] links = [.. Pages.SelectMany(page => Link().Matches(File.ReadAllText(page)).Select(link => (page, link)))];

        Assert.IsNotEmpty(links);
        Assert.AreEqual("", string.Join('\n', links.Where(one => !Resolves(one.Page, one.Link))));
    }

    [TestMethod]
    public void TestClasses_ThatPagesName_Exist()
    {
        string[] named = [.. Pages.SelectMany(page => TestClass().Matches(File.ReadAllText(page))).Select(name => name.Value)];
        IEnumerable<string> files = TestFolders.SelectMany(
            folder => Directory.GetFiles(Path.Combine(PluginRoot.Repository, folder), "*Tests.cs", SearchOption.AllDirectories));

        Assert.IsNotEmpty(named);
        Assert.AreEqual("", string.Join(' ', named.Except(files.Select(Path.GetFileNameWithoutExtension))));
    }

    private static bool Resolves(string page, Match link)
    {
        (string file, string anchor) = (link.Groups["file"].Value, link.Groups["anchor"].Value);
        string target = file.Length == 0 ? page : Path.Combine(Path.GetDirectoryName(page)!, file);
        return Path.Exists(target) && (anchor.Length == 0 || File.ReadLines(target).Any(line => line.StartsWith('#') && AnchorOf(line) == anchor));
    }

    private static string AnchorOf(string heading) => string.Concat(
        heading.TrimStart('#', ' ').ToLowerInvariant().Replace(' ', '-').Where(c => char.IsLetterOrDigit(c) || c is '-' or '_'));

    [GeneratedRegex(@"\]\((?<file>[\w./-]*)(#(?<anchor>[\w-]+))?\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"\b[A-Z]\w+Tests\b")]
    private static partial Regex TestClass();
}
