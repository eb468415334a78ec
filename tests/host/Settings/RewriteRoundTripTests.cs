using Marekvs.Host.Access;
using Marekvs.Host.Tests.Access;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;
using Replies = Marekvs.Testing.Resp;

namespace Marekvs.Host.Tests.Settings;

/// <summary>Whatever was set, CONFIG REWRITE writes what the next start reads as the same.</summary>
[TestClass]
public sealed class RewriteRoundTripTests
{
    private const int Rounds = 8;
    private const int UsersEach = 25;

    private static readonly string[] Texts =
    [
        "a", "*", "größe", "日本", "\"quoted\"", "back\\slash", "voilà", "a,b", "a|b", "x\u00A0", "\u3000", "{}", "//", "#",
        "emoji😀", "[a-z]*", "\u0085", "İı", "tab\tbed", "line\nend", "ends ", "(", ")", "\uFEFF", "é\u0301",
    ];

    private static readonly (string Name, string[] Values)[] Parameters =
    [
        ("maxclients", ["100", "77"]), ("timeout", ["0", "77"]), ("tcp-keepalive", ["0", "60"]),
        ("proto-max-bulk-len", ["2mb", "3000000"]),
        ("maxmemory-clients", ["64mb", "100%", "0"]),
        ("client-query-buffer-limit", ["3mb", "9223372036854775807"]), ("tracking-table-max-keys", ["0", "5"]),
        ("client-output-buffer-limit", ["normal 1mb 2kb 3", "pubsub 0 0 0 slave 1 2 3"]), ("protected-mode", ["yes", "no"]),
        ("acllog-max-len", ["0", "9"]), ("acl-pubsub-default", ["allchannels", "resetchannels"]),
        ("maxmemory", ["0", "100mb"]), ("notify-keyspace-events", ["", "KEA", "Kg$"]),
        ("maxdata", ["0", "1gb"]), ("maxmemory-policy", ["noeviction", "volatile-lfu"]), ("lfu-decay-time", ["0", "7"]),
        ("slowlog-log-slower-than", ["-1", "0"]), ("slowlog-max-len", ["0", "5"]),
        ("latency-monitor-threshold", ["0", "12"]), ("latency-tracking", ["yes", "no"]),
        ("latency-tracking-info-percentiles", ["", "10 20.5", "0.0000001 100"]), ("loglevel", ["debug", "warning"]),
    ];

    [TestMethod]
    public async Task Rewrite_RandomSettingsAndUsers_AreTheSameAfterTheNextStart()
    {
        var random = new Random(5);
        await using TestNode node = await AclNode.StartAsync();
        using RedisConnection client = node.Connect();
        for (int round = 0; round < Rounds; round++)
        {
            Change(client, random);
            string settings = client.RunArguments(["CONFIG", "GET", "requirepass", .. Parameters.Select(p => p.Name)]);
            string users = client.Run("ACL LIST");
            Assert.AreEqual(Replies.Ok, client.Run("CONFIG REWRITE"));

            await using TestNode again = TestNode.DrawAgain(node);
            Assert.IsEmpty(again.Mistakes, string.Join('\n', again.Mistakes));
            await again.StartAsync();
            using RedisConnection next = again.Connect();
            next.Run("AUTH operator x");
            Assert.AreEqual(users, next.Run("ACL LIST"), $"round {round}");

            string[] now = next.RunArguments(["CONFIG", "GET", "requirepass", .. Parameters.Select(p => p.Name)]).Split("\r\n");
            string[] before = settings.Split("\r\n");
            CollectionAssert.AreEqual(before, now, $"round {round}");
        }
    }

    [TestMethod]
    public async Task Rewrite_PatternThatIsNoText_IsRefusedAndChangesNothing()
    {
        await using TestNode node = await AclNode.StartAsync();
        using RedisConnection client = node.Connect();
        byte[] before = File.ReadAllBytes(node.ConfigFile);
        client.Run("ACL SETUSER alice ~\"\\xff\"");

        Assert.Contains("user 'alice' have bytes that are no UTF-8", client.Run("CONFIG REWRITE"));

        CollectionAssert.AreEqual(before, File.ReadAllBytes(node.ConfigFile));
    }

    [TestMethod]
    public async Task Rewrite_UserWithoutAName_IsRefused()
    {
        await using TestNode node = await AclNode.StartAsync();
        using RedisConnection client = node.Connect();
        client.Run("ACL SETUSER \"\" on");

        Assert.Contains("user with an empty name cannot be written", client.Run("CONFIG REWRITE"));
    }

    /// <summary>Who changes the password in the environment, after it may have become known, must not find the old one kept
    /// with the users.</summary>
    [TestMethod]
    public async Task Rewrite_Users_LeaveThePasswordToItsSetting()
    {
        await using TestNode node = await AclNode.StartAsync(("MAREKVS_REQUIREPASS", "old"));
        using RedisConnection client = node.Connect();
        client.Run("AUTH old");
        client.Run("ACL SETUSER alice on >p");
        Assert.AreEqual(Replies.Ok, client.Run("CONFIG REWRITE"));

        await using TestNode again = TestNode.DrawAgain(node, ("MAREKVS_REQUIREPASS", "new"));
        await again.StartAsync();
        using RedisConnection next = again.Connect();

        Assert.StartsWith("-WRONGPASS", next.Run("AUTH old"));
        Assert.AreEqual(Replies.Ok, next.Run("AUTH new"));
    }

    private static void Change(RedisConnection client, Random random)
    {
        foreach ((string name, string[] values) in Parameters)
        {
            Assert.AreEqual(Replies.Ok, client.RunArguments("CONFIG", "SET", name, values[random.Next(values.Length)]));
        }

        client.RunArguments("CONFIG", "SET", "requirepass", random.Next(3) == 0 ? "" : Text(random));
        client.Run("ACL SETUSER operator on nopass ~* &* +@all");
        for (int i = 0; i < UsersEach; i++)
        {
            // What Redis would refuse is refused, and whatever is taken has to last.
            client.RunArguments(["ACL", "SETUSER", Text(random), .. Words(random)]);
        }
    }

    private static string Text(Random random) => AclWords.Of(Texts[random.Next(Texts.Length)]);

    private static IEnumerable<string> Words(Random random)
    {
        string[] fixedWords =
        [
            "on", "off", "nopass", "resetpass", "allkeys", "resetkeys", "allchannels", "resetchannels", "+@all", "-@all",
            "+get", "-get", "+@read", "-@dangerous", "+config|get", "-config", "reset", "clearselectors", "%RW~*", "~*",
            "skip-sanitize-payload", "+CONFIG|SET", "-@ADMIN",
        ];
        for (int i = random.Next(6); i >= 0; i--)
        {
            string text = Text(random);
            yield return random.Next(9) switch
            {
                0 => ">" + text,
                1 => "~" + text,
                2 => "%R~" + text,
                3 => "%W~" + text,
                4 => "&" + text,
                5 => "+select|" + text,
                6 => $"(~{text} +get %R~b)",
                _ => fixedWords[random.Next(fixedWords.Length)],
            };
        }
    }
}
