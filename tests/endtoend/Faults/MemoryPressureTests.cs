using System.Text;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.EndToEnd.Faults;

/// <summary>Clients that would fill a small heap piece by piece. They are refused or evicted before an allocation fails.</summary>
[TestClass]
[TestCategory(Tier.Extended)]
public sealed class MemoryPressureTests
{
    private const string HeapBytes = "0x4000000";
    private const string OutOfMemory = "OOM command not allowed when used memory > 'maxmemory'.";

    private static readonly string Value = new('v', 10_000);

    [TestMethod]
    public Task Keys_NamesLargerThanTheHeap_FindsTheMatch() => RunAsync((_, client) =>
    {
        client.Call("CONFIG", "SET", "maxmemory", "6mb");
        client.Call("SET", "other", "1");
        client.Call("SELECT", "1");
        client.Call("SET", "wanted", "1");
        Assert.IsEmpty(ErrorsOf(client, 35_000, i => ["SET", $"{i}".PadRight(2000), "1"]));
        client.Call("SAVE");

        Assert.AreEqual("wanted", client.Call("KEYS", "want*").Items.SingleOrDefault()?.Text);
        Assert.HasCount(35_001, client.Call("KEYS", "*").Items);
        Assert.AreEqual(OutOfMemory, client.Call("SCAN", "0", "COUNT", "100000").Text);
        Assert.AreEqual("OK", client.Call("FLUSHDB").Text);
        Assert.AreEqual(0, client.Call("DBSIZE").Integer);
    });

    [TestMethod]
    public Task Read_OfMoreStoredKeysThanFit_IsRefusedAndLeavesNothingBehind() => RunAsync((_, client) =>
    {
        string[] keys = [.. Enumerable.Range(0, 7000).Select(static i => $"k{i}")];
        client.Call("CONFIG", "SET", "maxmemory", "6mb");
        Assert.IsEmpty(ErrorsOf(client, keys.Length, i => ["SET", keys[i], Value]));
        client.Call("SAVE");

        Assert.AreEqual(OutOfMemory, client.Call(["MGET", .. keys]).Text);
        Assert.HasCount(500, client.Call(["MGET", .. keys[..500]]).Items);
    });

    [TestMethod]
    public Task Publish_SubscribersThatDoNotRead_AreEvictedAndTheOthersGoOn() => RunAsync((node, client) =>
    {
        RespClient[] stuck = [.. Enumerable.Range(0, 12).Select(_ => RespClient.Connect(node.Resp, receiveBufferBytes: 4096))];
        using RespClient reader = node.Connect();
        Array.ForEach([.. stuck, reader], static subscriber => subscriber.Call("SUBSCRIBE", "c"));
        for (int round = 0; round < 30; round++)
        {
            Assert.IsEmpty(ErrorsOf(client, 50, i => ["PUBLISH", "c", Value + i]));
            for (int i = 0; i < 50; i++)
            {
                Assert.AreEqual(Value + i, reader.Read().Items[2].Text);
            }
        }

        Assert.DoesNotContain("evicted_clients:0", client.Call("INFO", "stats").Text);
        Array.ForEach(stuck, static subscriber => subscriber.Dispose());
    });

    [TestMethod]
    public Task Transaction_LargerThanTheHeap_IsRefused() => RunAsync((_, client) =>
    {
        client.Call("MULTI");
        Assert.StartsWith("OOM", ErrorsOf(client, 8000, i => ["SET", $"k{i}", Value]).Single());
        Assert.StartsWith("EXECABORT", client.Call("EXEC").Text);
        Assert.AreEqual(0, client.Call("DBSIZE").Integer);
    });

    [TestMethod]
    public Task Command_OfMillionsOfArguments_IsRefused() => RunAsync((_, client) =>
    {
        const int Elements = 5_000_000;
        client.Send(Encoding.ASCII.GetBytes(
            $"*{Elements + 2}\r\n$5\r\nRPUSH\r\n$1\r\nl\r\n" + new StringBuilder().Insert(0, "$1\r\nx\r\n", Elements)));
        Assert.AreEqual(OutOfMemory, client.Read().Text);
    });

    [TestMethod]
    public Task Subscriptions_LargerThanTheHeap_AreRefused() => RunAsync((_, client) =>
    {
        Assert.AreEqual(OutOfMemory, ErrorsOf(client, 8000, i => ["SUBSCRIBE", i + Value]).Single());
        Assert.AreEqual("RESET", client.Call("RESET").Text);
    });

    [TestMethod]
    public Task Script_ThatFillsTheHeap_IsRefusedAndUndone() => RunAsync((_, client) =>
    {
        const string Script = "redis.call('SET', KEYS[1], 1) local t for i = 1, 1e7 do t = {t, string.rep('x', 500) .. i} end";
        Assert.AreEqual(OutOfMemory, client.Call("EVAL", Script, "1", "k").Text);
        Assert.AreEqual(0, client.Call("EVAL", "return redis.call('DBSIZE')", "0").Integer);
    });

    [TestMethod]
    public Task TrackedKeys_LargerThanTheHeap_AreInvalidated() => RunAsync((_, client) =>
    {
        client.Call("CLIENT", "TRACKING", "ON");
        Assert.IsEmpty(ErrorsOf(client, 8000, i => ["GET", i + Value]));
    });

    [TestMethod]
    public Task IdleConnections_AfterLargeReplies_DoNotKeepTheirBuffers() => RunAsync((node, client) =>
    {
        string large = new('v', 240_000);
        client.Call("SET", "large", large);
        RespClient[] pool = [.. Enumerable.Range(0, 300).Select(_ => node.Connect())];
        Array.ForEach(pool, idle => Assert.AreEqual(large.Length, idle.Call("GET", "large").Text.Length));
        Array.ForEach(pool, static idle => idle.Dispose());
    });

    private static async Task RunAsync(Action<NodeProcess, RespClient> press)
    {
        using var data = new TemporaryDirectory();
        using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings
        {
            DataDirectory = data.Path,
            Environment = new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = HeapBytes },
        });
        using RespClient client = node.Connect();

        press(node, client);

        Assert.AreEqual("OK", client.Call("SET", "after", "1").Text);
        Assert.DoesNotContain(nameof(OutOfMemoryException), node.Log);
    }

    /// <summary>Pipelines commands, and returns the distinct errors.</summary>
    private static HashSet<string> ErrorsOf(RespClient client, int count, Func<int, string[]> command)
    {
        HashSet<string> errors = [];
        foreach (int[] window in Enumerable.Range(0, count).Chunk(50))
        {
            Array.ForEach(window, i => client.Send(command(i)));
            errors.UnionWith(window.Select(_ => client.Read()).Where(static reply => reply.IsError).Select(static reply => reply.Text));
        }

        return errors;
    }
}
