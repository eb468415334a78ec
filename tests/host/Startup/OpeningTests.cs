using System.IO.Pipes;
using System.Net;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Startup;

/// <summary>What a node answers while its data is being opened, which may take minutes after a crash.</summary>
[TestClass]
public sealed class OpeningTests
{
    private const string Loading = "-LOADING Redis is loading the dataset in memory\r\n";

    [TestMethod]
    public async Task Start_DataIsNotOpenYet_AnswersProbesAndClients()
    {
        using var gate = new AnonymousPipeServerStream(PipeDirection.Out);
        await using TestNode node = TestNode.Draw(
            ["tally"], ("MAREKVS_STORAGE", "keepsake"),
            ("MAREKVS_STORAGE_OPENS_AFTER", $"/proc/self/fd/{gate.GetClientHandleAsString()}"));
        Task start = Task.Run(node.StartAsync);
        await Eventually.HoldsAsync("it listens", () => node.IsListening);

        Assert.AreEqual(HttpStatusCode.OK, await StatusOf(node, "/alive"));
        Assert.AreEqual(HttpStatusCode.ServiceUnavailable, await StatusOf(node, "/ready"));
        Assert.AreEqual(HttpStatusCode.ServiceUnavailable, await StatusOf(node, "/metrics"));
        using RedisConnection client = node.Connect();
        Assert.AreEqual(Loading, client.Run("TALLY.GET birds wren"));
        Assert.AreEqual(Loading, client.Run("PING"));
        Assert.AreEqual(Loading, client.Run("DBSIZE"));
        Assert.AreEqual(Loading, client.Run("WATCH birds"));
        Assert.AreEqual("+OK\r\n", client.Run("SELECT 0"));
        Assert.AreEqual("+OK\r\n", client.Run("CLIENT SETNAME early"));
        Assert.AreEqual("+OK\r\n", client.Run("CONFIG SET maxmemory 50mb"));
        Assert.Contains("standalone", client.Run("HELLO 2"));
        string info = client.Run("INFO everything");
        Assert.Contains("\r\nloading:1\r\n", info);
        Assert.Contains("\r\nloading_loaded_perc:0.00\r\nloading_eta_seconds:1\r\n", info);
        Assert.AreEqual("+OK\r\n", client.Run("MULTI"));
        Assert.AreEqual(Loading, client.Run("TALLY.ADD birds wren 1"));
        Assert.StartsWith("-EXECABORT", client.Run("EXEC"));
        Assert.IsFalse(start.IsCompleted);

        gate.Dispose();
        await start;

        Assert.AreEqual(HttpStatusCode.OK, await StatusOf(node, "/ready"));
        Assert.AreEqual(":3\r\n", client.Run("TALLY.ADD birds wren 3"));
        Assert.AreEqual("$5\r\nearly\r\n", client.Run("CLIENT GETNAME"));
        Assert.Contains("52428800", client.Run("CONFIG GET maxmemory"));
        Assert.Contains("\r\nloading:0\r\n", client.Run("INFO persistence"));
    }

    [TestMethod]
    public async Task Stop_WhileTheJournalIsReplayed_EndsAtOnceAndLosesNothing()
    {
        using var data = new TemporaryDirectory();
        await using TestNode first = await TestNode.StartAsync(
            ["tally"], ("MAREKVS_DATA_DIR", data.Path), TestNode.NoCheckpoints);
        using (RedisConnection client = first.Connect())
        {
            client.Run("TALLY.ADD birds wren 3");
        }

        using TemporaryDirectory crashed = data.Copy();
        await using TestNode second = TestNode.Draw(
            ["tally"], ("MAREKVS_DATA_DIR", crashed.Path));
        second.Lifetime.RequestStop();
        await Assert.ThrowsAsync<OperationCanceledException>(second.StartAsync);

        await using TestNode third = await TestNode.StartAsync(
            ["tally"], ("MAREKVS_DATA_DIR", crashed.Path));
        using RedisConnection reader = third.Connect();
        Assert.AreEqual(":3\r\n", reader.Run("TALLY.GET birds wren"));
    }

    private static async Task<HttpStatusCode> StatusOf(TestNode node, string path)
    {
        using HttpResponseMessage answer = await node.Http.GetAsync(new Uri(path, UriKind.Relative));
        return answer.StatusCode;
    }
}
