using Marekvs.Testing;

namespace Marekvs.Host.Tests.Startup;

/// <summary>A budget of 100 on a node that starts from a file copy of its directory.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class BudgetCopyTests : IDisposable
{
    private const string Granted = "*3";
    private const string InDoubt = "-BUDGETEXHAUSTED the share of node 1 is in doubt";

    private readonly TemporaryDirectory _directory = new();

    [TestInitialize]
    public Task CreateAsync() => ExpectAsync("+OK", "data", "BG.CREATE tickets 100");

    public void Dispose() => _directory.Dispose();

    [TestMethod]
    [DataRow("elsewhere")]
    [DataRow("data")]
    public async Task Copy_RestoredElsewhereOrInPlace_IsInDoubtUntilForced(string target)
    {
        Copy("data", "copy");
        await ExpectAsync(Granted, "data", "BG.RESERVE tickets 60");
        Copy("copy", target);

        await ExpectAsync(InDoubt, target, "BG.RESERVE tickets 60");
        await ExpectAsync(":40", target, "BG.RECLAIM tickets 1 FORCE 60");
        await ExpectAsync(Granted, target, "BG.RESERVE tickets 40");
    }

    [TestMethod]
    public async Task RenamedDirectory_IsNoCopy()
    {
        Directory.Move(_directory.Combine("data"), _directory.Combine("renamed"));

        await ExpectAsync(Granted, "renamed", "BG.RESERVE tickets 100");
    }

    [TestMethod]
    public async Task RunFile_OfFormat1_IsTrusted_AndLaterCopiesAreNot()
    {
        const int HeaderBytes = 21;
        await ExpectAsync("+PONG", "data", "PING");
        string file = _directory.Combine("data/budget-runs");
        await File.WriteAllBytesAsync(file, (await File.ReadAllBytesAsync(file))[HeaderBytes..]);

        await ExpectAsync("+PONG", "data", "PING");
        Copy("data", "copy");

        await ExpectAsync(Granted, "data", "BG.RESERVE tickets 100");
        await ExpectAsync(InDoubt, "copy", "BG.RESERVE tickets 100");
    }

    private async Task ExpectAsync(string reply, string data, string command)
    {
        await using TestNode node = await TestNode.StartAsync(["budgets"], ("MAREKVS_DATA_DIR", _directory.Combine(data)));
        using RedisConnection client = node.Connect();
        Assert.StartsWith(reply, client.Run(command));
    }

    private void Copy(string from, string to)
    {
        foreach (string file in Directory.GetFiles(_directory.Combine(from), "*", SearchOption.AllDirectories))
        {
            string target = Path.Combine(_directory.Combine(to), Path.GetRelativePath(_directory.Combine(from), file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target, overwrite: true);
        }
    }
}
