using Marekvs.Testing;
using Marekvs.Testing.Processes;
using static Marekvs.Cluster.Tests.Backups.Tool;
using static Marekvs.Testing.Processes.ProcessCluster;

namespace Marekvs.Cluster.Tests.Backups;

/// <summary>The runbooks, one after the other, on real nodes under load and with a real S3 server.</summary>
[TestClass]
[TestCategory(Tier.Extended)]
public sealed class DayTwoTests
{
    [TestMethod]
    [Timeout(600_000)]
    public async Task Cluster_UnderLoad_IsBackedUpFlushedRestoredAndRepaired_WithoutALostOrTornWrite()
    {
        using var scratch = new TemporaryDirectory();
        using S3Server s3 = await S3Server.StartAsync();
        Dictionary<string, string> archiving = new(Partial.Concat(S3Server.Credentials)) { ["MAREKVS_ARCHIVE_TO"] = s3.Url, ["MAREKVS_ARCHIVE_INTERVAL_MS"] = "300" };
        long[] beforeBackup, afterBackup, beforeTime, afterTime;
        string time;
        using (ProcessCluster original = await StartAsync(4, settings: archiving, isPatient: true))
        {
            await original.WaitForOwnersAsync();
            Assert.AreEqual("OK", Ask(original.Nodes[0], "CLUSTER", "ACL", "SETUSER", "app", "on", ">app-password", "~*", "+mset"));

            // Too large for RESTORE, so it is restored from its records.
            Assert.AreEqual("OK", Ask(original.Nodes[0], "BF.RESERVE", "huge", "0.01", "600000000"));
            Assert.AreEqual("1", Ask(original.Nodes[0], "BF.ADD", "huge", "item"));
            await using (var load = new PairWriters(original.Nodes[0].Connect, original.Nodes[3].Connect))
            {
                await load.AdvanceAsync();
                beforeBackup = load.Acknowledged;
                await SucceedAsync("backup", s3.Url, "--from", $"{original.Nodes[1].Resp}");
                afterBackup = load.Acknowledged;
                await load.AdvanceAsync();
                beforeTime = load.Acknowledged;
                time = await MarkTimeAsync();
                afterTime = load.Acknowledged;
                Assert.AreEqual("OK", Ask(original.Nodes[2], "FLUSHALL"));
            }

            await WaitForArchiveAsync(original.Nodes);
        }

        NodeExit forged = await RunAsync(new Dictionary<string, string>(S3Server.Credentials) { ["MAREKVS_S3_SECRET_ACCESS_KEY"] = "wrong" }, "backup", "list", s3.Url);
        Assert.AreEqual(1, forged.ExitCode);
        Assert.Contains("signature", forged.Output);

        string secrets = scratch.Combine("secrets");
        await File.WriteAllTextAsync(secrets, "old");
        using ProcessCluster copy = await StartAsync(3, settings: new(Partial) { ["MAREKVS_CLUSTER_SECRET_FILE"] = secrets });
        await copy.WaitForOwnersAsync();
        string[] restore = ["restore", s3.Url, "--to", $"{copy.Nodes[0].Resp}", "--scratch", scratch.Path];
        using RespClient client = copy.Nodes[0].Connect();
        await SucceedAsync(restore);
        PairWriters.Check(client, beforeBackup, afterBackup);
        await SucceedAsync([.. restore, "--replace", "--until", time]);
        PairWriters.Check(client, beforeTime, afterTime);
        Assert.AreEqual("1", client.Call("BF.EXISTS", "huge", "item").Text);
        using (RespClient restoredUser = copy.Nodes[1].Connect())
        {
            Assert.AreEqual("OK", restoredUser.Call("AUTH", "app", "app-password").Text);
        }

        long[] acknowledged;
        await using (var load = new PairWriters(() => LogIn(copy.Nodes[0]), () => LogIn(copy.Nodes[1])))
        {
            await RotateSecretAsync(copy, secrets, load);
            Assert.AreEqual("OK", client.Call("CLUSTER", "CONFIG", "SET", "requirepass", "changed").Text);
            Assert.StartsWith("NOAUTH", Ask(copy.Nodes[1], "PING"));
            await RemoveThirdAsync(copy, "changed");
            await load.AdvanceAsync();
            acknowledged = load.Acknowledged;
        }

        await PairWriters.WaitForAsync(client, acknowledged);
        using RespClient other = copy.Nodes[1].Connect();
        other.Call("AUTH", "changed");
        await PairWriters.WaitForAsync(other, acknowledged);
    }

    private static RespClient LogIn(NodeProcess node)
    {
        RespClient client = node.Connect();
        client.Call("AUTH", "app", "app-password");
        return client;
    }

    private static async Task RotateSecretAsync(ProcessCluster cluster, string file, PairWriters load)
    {
        foreach ((int step, string secrets) in ((string[])["old\nnew", "new\nold", "new"]).Index())
        {
            await File.WriteAllTextAsync(file + ".new", secrets);
            File.Move(file + ".new", file, overwrite: true);
            await cluster.WaitAsync("the secrets are reloaded", node => node.Log.Split("Reloaded the cluster secrets").Length == step + 2);
            await load.AdvanceAsync();
        }

        Assert.AreEqual(0, cluster.Nodes.Sum(node => Figure(node, "cluster_gossip_refused_unproven_total")));
    }

    private static async Task RemoveThirdAsync(ProcessCluster cluster, string password)
    {
        cluster.Nodes[2].Kill();
        await cluster.WaitAsync("it is down", node => Info(node).Contains("state=down", StringComparison.Ordinal));
        await SucceedAsync("cluster", "remove", "3", "--to", $"redis://:{password}@{cluster.Nodes[0].Resp}");
        await cluster.WaitAsync("the two others hold everything", node => Info(node) is var info &&
            !info.Contains("state=down", StringComparison.Ordinal) && info.Contains("cluster_partitions_held:4096", StringComparison.Ordinal));

        string Info(NodeProcess node)
        {
            using RespClient client = node.Connect();
            client.Call("AUTH", password);
            return client.Call("INFO", "replication", "cluster").Text;
        }
    }
}
