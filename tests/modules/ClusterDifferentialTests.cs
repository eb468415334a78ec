using System.Net.Sockets;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Modules.Tests;

/// <summary>One connection to a cluster of real nodes is answered as by a node alone, byte for byte: wherever its commands run,
/// and whether keys are held, glanced at or copied. Commands come in pipelines, transactions and scripts, mistakes included.
/// </summary>
[TestClass]
[TestCategory(Tier.Extended)]
[DoNotParallelize]
public sealed class ClusterDifferentialTests
{
    private const int Nodes = 4;
    private const int Conversations = 20;
    private const int Databases = 16;
    private const string Script = "return redis.pcall(unpack(ARGV))";

    private const string Stream = "(x|y|z)";
    private const string List = "(l|m|n)";
    private const string Text = "(a|b|c)";

    private static readonly int Pipelines = TestSize.Of(40, whenLong: 120);

    private static readonly string[] Streams =
    [
        $"XADD {Stream} (|||MAXLEN 3|ACKED MINID %) # f v",
        $"XADD {Stream} # f v",
        $"XGROUP (CREATE {Stream} (g|h) (0|$) MKSTREAM|CREATE {Stream} g 0|SETID {Stream} g %)",
        $"XREADGROUP GROUP (g|h) (c|d) (|COUNT 1) STREAMS ({Stream} (>|>|0)|x y > >)",
        $"(XACK {Stream} (g|h)|XDEL {Stream}|XACKDEL {Stream} g IDS 2|XSETID {Stream} #) % %",
        $"XCLAIM {Stream} (g|h) (c|d) 0 % % (|FORCE|LASTID %)",
        $"(XINFO STREAM {Stream}|XINFO GROUPS {Stream}|XPENDING {Stream} g|XREAD STREAMS x y 0 %)",
        $"(RENAME {Stream} {Stream}|COPY {Stream} {Stream} REPLACE|XSETID {Stream} #)",
    ];

    private static readonly string[] ListsAndStrings =
    [
        $"(RPUSH|LPUSH) {List} # #",
        $"(LSET {List} (0|-1) #|LRANGE {List} 0 -1|LMOVE {List} {List} LEFT RIGHT)",
        $"(LMPOP 2|BLMPOP 0.001 2) {List} {List} (LEFT|RIGHT|)",
        $"(RENAME {List} {List}|COPY {List} {List} REPLACE)",
        $"(SET {Text} # (|GET|NX|EXAT 4100000000|KEEPTTL)|MSET {Text} 1 {Text} 2|INCR {Text})",
        $"(SETBIT {Text} (1|9000|20000) (0|1)|SETRANGE {Text} (0|2000) #|APPEND {Text} #|BITOP XOR {Text} {Text} {Text})",
        $"(GET|GET|EXPIRETIME|DEL) {Text}",
    ];

    [TestMethod]
    [Timeout(600_000)]
    [DataRow(true, DisplayName = "each keeps a part")]
    [DataRow(false, DisplayName = "all keep everything")]
    public async Task RandomCommands_OnOneConnection_AnswerAsANodeAlone(bool isPartial)
    {
        using ProcessCluster alone = await ProcessCluster.StartAsync(1, secret: "alone");
        using ProcessCluster cluster = await ProcessCluster.StartAsync(
            Nodes, settings: isPartial ? ProcessCluster.Partial : new() { ["MAREKVS_PARTIAL"] = "false" }, isPatient: true);
        if (isPartial)
        {
            await cluster.WaitForOwnersAsync();
        }

        for (int seed = 0; seed < Conversations; seed++)
        {
            var random = new Random(seed);
            Func<string[]> next = (seed / Nodes) switch
            {
                0 => new CommandDraws(random, Streams).Next,
                1 => new CommandDraws(random, ListsAndStrings) { Unspoiled = ["BLMPOP", "SET"] }.Next,
                2 or 3 => new RandomCommands(random).NextSteady,
                _ => new CommandDraws(random, WholeDatabases(seed % Nodes, Nodes + (seed % Nodes))) { Unspoiled = ["SWAPDB"] }.Next,
            };
            using RedisConnection expected = Connect(alone.Nodes[0], seed % Databases);
            using RedisConnection actual = Connect(cluster.Nodes[seed % Nodes], seed % Databases);
            for (int step = 0; step < Pipelines; step++)
            {
                Compare(expected, actual, NextPipeline(random, next), $"seed {seed}, step {step}");
            }
        }
    }

    private static string[] WholeDatabases(int one, int other) =>
    [
        $"(SET {Text} #|MSETNX {Text} 1 {Text} 2|INCR {Text}|DEL {Text}|RPUSH {List} #|LMOVE {List} {List} LEFT RIGHT)",
        $"(GET {Text}|LPOP {List}|RENAME {Text} {Text}|EXISTS {Text} {List}|WATCH {Text} {List}|UNWATCH)",
        $"(DBSIZE|DBSIZE|FLUSHDB|SWAPDB {one} {other}|SWAPDB {one} {other}|SELECT ({one}|{other}))",
    ];

    /// <summary>Each database is used at one node only: what was written at another may not have arrived.</summary>
    private static RedisConnection Connect(NodeProcess node, int database)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp)
        {
            NoDelay = true,
            ReceiveTimeout = (int)Eventually.Patience.TotalMilliseconds,
        };
        socket.Connect(node.Resp);
        var connection = new RedisConnection(new NetworkStream(socket, ownsSocket: true));
        Assert.AreEqual(Resp.Ok, connection.Run($"SELECT {database}"));
        return connection;
    }

    private static List<string[]> NextPipeline(Random random, Func<string[]> next)
    {
        List<string[]> commands = [];
        for (int count = random.Next(1, 8); count > 0; count--)
        {
            string[][] drawn = random.Next(12) switch
            {
                0 => [["MULTI"], next(), next(), next(), ["EXEC"]],
                1 => [["EVAL", Script, "0", .. next()]],
                2 => [["EVAL", Script, "1", $"owner{random.Next(8)}", .. next()]],
                3 => [["MULTI"], next(), ["PUBLISH", "nobody", "x"], next(), ["UNWATCH"], ["EXEC"]],
                _ => [next()],
            };
            commands.AddRange(drawn.Where(command => !command.Contains("MOVE") && !command.Contains("DB")));
        }

        return commands;
    }

    private static void Compare(RedisConnection expected, RedisConnection actual, List<string[]> commands, string place)
    {
        commands.ForEach(expected.Send);
        commands.ForEach(actual.Send);
        string said = string.Join("; ", commands.Select(command => string.Join(' ', command)));
        for (int i = 0; i < commands.Count; i++)
        {
            Assert.AreEqual(expected.ReadReply(), actual.ReadReply(), $"{place}, command {i} of {said}");
        }
    }
}
