using Marekvs.Testing;

namespace Marekvs.Modules.Tests.Hashes;

/// <summary>Small hashes list their fields in insertion order.</summary>
[TestClass]
public sealed class FieldOrderTests
{
    /// <summary>Each new field takes a timestamp. The wall clock stands still here, which is like one that was set back.</summary>
    [TestMethod]
    public async Task AfterACrash_NewWrites_ComeAfterAllReplayedInsertions()
    {
        await using KeyspaceRunner runner = ModuleSet.Open();
        runner.Run("HSET kept a 1 b 1 c 1 d 1 e 1 f 1 g 1 h 1");
        await runner.CrashAsync();
        runner.Run("HSET again old 1");
        runner.Run("DEL again");
        runner.Run("HSET again new 1");
        runner.Run("HSET kept last 1");
        await runner.CrashAsync();

        Assert.AreEqual(Resp.Bulks(["new"]), runner.Run("HKEYS again"));
        Assert.AreEqual(Resp.Bulks(["a", "b", "c", "d", "e", "f", "g", "h", "last"]), runner.Run("HKEYS kept"));
    }

    [TestMethod]
    [DataRow(4096, 6)]
    [DataRow(4096, 512)]
    [DataRow(2, 40)]
    public async Task Order_AfterRandomWritesCopiesAndRestarts_IsThatOfInsertion(int residentElements, int names)
    {
        await using var runner = new KeyspaceRunner(
            new RunnerSettings(ResidentElementsMax: residentElements), new SortedStore(), ModuleSet.Create());
        var random = new Random(names);
        List<string> model = ["first", .. Enumerable.Range(1, names - 1).Select(i => $"f{i}")];
        runner.Run($"HSET h {string.Join(" 1 ", model)} 1");
        for (int step = 1; step <= 120; step++)
        {
            (string one, string other) = ($"f{random.Next(1, names)}", $"f{random.Next(1, names)}");
            string[] writes =
            [
                $"HSET h {one} {step} {other} 2", $"HSETNX h {one} 3", $"HINCRBY h {one} 1", $"HINCRBYFLOAT h {one} 2",
                $"HSETEX h FIELDS 2 {one} 4 {other} 5", $"HDEL h {one} {other}", $"HDEL h {one}",
            ];
            string[] write = writes[random.Next(writes.Length)].Split(' ');
            runner.Connection.RunArguments(write);
            runner.Advance(random.Next(2));
            model = [.. write[0] == "HDEL" ? model.Except(write) : model.Union(write.Where(word => word[0] == 'f'))];
            if (step % 20 == 0)
            {
                await (step % 40 == 0 ? runner.ReopenAsync() : runner.CrashAsync());
                AssertOrder(runner, model);
            }
        }
    }

    [TestMethod]
    public async Task Order_OfFewLargeValues_IsTheSameInMemoryAndOnDisk()
    {
        await using var runner = new KeyspaceRunner(new RunnerSettings(ResidentElementsMax: 2), new SortedStore(), ModuleSet.Create());
        for (int i = 0; i < 10; i++)
        {
            runner.Connection.RunArguments("HSET", "h", $"f{i}", new string('v', 40_000));
        }

        string before = runner.Run("HKEYS h");
        await runner.ReopenAsync();
        Assert.HasCount(10, RespReading.Strings(before));
        Assert.AreEqual(before, runner.Run("HKEYS h"));
    }

    private static void AssertOrder(KeyspaceRunner runner, List<string> fields)
    {
        Assert.AreEqual(runner.Connection.RunArguments(["HMGET", "h", .. fields]), runner.Run("HVALS h"));
        CollectionAssert.AreEqual(fields, RespReading.Strings(runner.Run("HGETALL h")).Chunk(2).Select(pair => pair[0]).ToList());
        CollectionAssert.AreEqual(fields, RespReading.Leaves(runner.Run("HSCAN h 0 NOVALUES")).Skip(1).ToList());
        runner.Run("COPY h copied REPLACE");
        runner.Run("RENAME copied renamed");
        runner.Connection.RunArguments("RESTORE", "restored", "0", RespReading.String(runner.Run("DUMP h")), "REPLACE");
        foreach (string read in new[] { "HKEYS h", "HRANDFIELD h 600", "HKEYS renamed", "HKEYS restored" })
        {
            Assert.AreEqual(Resp.Bulks([.. fields]), runner.Run(read), read);
        }
    }
}
