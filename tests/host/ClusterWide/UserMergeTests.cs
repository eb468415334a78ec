using Marekvs.Abstractions.Commands;
using Marekvs.Host.Access;
using Marekvs.Host.ClusterWide;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.ClusterWide;

[TestClass]
public sealed class UserMergeTests
{
    private static readonly string[] Edits =
    [
        "+@all", "-@all", "+@read", "-@read", "+@write", "-@dangerous", "+get", "-get", "+set", "-set", "+config", "-config", "+config|get",
        "-config|set", "+select|1", "-select", "+publish", "+psubscribe", "allkeys", "resetkeys", "~a*", "~ab*", "%R~b*", "%W~b*", "~?b*",
        "allchannels", "resetchannels", "&a*", "&ab*", "db=0", "db=1", "alldbs", "clearselectors", "(~b* +set)", "(~* +@read)", "(%R~a* +get db=1)",
    ];

    private static readonly string[] Calls =
    [
        "GET a", "GET ab", "GET b", "GET bb", "SET ab v", "SET b v", "GETSET b v", "CONFIG GET x", "CONFIG SET x y", "SELECT 0", "SELECT 1",
        "PUBLISH a m", "PUBLISH ab m", "PSUBSCRIBE ab*", "KEYS *",
    ];

    private static readonly TestNode Node = TestNode.Draw(["keys", "pubsub", "strings"]);

    [ClassCleanup]
    public static async Task StopAsync() => await Node.DisposeAsync();

    [TestMethod]
    [DataRow("+@all", "-set", "-@dangerous +keys", "resetchannels +@all -@dangerous -set +keys")]
    [DataRow("+@read", "+set", "+del", "resetchannels -@all +@read")]
    [DataRow("+@all", "-get", "-@all +@read", "resetchannels -@all +@read -get")]
    [DataRow("+select", "-select +select|1", "+get", "resetchannels -@all -select +select|1")]
    [DataRow("~*", "resetkeys ~app:*", "resetkeys %R~app:eu:* ~other", "%R~app:eu:* resetchannels -@all")]
    [DataRow("&a &b", "resetchannels &a", "allchannels", "resetchannels &a -@all")]
    [DataRow("", "db=0,1", "db=1,2", "resetchannels db=1 -@all")]
    [DataRow("(~a ~b +get) (~c +set)", "clearselectors (~a +get)", "(~d +del)", "resetchannels -@all (~a resetchannels -@all +get)")]
    public void Permissions_AreThoseThatBothVersionsGrant(string before, string one, string other, string merged)
    {
        UserVersion start = Edit(UserVersion.None, before);

        Assert.AreEqual("sanitize-payload " + merged, Merge(Edit(start, one), Edit(start, other)).Permissions);
    }

    [TestMethod]
    [DataRow(">a >b", "<a", "<a;>a", "b")]
    [DataRow(">a", "<a", "nopass", "")]
    [DataRow(">a", "+get", "nopass", "a")]
    [DataRow("nopass", ">a", "+get", "a")]
    [DataRow("nopass", "resetpass", "+get", "")]
    [DataRow("nopass", "+set", "+get", "abc")]
    [DataRow(">a", "<a >b", ">c", "bc")]
    [DataRow(">a", "off;on", ">b", "a")]
    [DataRow(">a", "off", "off;on", "")]
    public void Passwords_ThatAVersionHasRevoked_AreRefused(string before, string one, string other, string accepted)
    {
        UserVersion start = Edit(UserVersion.None, "on " + before);
        UserVersion[] versions = [one.Split(';').Aggregate(start, Edit), other.Split(';').Aggregate(start, Edit)];

        foreach (AclRules rules in new[] { Parse(Merge(versions)), Parse(Merge(versions[1], versions[0])) })
        {
            Assert.AreEqual(accepted, string.Concat("abc".Where(password => rules.Accepts([(byte)password]))));
        }
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public void RandomEdits_MergeAlikeInAnyOrder_AndAllowNothingThatAVersionDenies()
    {
        int allowed = 0;
        for (int seed = 0; seed < 100; seed++)
        {
            var random = new Random(seed);
            UserVersion start = Edit(UserVersion.None, string.Join(' ', random.GetItems(Edits, 12)));
            UserVersion[] versions = [.. Enumerable.Range(0, 3).Select(_ => Edit(start, string.Join(' ', random.GetItems(Edits, 3))))];
            UserVersion merged = Merge(versions);

            Assert.AreEqual(merged.Rules, Merge(versions[2], versions[0], versions[1], versions[0]).Rules, $"seed {seed}");
            HashSet<string> calls = AllowedCalls(merged);
            calls.UnionWith(AllowedCalls(Merge(Merge(versions[..2]), versions[2])));
            Assert.IsTrue(versions.All(version => calls.IsSubsetOf(AllowedCalls(version))), $"seed {seed}");
            allowed += calls.Count;
        }

        Assert.IsGreaterThan(200, allowed);
    }

    private static UserVersion Merge(params UserVersion[] versions) => UserVersion.Merge(versions, Parse);

    private static AclRules Parse(UserVersion version) => Apply(version.Rules);

    private static UserVersion Edit(UserVersion version, string rules) => version.Next(Apply($"{version.Rules} {rules}"));

    /// <summary>Skips invalid rules, such as a pattern after <c>allkeys</c>.</summary>
    private static AclRules Apply(string text)
    {
        var rules = new AclRules(Node.Blueprint.Table, allChannels: false);
        AclWords.JoinSelectors(AclWords.Split(text), out _)!.ForEach(word => rules.Apply(word));
        return rules;
    }

    private static HashSet<string> AllowedCalls(UserVersion version)
    {
        (AclRules rules, HashSet<string> allowed) = (Parse(version), []);
        foreach (string call in Calls)
        {
            for (int database = 0; database < 2; database++)
            {
                CommandArgs args = CommandLine.ToArgs(CommandLine.ToBytes(CommandLine.Split(call)));
                if (rules.Check(Node.Blueprint.Table.Find(args, out _)!, args, database).IsNone)
                {
                    allowed.Add($"{database} {call}");
                }
            }
        }

        return allowed;
    }
}
