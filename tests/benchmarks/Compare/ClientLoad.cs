using Marekvs.Benchmarks.Servers;
using Marekvs.Testing;

namespace Marekvs.Benchmarks.Compare;

/// <summary>Stands in for redis-benchmark where that cannot make the requests.</summary>
/// <param name="add">Adds one request.</param>
/// <param name="read">Reads and checks what it is answered.</param>
internal sealed class ClientLoad(Action<CommandBuffer, Random> add, Action<RespClient> read)
{
    private const int Connections = 50;

    /// <summary>Runs the load.</summary>
    /// <param name="server">The server.</param>
    /// <param name="pipeline">Requests in flight on each connection.</param>
    /// <param name="requests">How many.</param>
    public async Task<LoadResult> RunAsync(ServerProcess server, int pipeline, int requests)
    {
        int bursts = Math.Max(1, requests / (Connections * pipeline));
        TimeSpan before = server.ProcessorTime;
        long start = TimeProvider.System.GetTimestamp();
        double[][] latencies = await Task.WhenAll(Enumerable.Range(0, Connections).Select(index => Task.Factory.StartNew(
            () => RunConnection(server, pipeline, bursts, new Random(index)),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default)));
        double seconds = TimeProvider.System.GetElapsedTime(start).TotalSeconds;
        double[] all = [.. latencies.SelectMany(some => some).Order()];
        int answered = Connections * pipeline * bursts;
        return new LoadResult(
            answered / seconds,
            all[all.Length / 2],
            all[all.Length * 99 / 100],
            (server.ProcessorTime - before).TotalMicroseconds / answered);
    }

    private double[] RunConnection(ServerProcess server, int pipeline, int bursts, Random random)
    {
        using RespClient client = RespClient.Connect(server.EndPoint);
        var burst = new CommandBuffer();
        double[] milliseconds = new double[bursts];
        for (int i = 0; i < bursts; i++)
        {
            burst.Clear();
            for (int j = 0; j < pipeline; j++)
            {
                add(burst, random);
            }

            long sent = TimeProvider.System.GetTimestamp();
            client.Send(burst.Written);
            for (int j = 0; j < pipeline; j++)
            {
                read(client);
            }

            milliseconds[i] = TimeProvider.System.GetElapsedTime(sent).TotalMilliseconds;
        }

        return milliseconds;
    }
}
