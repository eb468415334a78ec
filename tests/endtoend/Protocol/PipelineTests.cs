using System.Globalization;
using Marekvs.EndToEnd.Wire;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.EndToEnd.Protocol;

/// <summary>Long pipelines. Many client libraries write one whole before they read the first reply, and send all of
/// it again when that takes too long.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class PipelineTests
{
    private const int Commands = 1_000_000;
    private const int PerBurst = 10_000;

    private static TemporaryDirectory? _data;
    private static NodeProcess? _node;

    private static NodeProcess Node => _node!;

    [ClassInitialize]
    public static async Task StartAsync(TestContext _)
    {
        _data = new TemporaryDirectory();
        _node = await NodeProcess.StartAsync(new NodeSettings
        {
            DataDirectory = _data.Path,
            MemoryMax = "256mb",
            Environment = new Dictionary<string, string> { ["MAREKVS_SOCKET_THREADS"] = "1" },
        });
    }

    [ClassCleanup]
    public static void Stop()
    {
        _node?.Dispose();
        _data?.Dispose();
    }

    [TestMethod]
    public void MillionCommands_WrittenBeforeTheFirstReplyIsRead_RunOnce()
    {
        using RespClient client = Node.Connect();
        Send(client, Commands, "INCR", "written-first");
        for (int i = 1; i <= Commands; i++)
        {
            Expect(i, client.Read().Integer);
        }
    }

    [TestMethod]
    public void LargeReplies_ReadAfterEverythingIsWritten_AllCome()
    {
        const int Replies = 2_000;
        string value = new('v', 100_000);
        using RespClient client = Node.Connect();
        Assert.AreEqual("+OK", SampleData.Answer(client.Call("SET", "large", value)));
        Send(client, Replies, "GET", "large");
        client.Send("ECHO", new string('e', 20_000_000));
        for (int i = 0; i < Replies; i++)
        {
            Expect(value.Length, client.Read().Bytes!.Length);
        }

        Assert.HasCount(20_000_000, client.Read().Bytes!);
    }

    [TestMethod]
    public void Transaction_WrittenWholeBeforeItIsRead_RunsOnce()
    {
        const int Steps = 300_000;
        using RespClient client = Node.Connect();
        Assert.AreEqual("+OK", SampleData.Answer(client.Call("MULTI")));
        Send(client, Steps, "INCR", "in-transaction");
        client.Send("EXEC");
        Send(client, Steps, "INCR", "in-transaction");
        for (int i = 0; i < Steps; i++)
        {
            Assert.AreEqual("QUEUED", client.Read().Text);
        }

        Assert.AreEqual(Steps, client.Read().Items[^1].Integer);
        for (int i = 1; i <= Steps; i++)
        {
            Expect(Steps + i, client.Read().Integer);
        }
    }

    [TestMethod]
    [DataRow("SUBSCRIBE", "news")]
    [DataRow("MONITOR", "")]
    public void Listener_WritingMuchBeforeItReads_GetsAllInOrder(string command, string argument)
    {
        const int Pings = 300_000;
        using RespClient listener = Node.Connect();
        using RespClient other = Node.Connect();
        SampleData.Answer(argument.Length > 0 ? listener.Call(command, argument) : listener.Call(command));
        Send(listener, Pings, "PING", "p");
        other.Call("PUBLISH", "news", "the end");
        int pings = 0;
        int heard = 0;
        while (pings < Pings || heard == 0)
        {
            // What other clients do may come between the replies.
            RespReply reply = listener.Read();
            string text = reply.Items.Count > 0 ? reply.Items[^1].Text : reply.Text;
            pings += text == "p" ? 1 : 0;
            heard += text.Contains("the end", StringComparison.Ordinal) ? 1 : 0;
        }

        Assert.AreEqual(1, heard);
    }

    [TestMethod]
    public async Task Load_OfOneClient_LetsOthersInBetween()
    {
        using RespClient loading = Node.Connect();
        using RespClient other = Node.Connect();
        using var served = new CancellationTokenSource();
        Task writing = Task.Run(() =>
        {
            var burst = new CommandBuffer();
            for (int i = 0; i < PerBurst; i++)
            {
                burst.Add("SET", "loaded", "value");
            }

            while (!served.IsCancellationRequested)
            {
                loading.Send(burst.Written);
            }

            loading.Send("QUIT");
        });
        Assert.AreEqual("OK", loading.Read().Text);
        Task reading = Task.Run(loading.ReadToEnd);

        // The load has no end before these are answered.
        for (int turn = 0; turn < 20; turn++)
        {
            Assert.AreEqual("+PONG", SampleData.Answer(other.Call("PING")));
        }

        await served.CancelAsync();
        await Task.WhenAll(writing, reading);
    }

    private static void Send(RespClient client, int commands, params string[] command)
    {
        var burst = new CommandBuffer();
        for (int i = 0; i < PerBurst; i++)
        {
            burst.Add(command);
        }

        int rest = commands;
        for (; rest >= PerBurst; rest -= PerBurst)
        {
            client.Send(burst.Written);
        }

        for (; rest > 0; rest--)
        {
            client.Send(command);
        }
    }

    private static void Expect(long expected, long actual)
    {
        if (expected != actual)
        {
            Assert.Fail(string.Create(CultureInfo.InvariantCulture, $"expected {expected}, got {actual}"));
        }
    }
}
