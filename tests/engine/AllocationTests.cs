using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Modules.Hashes;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Lists;
using Marekvs.Modules.Sets;
using Marekvs.Modules.Strings;
using Marekvs.Modules.Zsets;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Requests on small keys leave no garbage.</summary>
[TestClass]
public sealed class AllocationTests
{
    private const int Keys = 500;
    private const int Elements = 40;
    private const int Rounds = 10;

    /// <summary>What happens once in thousands of requests, a journal segment taken into use, say, is not counted.
    /// </summary>
    private const double StrayBytesMax = 1;

    /// <summary>The requests of a row go to many keys in turn; <c>#</c> stands for the key's number.</summary>
    [TestMethod]
    [DataRow("GET string#")]
    [DataRow("STRLEN string#")]
    [DataRow("GET counter#")]
    [DataRow("HGET hash# 7")]
    [DataRow("SET string# short", "SET string# a-value-that-needs-a-larger-block")]
    [DataRow("SET string# value EX 100", "EXPIRE string# 100")]
    [DataRow("SET new# value", "DEL new#")]
    [DataRow("INCR counter#")]
    [DataRow("HSET hash# 7 short 8 other", "HSET hash# 7 a-longer-value")]
    [DataRow("HSET hash# new value", "HDEL hash# new")]
    [DataRow("HSET new# a 1 b 2", "HDEL new# a b")]
    [DataRow("HINCRBY hash# counter 1")]
    [DataRow("RPUSH list# value", "LPOP list#")]
    [DataRow("LPUSH list# value", "RPOP list#")]
    [DataRow("SADD set# new", "SREM set# new")]
    [DataRow("ZADD zset# 1.5 7", "ZADD zset# 99 7")]
    [DataRow("ZADD zset# 3 new", "ZREM zset# new")]
    [DataRow("BAG.PUT bag# name value")]
    public async Task Requests_OnSmallKeys_AllocateNothing(params string[] lines)
    {
        await using var runner = new KeyspaceRunner(
            new StringsModule(), new HashesModule(), new ListsModule(), new SetsModule(), new ZsetsModule(), new KeysModule(), new BagModule());
        runner.Keyspace.EnabledEvents = KeyspaceEvents.None;
        string members = string.Join(' ', Enumerable.Range(0, Elements));
        string pairs = string.Join(' ', Enumerable.Range(0, Elements).Select(static i => $"{i} {i}"));
        string[] setup = ["SET string# value", "SET counter# 1000", $"HSET hash# {pairs}", $"RPUSH list# {members}", $"SADD set# {members}", $"ZADD zset# {pairs}"];
        foreach (string line in ForAllKeys(setup))
        {
            runner.Run(line);
        }

        await runner.Keyspace.CheckpointAsync();
        Request[] requests = [.. ForAllKeys(lines).Select(line => Request.Parse(runner, line))];
        var writer = new RespWriter();
        Repeat(runner, requests, writer, rounds: 2);
        long before = GC.GetAllocatedBytesForCurrentThread();
        Repeat(runner, requests, writer, Rounds);
        Assert.IsLessThan(StrayBytesMax, (GC.GetAllocatedBytesForCurrentThread() - before) / (double)(Rounds * requests.Length));
    }

    private static IEnumerable<string> ForAllKeys(string[] lines) =>
        lines.SelectMany(static line => Enumerable.Range(0, Keys).Select(key => line.Replace("#", $"{key}", StringComparison.Ordinal)));

    private static void Repeat(KeyspaceRunner runner, Request[] requests, RespWriter writer, int rounds)
    {
        for (int i = 0; i < rounds * requests.Length; i++)
        {
            (CommandSpec command, byte[] bytes, ArgumentRange[] ranges) = requests[i % requests.Length];
            writer.Clear();
            ExecuteOutcome outcome = runner.Keyspace.Execute(command, new CommandArgs(bytes, ranges), runner.Connection, writer, runner.Connection.Ticket);
            Assert.IsTrue(outcome == ExecuteOutcome.Done && writer.Written[0] != (byte)'-');
        }
    }

    private sealed record Request(CommandSpec Command, byte[] Bytes, ArgumentRange[] Ranges)
    {
        public static Request Parse(KeyspaceRunner runner, string line)
        {
            IReadOnlyList<string> args = CommandLine.Split(line);
            var ranges = new ArgumentRange[args.Count];
            for (int i = 0, offset = 0; i < args.Count; offset += args[i].Length, i++)
            {
                ranges[i] = new ArgumentRange(offset, args[i].Length);
            }

            return new Request(runner.Modules.Find(args)!, Encoding.Latin1.GetBytes(string.Concat(args)), ranges);
        }
    }
}
