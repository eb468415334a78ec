using System.Text;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Coordination;
using Marekvs.Host.ClusterWide;
using Marekvs.Testing;
using static Marekvs.Host.Tests.ClusterWide.SharingNode;

namespace Marekvs.Host.Tests.ClusterWide;

[TestClass]
[TestCategory(Tier.Integration)]
public sealed class ClusterUserTests
{
    private const string Alice = "CLUSTER ACL SETUSER alice on >old ~* +@all";

    /// <summary>The other node edits later and more often, and its clock is years ahead.</summary>
    [TestMethod]
    [DataRow("DELUSER alice", false)]
    [DataRow("SETUSER alice off", false)]
    [DataRow("SETUSER alice <old", true)]
    public async Task Revocation_ConcurrentWithOtherEdits_Wins(string revocation, bool keepsOtherPassword)
    {
        await using SharingNode one = await StartAsync();
        await using SharingNode other = await StartAsync();
        one.Do(Alice);
        one.Merge(other);
        Stamp future = Stamp.FromUnixMilliseconds(TimeProvider.System.GetUtcNow().AddYears(5).ToUnixTimeMilliseconds());
        other.Map("users").Join(MapState.Of([new([0], null)], future, node: 9));

        one.Do($"CLUSTER ACL {revocation}");
        other.Do("CLUSTER ACL SETUSER alice on >old >new", "CLUSTER ACL SETUSER alice -append", "CLUSTER ACL SETUSER alice -set");
        one.Merge(other);

        foreach (SharingNode node in new[] { one, other })
        {
            Assert.IsFalse(node.Accepts("alice", "old"));
            Assert.AreEqual(keepsOtherPassword, node.Accepts("alice", "new"));
            Assert.AreEqual("", node.Info("cluster_users_drift"));
        }

        Assert.AreEqual(one.Info("acl_fingerprint"), other.Info("acl_fingerprint"));
        one.Do(Alice);
        one.Merge(other);
        Assert.IsTrue(other.Accepts("alice", "old"), "an edit that has seen the revocation ends it");
    }

    [TestMethod]
    public async Task RevokedKeys_ConcurrentWithMoreGrants_StayRevoked_AlsoAfterTheNextEdit()
    {
        await using SharingNode one = await StartAsync();
        await using SharingNode other = await StartAsync();
        one.Do("CLUSTER ACL SETUSER app on >secret ~app:* ~payroll:* +get");
        one.Merge(other);

        other.Do("CLUSTER ACL SETUSER app +set", "CLUSTER ACL SETUSER app +append");
        one.Do("CLUSTER ACL SETUSER app resetkeys ~app:*");
        one.Merge(other);
        Assert.AreEqual(one.Client.Run("ACL LIST"), other.Client.Run("ACL LIST"));
        Assert.Contains("no permissions", other.Client.Run("ACL DRYRUN app GET payroll:ann"));
        Assert.AreEqual(Ok, other.Client.Run("ACL DRYRUN app GET app:1"));

        other.Do("CLUSTER ACL SETUSER app +set");
        one.Merge(other);
        Assert.Contains("no permissions", one.Client.Run("ACL DRYRUN app GET payroll:ann"));
        Assert.AreEqual(Ok, one.Client.Run("ACL DRYRUN app SET app:1 v"));
    }

    [TestMethod]
    public async Task User_DeletedAndCreatedAgain_GetsNothingFromAConcurrentEdit_AndLosesItsConnections()
    {
        await using SharingNode one = await StartAsync();
        await using SharingNode other = await StartAsync();
        one.Do(Alice);
        one.Merge(other);
        using RedisConnection alice = other.Node.Connect();
        Assert.AreEqual(Ok, alice.Run("AUTH alice old"));

        one.Do("CLUSTER ACL DELUSER alice", "CLUSTER ACL SETUSER alice on >new ~* +get");
        other.Do("CLUSTER ACL SETUSER alice >stale -append", "CLUSTER ACL SETUSER alice -incr", "CLUSTER ACL SETUSER alice -decr");
        one.Merge(other);

        Assert.IsTrue(other.Accepts("alice", "new"));
        Assert.IsFalse(other.Accepts("alice", "stale"));
        Assert.Contains("no permissions", other.Client.Run("ACL DRYRUN alice SET k v"));
        await Eventually.HoldsAsync("it is closed", () => !other.Client.Run("CLIENT LIST").Contains("user=alice", StringComparison.Ordinal));
    }

