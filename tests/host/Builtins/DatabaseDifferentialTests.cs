using Marekvs.Host.Tests.Access;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Builtins;

/// <summary>
/// Runs the same random conversation of clients that use several databases here and on a real redis-server, and
/// compares all that each of them is sent, in order: three that read and write, one that listens to keyspace
/// notifications, one that monitors the others.
/// </summary>
[TestClass]
public sealed class DatabaseDifferentialTests
{
    private const int Steps = 3000;
    private const int Speakers = 3;
    private const int Listener = 3;
    private const int Monitor = 4;

    private static readonly string[] Keys = ["a", "b", "c"];
    private static readonly string[] Numbers = ["0", "1", "2", "9"];

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("RPUSH k a; SAVE; DEL k; WATCH k; FLUSHDB")]
    [DataRow("RPUSH k a; SAVE; DEL k; WATCH k; EVAL return(redis.call('FLUSHALL')) 0")]
    [DataRow("RPUSH k a; WATCH k; FLUSHDB")]
    [DataRow("WATCH k; EVAL redis.call('SET','k',1)redis.call('DEL','k') 0")]
    public async Task Watch_OfAKeyThatIsNotThereAtTheEnd_AbortsAsInRedis(string commands)
    {
        await using TestNode node = await AclNode.StartAsync();
        using var redis = new RedisServer();
        using RedisConnection ours = node.Connect();
        using RedisConnection theirs = redis.Connect();
        foreach (string command in $"SELECT 1; SET other v; SELECT 0; {commands}; MULTI; DBSIZE; EXEC".Split("; "))
        {
            ours.Send(command.Split(' '));
            theirs.Send(command.Split(' '));
            Assert.AreEqual(theirs.ReadReply(), ours.ReadReply(), command);
        }
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(1)]
    [DataRow(2)]
    [DataRow(3)]
    public async Task RandomConversation_EveryClient_IsSentWhatRedisSends(int seed)
    {
        await using TestNode node = await AclNode.StartAsync();
        using var redis = new RedisServer();
        RedisConnection[] ours = [.. Enumerable.Range(0, Monitor + 1).Select(_ => node.Connect())];
        RedisConnection[] theirs = [.. Enumerable.Range(0, Monitor + 1).Select(_ => redis.Connect())];
        foreach (RedisConnection[] clients in (RedisConnection[][])[ours, theirs])
        {
            clients[0].Run("CONFIG SET notify-keyspace-events KEA");
            clients[Listener].Run("PSUBSCRIBE __key*");
            clients[Monitor].Run("MONITOR");
        }

        var random = new Random(seed);
        for (int step = 0; step < Steps; step++)
        {
            int who = random.Next(Speakers);
            string[][] commands = Next(random);
            foreach (string[] command in commands)
            {
                ours[who].Send(command);
                theirs[who].Send(command);
            }

            string said = string.Join("; ", commands.Select(command => string.Join(' ', command)));
            foreach (int client in (int[])[who, Listener])
            {
                Assert.AreEqual(
                    Received(theirs[client]), Received(ours[client]),
                    $"seed {seed}, step {step}: client {client} after client {who} said {said}");
            }

            Assert.AreEqual(
                Shown(theirs[Monitor]), Shown(ours[Monitor]), $"seed {seed}, step {step}: monitor, {said}");
        }

        Array.ForEach(ours, client => client.Dispose());
    }

    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task SwapDatabases_ClientsThatWait_GetWhatIsTheirsNow()
    {
        await using TestNode node = await AclNode.StartAsync();
        using var redis = new RedisServer();
        foreach (Func<RedisConnection> connect in (Func<RedisConnection>[])[node.Connect, redis.Connect])
        {
            using RedisConnection waiting = connect();
            using RedisConnection other = connect();
            waiting.Run("SELECT 1");
            waiting.Send("BLPOP l 0");
            while (!other.Run("INFO clients").Contains("blocked_clients:1", StringComparison.Ordinal))
            {
            }

            other.Run("SELECT 2");
            other.Run("RPUSH l x");
            Assert.AreEqual("+OK\r\n", other.Run("SWAPDB 1 2"));
            Assert.AreEqual(Marekvs.Testing.Resp.Bulks("l", "x"), waiting.ReadReply());
            Assert.AreEqual(":0\r\n", other.Run("DBSIZE"));
        }
    }

    private static string[][] Next(Random random) => random.Next(26) switch
    {
        0 or 1 or 2 => [["SELECT", Any(random, [.. Numbers, "16", "-1", "x"])]],
        3 or 4 or 5 or 6 => [["SET", Any(random, Keys), $"{random.Next(10)}"]],
        7 or 8 => [["GET", Any(random, Keys)]],
        9 => [["DEL", Any(random, Keys)]],
        10 or 11 => [["MOVE", Any(random, Keys), Any(random, [.. Numbers, "16", "x"])]],
        12 or 13 =>
            [["COPY", Any(random, Keys), Any(random, Keys), "DB", Any(random, Numbers), .. Maybe(random, "REPLACE")]],
        14 => [["SWAPDB", Any(random, Numbers), Any(random, [.. Numbers, "16", "x"])]],
        15 => [["DBSIZE"], ["EXISTS", .. Keys]],
        16 => [["INFO", "keyspace"]],
        17 => random.Next(3) == 0 ? [["FLUSHDB"]] : random.Next(3) == 0 ? [["FLUSHALL"]] : [["DBSIZE"]],
        18 =>
            [["MULTI"], ["SELECT", Any(random, [.. Numbers, "16"])], ["INCR", Any(random, Keys)], ["DBSIZE"], ["EXEC"]],
        19 => [["MULTI"], ["SWAPDB", Any(random, Numbers), Any(random, Numbers)], ["GET", Any(random, Keys)], ["EXEC"]],
        20 => [["EVAL", "redis.call('SELECT', ARGV[1]) return redis.call('INCR', KEYS[1])", "1",
            Any(random, Keys), Any(random, Numbers)], ["GET", Any(random, Keys)]],
        21 => [["MULTI"], ["EVAL", "return redis.call('SELECT', ARGV[1])", "0", Any(random, Numbers)],
            ["GET", Any(random, Keys)], ["EXEC"]],
        22 or 23 => [["WATCH", Any(random, Keys)]],
        24 => [["MULTI"], ["SET", Any(random, Keys), "w"], ["EXEC"]],
        _ => [["RESET"], ["DBSIZE"]],
    };

    /// <summary>What a client has been sent, up to the answer to a PING of now.</summary>
    private static string Received(RedisConnection client)
    {
        client.Send("PING");
        string received = "";
        while (true)
        {
            string reply = client.ReadReply();
            if (reply is "+PONG\r\n" or "*2\r\n$4\r\npong\r\n$0\r\n\r\n")
            {
                return received;
            }

            received += reply;
        }
    }

    /// <summary>What a monitor is shown, without times and addresses, up to the two PINGs that ended it.</summary>
    private static string Shown(RedisConnection monitor)
    {
        var shown = new List<string>();
        while (shown.Count(line => line.EndsWith("\"PING\"\r\n", StringComparison.Ordinal)) < 2)
        {
            string line = monitor.ReadReply();
            int from = line.IndexOf('[', StringComparison.Ordinal);
            int to = line.IndexOf(']', StringComparison.Ordinal);
            string[] source = line[from..to].Split(' ');
            shown.Add((source[1] == "lua" ? line[from..to] : source[0]) + line[to..]);
        }

        return string.Concat(shown);
    }

    private static string Any(Random random, string[] choices) => choices[random.Next(choices.Length)];

    private static string[] Maybe(Random random, string option) => random.Next(2) == 0 ? [option] : [];
}
