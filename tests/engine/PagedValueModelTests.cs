using System.Numerics;
using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;
using Marekvs.Modules.Keys;
using Marekvs.Modules.Strings;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Random commands on a large string answer as an array does, through rollbacks, unloading and crashes.</summary>
[TestClass]
public sealed class PagedValueModelTests
{
    private byte[] _model = [];

    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow(1, 1 << 30)]
    [DataRow(2, 1 << 30)]
    [DataRow(3, 256 * 1024)]
    [DataRow(4, 32 * 1024)]
    [DataRow(5, 1 << 30, true)]
    [DataRow(6, 256 * 1024, true)]
    public async Task RandomCommands_AnswerAsTheModel(int seed, int memoryMax, bool isInCluster = false)
    {
        await using var runner = new KeyspaceRunner(
            new RunnerSettings(MemoryMax: memoryMax), new SortedStore(), new StringsModule(), new KeysModule(), new StepsModule());
        var random = new Random(seed);
        for (int step = 0; step < 800; step++)
        {
            // In a cluster the changes are edits, which are folded now and then.
            (runner.Cluster.IsAlone, Stamp stable) = (!isInCluster, Stamp.FromUnixMilliseconds(runner.Now - random.Next(60)));
            runner.Cluster.StableThrough = (_, now) => isInCluster ? stable : now;
            runner.Advance(1);
            await (isInCluster && random.Next(10) == 0 ? runner.Keyspace.TickAsync() : Task.CompletedTask);
            if (random.Next(8) == 0)
            {
                RunSteps(runner, random, step);
            }
            else
            {
                (string line, string reply) = Draw(random);
                Assert.IsTrue(reply == runner.Run(line), $"step {step}: {line[..Math.Min(60, line.Length)]}");
            }

            if (random.Next(15) == 0)
            {
                ulong root = RootOf(runner);
                await (random.Next(8) switch
                {
                    < 3 => runner.Keyspace.ReloadAsync(),
                    < 5 => runner.Keyspace.CheckpointAsync(),
                    5 => runner.ReopenAsync(),
                    int kind => runner.CrashAsync(withinCheckpoint: kind == 6),
                });
                Assert.AreEqual(root, RootOf(runner), $"after step {step}");
            }
        }

        // The digest is a running sum, so it is zero again only if every step has added the right change.
        runner.Run("DEL s");
        await runner.Keyspace.CheckpointAsync();
        ulong[] sums = new ulong[Abstractions.Limits.DigestBuckets];
        ((IReplica)runner.Keyspace).ReadDigest(KeyAddress.PartitionOf("s"u8), sums);
        using IStoreScan pages = runner.Store.Scan([StorageKeys.ValuePages], []);
        Assert.AreEqual((false, false), (sums.AsSpan().ContainsAnyExcept(0ul), pages.MoveNext()));
    }

    private static ulong RootOf(KeyspaceRunner runner) => ((IReplica)runner.Keyspace).Partitions.RootOf(KeyAddress.PartitionOf("s"u8));

    /// <summary>Several commands in one call, which is rolled back half of the time.</summary>
    private void RunSteps(KeyspaceRunner runner, Random random, int step)
    {
        byte[] before = [.. _model];
        List<(string Line, string Reply)> steps = [.. Enumerable.Range(0, random.Next(2, 14)).Select(_ => Draw(random))];
        if (random.Next(2) == 0)
        {
            steps.Add(("UNDO", Resp.Ok));
            _model = before;
        }

        string reply = runner.Run($"STEPS {string.Join(" | ", steps.Select(one => one.Line))}");
        Assert.IsTrue(Resp.Array([.. steps.Select(one => one.Reply)]) == reply, $"step {step}");
    }

    private (string Line, string Reply) Draw(Random random)
    {
        // Often at the border of two pages.
        int at = random.Next(2) == 0 ? random.Next(400_000) : Math.Max(0, (16_384 * random.Next(25)) - random.Next(4));
        int count = random.Next(10) == 0 ? random.Next(1, 40_000) : random.Next(1, 6);
        (int from, int to) = (Math.Min(at, _model.Length), Math.Min(at + count, _model.Length));
        int old = at < _model.Length ? _model[at] : 0;
        string text = random.GetString("abc", count);
        switch (random.Next(60))
        {
            case < 10:
                return ($"SETRANGE s {at} {text}", Resp.Integer(Write(at, text)));
            case < 15:
                return ($"APPEND s {text}", Resp.Integer(Write(_model.Length, text)));
            case < 23:
                Write(at, $"{(char)((old & ~1) | (count % 2))}");
                return ($"SETBIT s {(8 * at) + 7} {count % 2}", Resp.Integer(old & 1));
            case < 25:
                Write(at, $"{(char)((old + 7) % 256)}");
                return ($"BITFIELD s INCRBY u8 {8 * at} 7", Resp.Array(Resp.Integer((old + 7) % 256)));
            case < 27:
                int next = at + 1 < _model.Length ? _model[at + 1] : 0;
                Write(at, "\u0001\u0002");
                return ($"BITFIELD s SET u16 {8 * at} 258 GET u8 {8 * at}", Resp.Array(Resp.Integer((old << 8) | next), Resp.Integer(1)));
            case < 37:
                return ($"GETRANGE s {at} {at + count - 1}", Resp.Bulk(Encoding.Latin1.GetString(_model[from..to])));
            case < 41:
                return ($"GETBIT s {(8 * at) + 7}", Resp.Integer(old & 1));
            case < 45:
                return ($"BITCOUNT s {at} 9999999", Resp.Integer(_model[from..].Sum(one => BitOperations.PopCount(one))));
            case < 49:
                int set = Array.FindIndex(_model, from, static one => one != 0);
                return ($"BITPOS s 1 {at}", Resp.Integer(set < 0 ? -1 : (8 * set) + byte.LeadingZeroCount(_model[set])));
            case < 52:
                return ("STRLEN s", Resp.Integer(_model.Length));
            case < 56:
                return ($"EXPIRE s {100_000 + at}", Resp.Integer(Math.Sign(_model.Length)));
            case 56:
                _model = [];
                Write(0, text = random.GetString("xyz", 1 + (at / count)));
                return ($"SET s {text}", Resp.Ok);
            case 57:
                (int existed, _model) = (Math.Sign(_model.Length), []);
                return ("DEL s", Resp.Integer(existed));
            default:
                return ("GET s", _model.Length == 0 ? Resp.Nil : Resp.Bulk(Encoding.Latin1.GetString(_model)));
        }
    }

    private int Write(int at, string text)
    {
        Array.Resize(ref _model, Math.Max(_model.Length, at + text.Length));
        Encoding.Latin1.GetBytes(text, _model.AsSpan(at));
        return _model.Length;
    }
}