    [TestMethod]
    public async Task PasswordAndPermissions_ChangedConcurrently_BothHold()
    {
        await using SharingNode one = await StartAsync();
        await using SharingNode other = await StartAsync();
        one.Do(Alice);
        one.Merge(other);

        one.Do("CLUSTER ACL SETUSER alice -set");
        other.Do("CLUSTER ACL SETUSER alice >third", "CLUSTER ACL SETUSER alice resetpass >new");
        one.Merge(other);

        Assert.IsTrue(one.Accepts("alice", "new"));
        Assert.IsFalse(one.Accepts("alice", "old"));
        Assert.Contains("no permissions", other.Client.Run("ACL DRYRUN alice SET k v"));
    }

    /// <summary>As a restore does, or an old disk after the map has dropped its tombstones.</summary>
    [TestMethod]
    public async Task Entries_WrittenBack_TakeEffect_AndUndoNoRevocation()
    {
        await using SharingNode node = await StartAsync();
        await using SharingNode empty = await StartAsync();
        node.Do(Alice, "CLUSTER ACL SETUSER bob on >old", "CLUSTER CONFIG SET timeout 900");
        Dictionary<byte[], byte[]?> users = node.Map("users").Entries.ToDictionary(entry => entry.Key, byte[]? (entry) => entry.Value);
        node.Do("CLUSTER ACL DELUSER alice", "CLUSTER ACL SETUSER bob resetpass >new");

        await node.Map("users").Change(users);
        await empty.Map("users").Change(users);
        await empty.Map("settings").Change(node.Map("settings").Entries.ToDictionary(entry => entry.Key, byte[]? (entry) => entry.Value));

        Assert.IsFalse(node.Accepts("alice", "old") || node.Accepts("bob", "old"));
        Assert.IsTrue(node.Accepts("bob", "new"));
        Assert.IsTrue(empty.Accepts("alice", "old"));
        Assert.AreEqual("900", empty.Config("timeout"));
    }

    [TestMethod]
    [DataRow("DELUSER alice", ":1\r\n")]
    [DataRow("SETUSER alice off", Ok)]
    public async Task Revocation_ClosesConnections_ButTheCallerGetsItsReply(string revocation, string reply)
    {
        await using SharingNode node = await StartAsync();
        node.Do(Alice);
        using RedisConnection idle = node.Node.Connect();
        using RedisConnection caller = node.Node.Connect();
        Assert.AreEqual(Ok + Ok, idle.Run("AUTH alice old") + caller.Run("AUTH alice old"));

        Assert.AreEqual(reply, caller.Run($"CLUSTER ACL {revocation}"));

        await Eventually.HoldsAsync("both are closed", () => !node.Client.Run("CLIENT LIST").Contains("user=alice", StringComparison.Ordinal));
    }

    [TestMethod]
    public async Task NodeThatDoesNotServeYet_ClosesConnectionsThatUsedARemovedPassword()
    {
        await using SharingNode one = await StartAsync();
        await using SharingNode joining = await StartAsync();
        one.Do("CLUSTER CONFIG SET requirepass hush");
        joining.Do("SET k v");
        joining.Node.Blueprint.Clients.Refuse("LOADING this node is joining the cluster");
        Assert.StartsWith("-LOADING", joining.Client.Run("CLUSTER ACL SETUSER alice on"));

        one.Merge(joining);

        await Eventually.HoldsAsync("it is closed", () => joining.Node.Blueprint.Clients.Count == 0);
        Assert.AreEqual("+PONG\r\n", one.Client.Run("PING"), "a node that serves keeps its connections, as after CONFIG SET");
    }

