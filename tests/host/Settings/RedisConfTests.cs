using System.Net;
using System.Text;
using Marekvs.Host.Settings;
using Marekvs.Host.Startup;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;
using Replies = Marekvs.Testing.Resp;

namespace Marekvs.Host.Tests.Settings;

[TestClass]
public sealed class RedisConfTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task File_MeansWhatItMeansToRedis_AlsoAfterARewrite()
    {
        Save("conf.d/20.conf", "timeout 720\nslowlog-max-len 20");
        Save("conf.d/10.conf", "timeout 710\nacllog-max-len 10");
        Save("conf.d/.hidden.conf", "maxmemory-samples 9");
        string file = Save("redis.conf", $"""
            # it's a comment
            timeout 700
            include {_directory.Path}/co*.d/*.conf
            include {_directory.Path}/none/*.conf
              SlowLog-Max-Len   '30'
            maxmemory 1GB
            maxmemory-policy allkeys-lfu
            masterauth "a \"b\" \x41\t#"
            lua-time-limit 12345
            hash-max-ziplist-entries 7
            databases 3
            client-output-buffer-limit normal 1mb 2kb 3
            client-output-buffer-limit pubsub 4m 5k 6
            notify-keyspace-events "Ex"
            rename-command FLUSHALL ""
            rename-command XREADGROUP groupfetch
            rename-command GET fetch
            user alice on ">two words" ~a:* +get "(~b:* +set)"
            """);
        string[] parameters =
        [
            "timeout", "slowlog-max-len", "acllog-max-len", "maxmemory", "maxmemory-policy", "maxmemory-samples", "masterauth",
            "busy-reply-threshold", "hash-max-listpack-entries", "databases", "client-output-buffer-limit", "notify-keyspace-events",
        ];
        string[] questions =
        [
            .. parameters.Select(name => $"CONFIG GET {name}"), "ACL USERS", "FLUSHALL SYNC", "GET k", "FETCH k", "FETCH",
            "EVAL \"return {redis.pcall('get', 'k').err ~= nil, redis.call('fetch', 'k')}\" 0",
            "XGROUP CREATE s g 0 MKSTREAM", "XADD s 1 f v", "GROUPFETCH GROUP g c STREAMS s >",
            "AUTH alice \"two words\"", "FETCH a:1", "SET b:1 v",
        ];
        foreach (int timeout in new[] { 720, 900 })
        {
            using var redis = new RedisServer(configuration: file);
            await using TestNode node = await StartAsync(file);
            using RedisConnection client = node.Connect(), keeper = node.Connect();
            Array.ForEach(questions, question => Assert.AreEqual(redis.Run(question), client.Run(question), question));
            Assert.AreEqual(timeout, node.Server.Live.TimeoutSeconds);

            keeper.Run("CONFIG SET timeout 900 busy-reply-threshold 54321 masterauth \"it's\\n\" client-output-buffer-limit \"normal 0 0 0\"");
            keeper.Run("ACL SETUSER bob on >p");
            Assert.AreEqual(Replies.Ok, keeper.Run("CONFIG REWRITE"));
        }

        string written = File.ReadAllText(file);
        Assert.StartsWith("# it's a comment\n", written);
        Assert.Contains("masterauth \"it's\\x0a\"\nbusy-reply-threshold 54321\nhash-max", written);
        Assert.Contains("user bob on", written);
    }

    [TestMethod]
    public async Task Arguments_WinOverVariables_AndThoseOverTheFile()
    {
        string file = Save("redis.conf", """
            timeout 701
            acllog-max-len 1
            slowlog-max-len 1
            databases 1
            save 1 2
            save ""
            save 900 1
            save 60 5
            appendonly no
            list-max-ziplist-value 64
            tls-ciphers HIGH
            syslog-enabled no
            loadmodule /opt/rejson.so a b
            unixsocket node.sock
            """);
        await using TestNode node = await StartAsync(
            file, ["--timeout", "703", "--node.databases=3", "--dir", _directory.Path, "--bind", "127.0.0.1", "-127.0.0.2"],
            ("MAREKVS_TIMEOUT", "702"), ("MAREKVS_ACLLOG_MAX_LEN", "2"), ("MAREKVS_DATABASES", "2"));
        using RespClient client = RespClient.Connect(new IPEndPoint(IPAddress.Parse("127.0.0.2"), node.Server.AnnouncedPort));

        Assert.AreEqual(
            $"703,2,1,3,900 1 60 5,{_directory.Path},{_directory.Combine("node.sock")}",
            string.Join(',', "timeout acllog-max-len slowlog-max-len databases save dir unixsocket".Split(' ')
                .Select(name => client.Call("CONFIG", "GET", name).Items[1].Text)));
        Assert.EndsWith(": appendonly, list-max-ziplist-value, save", node.Blueprint.Directives.Idle);
        Assert.EndsWith(": loadmodule rejson.so, tls-ciphers", node.Blueprint.Directives.Unmet);
    }

    [TestMethod]
    [DataRow("a.conf|--port|1|--check-config", "a.conf --check-config; port=1")]
    [DataRow("--check-config|a.conf|--save|--bind|*|-::*|-", "--check-config a.conf; save=; bind=*,-::*; input")]
    [DataRow("--requirepass|--check-config|--config=x", "--config=x; requirepass=--check-config")]
    [DataRow("--Save 60 1|--rename-command KEYS \"\"|--requirepass #a=b|--masterauth=a b", "; save=60,1; rename-command=KEYS,; requirepass=#a=b; masterauth=a b")]
    public void CommandLine_IsSplit(string args, string expected)
    {
        var split = SplitArguments.Of(args.Split('|'), ["--config", "--check-config"]);

        Assert.AreEqual(expected, string.Join(' ', split.Own) +
            string.Concat(split.Directives.Select(d => $"; {d.Name}={string.Join(',', d.Values)}")) + (split.ReadsInput ? "; input" : ""));
    }

    [TestMethod]
    [DataRow("utf-8", "\r\n")]
    [DataRow("utf-16", "\r\n")]
    [DataRow("utf-16BE", "\r")]
    public async Task File_AsPeopleSaveIt_ReadsTheSame(string encoding, string lineEnd)
    {
        string file = _directory.Combine("redis.conf");
        File.WriteAllText(file, $"requirepass\tvoilà \t{lineEnd}\uFEFF# joined{lineEnd}\tdatabases 2", Encoding.GetEncoding(encoding));

        await using TestNode node = TestNode.DrawAsRedis(file, []);

        Assert.IsEmpty(node.Mistakes);
        Assert.AreEqual(("voilà", 2), (node.Server.Live.RequirePass, node.Server.Settings.Get(SettingTable.Databases)));
    }

    [TestMethod]
    public async Task Mistakes_AreAllNamedWithTheirLines_AndWithoutSecrets()
    {
        (string Line, string Mistake)[] lines =
        [
            ("maxmemroy 1gb", ":1: maxmemroy is unknown; did you mean \"maxmemory\"?"),
            ("requirepass \"secret", ":2 has unbalanced quotes"),
            ("requirepass secret # mine", ":3: requirepass is unknown or has a wrong number of arguments; a comment"),
            ("port 70000", ":4: port is \"70000\""),
            ("maxmemory much", ":5: maxmemory: argument must be a memory value"),
            ($"include {_directory.Path}/*.conf", "includes itself"),
            ($"include {_directory.Path}/absent", ":7: include cannot be read"),
            ("requirepass \"secret\\xff\"", ":8 has invalid UTF-8"),
            ("user bob \"~a +@all\" >secret", ":9: user has a space"),
            ("rename-command NOSUCH secret", "no command NOSUCH"),
            ("rename-command GET set", "new name of GET"),
            ("sentinel monitor m 127.0.0.1 1 2", "listen.sentinelPort"),
            ("tls-port auto", "there is no certificate"),
        ];

        await using TestNode node = TestNode.DrawAsRedis(Save("redis.conf", string.Join('\n', lines.Select(line => line.Line))), []);

        string told = string.Join('\n', node.Mistakes);
        Assert.HasCount(lines.Length, node.Mistakes, told);
        Array.ForEach(lines, line => Assert.Contains(line.Mistake, told));
        Assert.DoesNotContain("secret", told);
    }

    [TestMethod]
    public async Task Rewrite_ThatWouldNameAUserTwice_IsRefused()
    {
        await using TestNode node = await StartAsync(Save("redis.conf", $"include {Save("users", "user alice on")}"));
        using RedisConnection client = node.Connect();
        client.Run("ACL SETUSER bob");

        Assert.Contains("users are named outside it", client.Run("CONFIG REWRITE"));
    }

    private static async Task<TestNode> StartAsync(string file, string[]? args = null, params (string, string)[] environment)
    {
        TestNode node = TestNode.DrawAsRedis(file, args ?? [], environment);
        Assert.IsEmpty(node.Mistakes, string.Join('\n', node.Mistakes));
        await node.StartAsync();
        return node;
    }

    private string Save(string name, string text)
    {
        string path = _directory.Combine(name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllLines(path, [text]);
        return path;
    }
}
