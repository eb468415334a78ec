using System.Globalization;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.EndToEnd.Faults;

/// <summary>
/// A heap that .NET bounds, as it does in a container: what does not fit is refused or goes to disk, for the client
/// that asked. Nobody else notices, and the process stays the same.
/// </summary>
[TestClass]
[TestCategory(Tier.Extended)]
public sealed class SmallHeapTests
{
    private const string HeapBytes = "0x8000000";
    private const int ValueBytes = 20_000_000;
    private const int Elements = 300_000;
    private const int ElementsAtOnce = 1000;
    private const int Strings = 100_000;
    private const int InFlight = 50;
    private const string OutOfMemory = "OOM command not allowed when used memory > 'maxmemory'.";

    private int _refused;

    [TestMethod]
    public async Task MoreThanTheHeap_InOneCommandOrInMany_IsRefusedOrGoesToDisk()
    {
        using var data = new TemporaryDirectory();
        using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings
        {
            DataDirectory = data.Path,
            Environment = new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = HeapBytes },
        });
        int process = node.ProcessId;
        using var others = new CancellationTokenSource();
        Task<int> other = Task.Run(() => AskAllTheTime(node, others.Token));

        string value = new('v', ValueBytes);
        bool isTaken = Do(node, "SET", "value", value);
        Do(node, "GET", "value");
        Fill(node, inFlight: 1, element => ["SADD", "set", .. Names(element)]);
        Do(node, "SUNIONSTORE", "union", "set");
        Fill(node, inFlight: 1, element => ["HSET", "hash", .. Pairs(element, name => name)]);
        Do(node, "COPY", "hash", "hash2");
        Fill(node, inFlight: 1, element => ["RPUSH", "list", .. Names(element)]);
        Do(node, "RENAME", "list", "list2");
        Write(node, InFlight, Strings, number => ["SET", Key(number), Key(number).PadRight(1000)]);
        Fill(node, InFlight, element => ["ZADD", "sorted", .. Pairs(element, name => name[1..])]);
        Do(node, "RENAME", "sorted", "sorted2");
        Do(node, "ZRANGE", "sorted2", "0", "-1");

        await others.CancelAsync();
        Assert.AreNotEqual(0, await other);
        Assert.IsFalse(node.HasExited);
        using RespClient client = node.Connect();
        Assert.AreEqual("PONG", client.Call("PING").Text);
        Assert.Contains($"process_id:{process}\r\n", client.Call("INFO", "server").Text);
        Assert.AreEqual(Elements, client.Call("SCARD", "set").Integer);
        Assert.AreEqual(Elements, client.Call("HLEN", "hash").Integer);
        Assert.AreEqual(Elements, client.Call("LLEN", "list").Integer + client.Call("LLEN", "list2").Integer);
        Assert.AreEqual(Elements, client.Call("ZCARD", "sorted").Integer + client.Call("ZCARD", "sorted2").Integer);
        Assert.AreEqual(isTaken ? ValueBytes : 0, client.Call("STRLEN", "value").Integer);
        for (int number = 0; number < Strings; number += 997)
        {
            Assert.AreEqual(Key(number).PadRight(1000), client.Call("GET", Key(number)).Text);
        }

        Console.WriteLine($"{_refused} commands refused");
    }

    /// <summary>By itself, the command builds its result in the background, and succeeds.</summary>
    [TestMethod]
    public async Task StoreInAScriptOrTransaction_MoreThanTheHeap_IsRefusedWithoutEffect()
    {
        const int Members = 5000;
        using var data = new TemporaryDirectory();
        using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings
        {
            DataDirectory = data.Path,
            Environment = new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = HeapBytes },
        });
        Write(node, inFlight: 1, Members, number => ["SADD", "set", Key(number).PadRight(20_000)]);
        using RespClient client = node.Connect();
        client.Call("SET", "union", "old");

        const string Script = "redis.call('INCR', 'before') redis.pcall('SUNIONSTORE', 'union', 'set') redis.call('INCR', 'after')";
        Assert.AreEqual(OutOfMemory, client.Call("EVAL", Script, "0").Text);
        client.Call("MULTI");
        client.Call("INCR", "before");
        client.Call("SUNIONSTORE", "union", "set");
        Assert.AreEqual(OutOfMemory, client.Call("EXEC").Text);

        Assert.AreEqual("old", client.Call("GET", "union").Text);
        Assert.AreEqual(0, client.Call("EXISTS", "before", "after").Integer);
        Assert.AreEqual(Members, client.Call("SUNIONSTORE", "union", "set").Integer);
    }

    /// <summary>Runs a command that may need more than there is.</summary>
    /// <returns>False when it was refused.</returns>
    private bool Do(NodeProcess node, params string[] command)
    {
        using RespClient client = node.Connect();
        RespReply reply = client.Call(command);
        if (reply.IsError)
        {
            Assert.AreEqual(OutOfMemory, reply.Text, command[0]);
            _refused++;
        }

        Assert.AreEqual("PONG", client.Call("PING").Text, command[0]);
        return !reply.IsError;
    }

    private static void Fill(NodeProcess node, int inFlight, Func<int, string[]> command) =>
        Write(node, inFlight, Elements / ElementsAtOnce, number => command(number * ElementsAtOnce));

    /// <summary>Writes what fits, since it can go to disk.</summary>
    private static void Write(NodeProcess node, int inFlight, int count, Func<int, string[]> command)
    {
        using RespClient client = node.Connect();
        for (int number = 0; number < count + inFlight; number++)
        {
            if (number < count)
            {
                client.Send(command(number));
            }

            if (number >= inFlight)
            {
                RespReply reply = client.Read();
                Assert.IsFalse(reply.IsError, reply.TextOrNull);
            }
        }
    }

    /// <summary>Another client, who must not notice.</summary>
    private static int AskAllTheTime(NodeProcess node, CancellationToken end)
    {
        using RespClient client = node.Connect();
        int asked = 0;
        for (; !end.IsCancellationRequested; asked++)
        {
            Assert.AreEqual("OK", client.Call("SET", "other", Key(asked)).Text);
            Assert.AreEqual(Key(asked), client.Call("GET", "other").Text);
        }

        return asked;
    }

    private static IEnumerable<string> Names(int first) => Enumerable.Range(first, ElementsAtOnce).Select(Key);

    private static IEnumerable<string> Pairs(int first, Func<string, string> before) =>
        Names(first).SelectMany(name => new[] { before(name), name });

    private static string Key(int number) => string.Create(CultureInfo.InvariantCulture, $"n{number}");
}