    [TestMethod]
    public async Task Users_AfterARestartAndAclLoad_OverrideTheNodesOwn()
    {
        using var directory = new TemporaryDirectory();
        File.WriteAllText(directory.Combine("users.acl"), "user alice on >own +@all\nuser bob on >own +@all\nuser carol on >own\n");
        (string, string)[] environment = [("MAREKVS_DATA_DIR", directory.Combine("data")), ("MAREKVS_ACLFILE", directory.Combine("users.acl"))];
        await using (SharingNode before = await StartAsync(environment))
        {
            before.Do("CLUSTER ACL DELUSER alice", "CLUSTER ACL SETUSER bob resetpass >shared", "CLUSTER CONFIG SET requirepass hush timeout 900");
        }

        await using SharingNode node = await StartAsync(environment);
        Assert.StartsWith("-NOAUTH", node.Client.Run("PING"));
        node.Do("AUTH hush", "ACL LOAD");

        Assert.IsFalse(node.Accepts("alice", "own") || node.Accepts("bob", "own") || node.Accepts("default", "any"));
        Assert.IsTrue(node.Accepts("bob", "shared") && node.Accepts("carol", "own"));
        Assert.AreEqual("900", node.Config("timeout"));
    }

    [TestMethod]
    public async Task LocalChange_IsDrift_UntilTheUserIsSetAgain()
    {
        await using SharingNode one = await StartAsync();
        await using SharingNode other = await StartAsync();
        one.Do(Alice + " (%R~x:* +get)", "CLUSTER ACL DELUSER bob");
        one.Merge(other);

        other.Do("ACL SETUSER alice >local", "ACL SETUSER bob on", "CLUSTER ACL SETUSER carol on");
        one.Merge(other);
        Assert.IsFalse(one.Accepts("alice", "local"));
        Assert.AreEqual(("", "alice,bob"), (one.Info("cluster_users_drift"), other.Info("cluster_users_drift")));
        Assert.AreNotEqual(one.Info("acl_fingerprint"), other.Info("acl_fingerprint"));
        Assert.Contains("marekvs_configuration_drift 2", await other.Node.Http.GetStringAsync("/metrics"));

        one.Do("CLUSTER ACL SETUSER alice", "CLUSTER ACL DELUSER bob");
        one.Merge(other);
        Assert.AreEqual("", other.Info("cluster_users_drift"));
        Assert.AreEqual(one.Client.Run("ACL LIST"), other.Client.Run("ACL LIST"));
        Assert.AreEqual(one.Info("acl_fingerprint"), other.Info("acl_fingerprint"));
        Assert.StartsWith("*2\r\n", other.Client.Run("CLUSTER ACL LIST"));
    }

    [TestMethod]
    public async Task Rules_ThatNameACommandTheNodeLacks_ApplyWithoutIt_AndAreDrift()
    {
        await using SharingNode one = await StartAsync();
        await using SharingNode other = await StartAsync(("MAREKVS_DISABLED_FEATURES", "diagnostics"));
        one.Do(Alice + " -slowlog -set");
        one.Merge(other);

        Assert.IsTrue(other.Accepts("alice", "old"));
        Assert.Contains("no permissions", other.Client.Run("ACL DRYRUN alice SET k v"));
        Assert.AreEqual("alice", other.Info("cluster_users_drift"));
        Assert.Contains("commands that this node lacks", other.Client.Run("CLUSTER ACL SETUSER alice >new"));
    }

