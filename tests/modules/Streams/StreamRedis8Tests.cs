using System.Text.RegularExpressions;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Streams;

/// <summary>What streams have gained since Redis 7.4, beside Redis 8.8. Times, ids made of them, and the figures of
/// Redis's tree are taken for equal.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
[TestCategory(RedisServer.Category)]
public sealed partial class StreamRedis8Tests
{
    private const string Key = "(s|s|s|s|s|s|s|s|text|none)";
    private const string Policy = "(|KEEPREF|DELREF|ACKED|acked)";
    private const string Ids = "IDS (1 %|2 % %|3 % % %)";
    private const string Consumer = "(a|b|\"\")";
    private const string Trim = "(MAXLEN (|~) (3|9)|MINID (|~) %)";

    [TestMethod]
    [DataRow(1, 2, 4096)]
    [DataRow(2, 3, 4)]
    public async Task Groups_RandomCommands_AnswerAsRedis(int seed, int protocol, int residentElements)
    {
        await using var both = new Redis8Comparison(protocol, residentElements) { Neutral = Neutral };

        // Approximate trims go by Redis's nodes, of which there is one then.
        both.Redis.Run("CONFIG SET stream-node-max-entries 0 stream-node-max-bytes 0");
        both.Given("SET text t", "XGROUP CREATE s g 0 MKSTREAM");
        var draws = new CommandDraws(
            new Random(seed),
            "XADD s # f v",
            "XADD s # f v",
            $"XADD s {Policy} (|{Trim}) # f v",
            $"XTRIM {Key} ({Trim} {Policy}|{Policy} {Trim})",
            $"XDELEX {Key} ({Policy} {Ids}|{Ids} {Policy})",
            $"XACKDEL {Key} (g|h) ({Policy} {Ids}|{Ids} {Policy})",
            $"XNACK {Key} (g|h) (SILENT|fail|FATAL) (||FORCE) {Ids} (||RETRYCOUNT 7)",
            $"XREADGROUP GROUP (g|h) {Consumer} (|COUNT 2) (|CLAIM (0|9000000|-1|x)) (|||NOACK) STREAMS s >",
            $"XREADGROUP GROUP (g|h) {Consumer} COUNT 1 (|CLAIM 0) STREAMS s (>|%)",
            $"XCLAIM s (g|h) {Consumer} (0|9000000) % (|JUSTID)",
            $"XAUTOCLAIM s (g|h) {Consumer} (0|9000000) 0 COUNT 2",
            "XACK s (g|h) % %",
            $"XGROUP (CREATE s h (0|$)|DESTROY s h|SETID s g %|DELCONSUMER s g {Consumer})",
            $"XPENDING s (g|h) (|(|IDLE 9000000) - + 20 (|{Consumer}))",
            "XINFO STREAM s (|FULL)")
        {
            Unspoiled = ["XREADGROUP", "XCLAIM", "XAUTOCLAIM", "XGROUP", "XPENDING", "XINFO"],
        };
        for (int round = 0; round < 10; round++)
        {
            await both.RunAsync(draws.Next, steps: 400);
            both.Exchange("s", "copy");
            both.Given("XINFO STREAM copy FULL COUNT 0", "XREADGROUP GROUP g a CLAIM 9000000 STREAMS copy >");
        }
    }

    [TestMethod]
    [DataRow(1, 2, 4096)]
    [DataRow(2, 3, 4)]
    public async Task Producers_RandomCommands_AnswerAsRedis(int seed, int protocol, int residentElements)
    {
        const string Add = "XADD s (IDMP (p|q|\"\") (a|b|c|d|\"\")|IDMPAUTO (p|q|\"\")) (|MAXLEN 5) * (f v|f v g w|g w f v|f v f v|f w g v)";
        await using var both = new Redis8Comparison(protocol, residentElements) { Neutral = Neutral };
        both.Given("SET text t", "XADD s * f v", "XCFGSET s IDMP-DURATION 9000");
        var draws = new CommandDraws(
            new Random(seed),
            [
                .. Enumerable.Repeat(Add, 12),
                $"XCFGSET {Key} (|IDMP-DURATION (9000|86400|86401)) (|IDMP-MAXSIZE (1|3|5|10001))",
                $"XIDMPRECORD {Key} (p|\"\") (a|\"\") 1",
                "XINFO STREAM s",
            ]);
        for (int round = 0; round < 4; round++)
        {
            await both.RunAsync(draws.Next, steps: 500);
            both.Exchange("s", "copy");
            both.Given("XADD copy IDMP p a * f v", "XADD copy IDMP q b * f v", "XINFO STREAM copy");
        }
    }

    private static string Neutral(string[] command, string reply)
    {
        reply = Time().Replace(Figure().Replace(reply, "$1n"), "time");
        return command[0] is "XPENDING" or "XREADGROUP" ? IdleTime().Replace(reply, ":idle") : reply;
    }

    [GeneratedRegex(@"(\$\d+\r\n|:)\d{13}(-\d+)?(?=\r)", RegexOptions.CultureInvariant)]
    private static partial Regex Time();

    // It stands before the number of deliveries.
    [GeneratedRegex(@":\d+(?=\r\n:)", RegexOptions.CultureInvariant)]
    private static partial Regex IdleTime();

    // Dumps in the format of Redis 7.0 do not tell when a consumer was active.
    [GeneratedRegex(@"((?:radix-tree-\w+|active-time)\r\n):-?\d+", RegexOptions.CultureInvariant)]
    private static partial Regex Figure();
}
