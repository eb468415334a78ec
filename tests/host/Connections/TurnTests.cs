using Marekvs.Host.Connections;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Connections;

/// <summary>Connections share their thread. Those in memory are served on the thread of whoever sends, and who sends
/// a long load has it back after a turn.</summary>
[TestClass]
public sealed class TurnTests
{
    private const int Rounds = 100;

    private static readonly string LongPipeline = string.Concat(Enumerable.Repeat("PING\r\n", Turn.Commands));
    private static readonly string LongErrors = string.Concat(Enumerable.Repeat("FOO\r\n", Turn.Commands));
    private static readonly string LongBlank = new('\n', 1536 * 1024);

    /// <summary>The thread must be free at once, also when another goes on before it has left.</summary>
    [TestMethod]
    [TestCategory(Tier.Integration)]
    [DataRow("commands")]
    [DataRow("errors")]
    [DataRow("commands that take long")]
    [DataRow("empty lines")]
    public async Task Load_LongerThanATurn_GoesOnElsewhere(string load)
    {
        await using NodeRunner node = new();
        MemoryConnection client = node.Connect();
        string first = load switch
        {
            "commands" => LongPipeline,
            "errors" => LongErrors,
            "empty lines" => LongBlank,
            _ => string.Concat(Enumerable.Repeat("PROBE.TAKE 400\r\n", 4)),
        };
        for (int round = 0; round < Rounds; round++)
        {
            Task sent = Task.CompletedTask;
            var sender = new Thread(() => sent = client.SendAsync(first + "PROBE.THREAD\r\nECHO end\r\n"));
            sender.Start();
            sender.Join();
            await sent;
            string answers = await client.ReceiveUntilAsync("end\r\n");
            string kept = $":{sender.ManagedThreadId}\r\n$3\r\nend\r\n";
            Assert.IsFalse(answers.EndsWith(kept, StringComparison.Ordinal), $"round {round}");
        }
    }

    [TestMethod]
    public void Connection_IsAlone_ATenthOfASecondAfterOthersHadItsThread()
    {
        var turn = new Turn(TimeProvider.System);
        bool IsAlone(int milliseconds, int switches)
        {
            turn.Resume(milliseconds * TimeProvider.System.TimestampFrequency / 1000);
            return turn.IsAlone(switches);
        }

        Assert.AreEqual(
            (false, false, true, false), (IsAlone(0, switches: 1), IsAlone(99, switches: 1), IsAlone(100, switches: 1), IsAlone(101, switches: 2)));
    }

    /// <summary>The continuation on the thread pool can finish before the socket thread awaits it.</summary>
    [TestMethod]
    [TestCategory(Tier.Integration)]
    public async Task LongCall_NeverRunsOnTheSocketsThread()
    {
        await using NodeRunner node = new();
        MemoryConnection client = node.Connect();
        await Task.Factory.StartNew(
            () =>
            {
                for (int round = 0; round < 20_000; round++)
                {
                    client.SendAsync("PROBE.LONG k\r\n").GetAwaiter().GetResult();
                    Assert.AreEqual(":1\r\n", client.ReceiveUntilAsync("\r\n").GetAwaiter().GetResult(), $"round {round}");
                }
            },
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    [TestMethod]
    public async Task Clients_TakingTurns_KeepTheirThread()
    {
        await using NodeRunner node = new();
        MemoryConnection[] clients = [node.Connect(), node.Connect()];
        int thread = Environment.CurrentManagedThreadId;
        for (int i = 0; i < Turn.Commands; i++)
        {
            foreach (MemoryConnection client in clients)
            {
                // The answer is there when the command is sent.
                Task<string> answer = client.AskAsync("PROBE.THREAD", $":{thread}\r\n");
                Assert.IsTrue(answer.IsCompleted);
                Assert.AreEqual($":{thread}\r\n", await answer);
            }
        }
    }
}