    [TestMethod]
    public async Task Node_WithoutTheClusterCommand_StillFollows()
    {
        await using SharingNode one = await StartAsync();
        await using SharingNode other = await StartAsync(("MAREKVS_DISABLED_FEATURES", "redis-cluster"));
        one.Do(Alice);
        one.Merge(other);

        Assert.IsTrue(other.Accepts("alice", "old"));
        Assert.StartsWith("-ERR unknown command", other.Client.Run("CLUSTER INFO"));
    }

    [TestMethod]
    public async Task Passwords_AreInNoMapLogOrMonitor_AndNotRewritten()
    {
        await using SharingNode node = await StartAsync();
        using RedisConnection monitor = node.Node.Connect();
        node.Do("CONFIG SET slowlog-log-slower-than 0");
        Assert.AreEqual(Ok, monitor.Run("MONITOR"));

        node.Do("CLUSTER ACL SETUSER alice on >hush", "CLUSTER CONFIG SET timeout 900 requirepass hush", "CONFIG REWRITE", "PING");
        node.Client.Run("CLUSTER CONFIG SET masterauth hush");

        Assert.Contains("PING", monitor.ReadReply());
        Assert.Contains("SETUSER", node.Client.Run("SLOWLOG GET 100"));
        Assert.DoesNotContain("hush", node.Client.Run("SLOWLOG GET 100") + node.Client.Run("CLUSTER CONFIG GET *") + node.Client.Run("CLUSTER ACL LIST"));
        Assert.DoesNotContain("hush", string.Concat(Directory.GetFiles(Path.Combine(node.Node.DataDirectory, "shared")).Select(File.ReadAllText)));
        Assert.DoesNotContain("alice", File.ReadAllText(node.Node.ConfigFile, Encoding.UTF8));
        Assert.DoesNotContain("900", File.ReadAllText(node.Node.ConfigFile, Encoding.UTF8));
    }

    [TestMethod]
    [DataRow("+cluster", "ACL SETUSER app +@all", "acl|setuser")]
    [DataRow("+@all -acl", "ACL LIST", "acl|list")]
    [DataRow("+cluster +config|get", "CONFIG UNSET requirepass", "config|set")]
    [DataRow("+@all -@dangerous", "CONFIG GET *", "cluster|config")]
    [DataRow("+@all -@admin", "ACL DELUSER app", "cluster|acl")]
    public async Task Command_WithoutTheRightToItsPerNodeForm_IsRefused(string rules, string command, string missing)
    {
        await using SharingNode node = await StartAsync();
        node.Do($"ACL SETUSER app on nopass {rules}", "AUTH app any");

        Assert.AreEqual($"-NOPERM User app has no permissions to run the '{missing}' command\r\n", node.Client.Run($"CLUSTER {command}"));
    }

    [TestMethod]
    public void Version_HasItsStoredForm_AndAnUnreadableOneDisablesTheUser()
    {
        byte[] stored = Convert.FromHexString("01" + "0200000000000000" + "0300000000000000" + "01" + "027E2A" + "01" + "066E6F70617373" + "0100000000000000");

        CollectionAssert.AreEqual((byte[])[.. stored[..9], 0, .. stored[10..]], new UserVersion(2, IsEnabled: true, "~*", [("nopass", 1)]).Encode());
        Assert.AreEqual("on nopass ~*", UserVersion.Decode(stored).Rules);
        Assert.AreEqual(("off -@all", "off -@all"), (UserVersion.Decode(stored[..^1]).Rules, UserVersion.Decode([2, .. stored[1..]]).Rules));
    }

    [TestMethod]
    public async Task BadInput_IsRefused_AndChangesNothing()
    {
        await using SharingNode node = await StartAsync();
        string[] commands = ["SETUSER", "SETUSER \"\" on", "SETUSER \"a b\"", "SETUSER a on +nosuch", "SETUSER a (+get", "DELUSER a default", "LIST x", "SAVE"];

        Array.ForEach(commands, command => Assert.StartsWith("-ERR ", node.Client.Run($"CLUSTER ACL {command}"), command));
        Assert.IsEmpty(node.Map("users").Entries);
    }
}
