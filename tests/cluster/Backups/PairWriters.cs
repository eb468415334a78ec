using System.Globalization;
using System.Net.Sockets;
using Marekvs.Testing;

namespace Marekvs.Cluster.Tests.Backups;

/// <summary>Clients that keep rewriting pairs of keys in different partitions, each pair with one MSET and a rising number.</summary>
internal sealed class PairWriters : IAsyncDisposable
{
    private const int PairsPerWriter = 100;

    private readonly long[] _acknowledged;
    private readonly Task[] _writers;
    private volatile bool _isStopping;
    private long _writes;

    public PairWriters(params Func<RespClient>[] connect)
    {
        _acknowledged = new long[connect.Length * PairsPerWriter];
        _writers = [.. connect.Select((node, writer) =>
            Task.Factory.StartNew(() => Write(writer, node), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default))];
    }

    /// <summary>The last acknowledged number of each pair.</summary>
    public long[] Acknowledged => [.. _acknowledged];

    /// <summary>Fails if a pair is torn, or older or newer than it may be.</summary>
    /// <param name="client">Reads them.</param>
    /// <param name="least">What was acknowledged before the moment.</param>
    /// <param name="most">What was acknowledged after it; one more write of each pair may have been on its way.</param>
    public static void Check(RespClient client, long[] least, long[] most)
    {
        for (int pair = 0; pair < least.Length; pair++)
        {
            Assert.IsInRange(least[pair], most[pair] + PairsPerWriter, Read(client, pair), $"pair {pair}");
        }
    }

    /// <summary>Fails if a pair is torn, or if an acknowledged write never reaches the client's node. Replication is asynchronous,
    /// so a write that another node has just acknowledged may still be on its way.</summary>
    public static Task WaitForAsync(RespClient client, long[] acknowledged) => Eventually.HoldsAsync(
        "every acknowledged write is replicated", () => acknowledged.Index().All(pair => Read(client, pair.Index) >= pair.Item));

    /// <summary>Waits until there were twice as many more writes as there are pairs.</summary>
    public Task AdvanceAsync()
    {
        long wanted = Interlocked.Read(ref _writes) + (2 * _acknowledged.Length);
        return Eventually.HoldsAsync("the writers advance", () => Interlocked.Read(ref _writes) >= wanted || Array.Exists(_writers, writer => writer.IsFaulted));
    }

    public async ValueTask DisposeAsync()
    {
        _isStopping = true;
        await Task.WhenAll(_writers);
    }

    private static long Read(RespClient client, int pair)
    {
        long[] values = [.. client.Call("MGET", $"left:{pair}", $"right:{pair}").Items.Select(value => long.Parse(value.TextOrNull ?? "0", CultureInfo.InvariantCulture))];
        Assert.AreEqual(values[0], values[1], $"pair {pair} is torn");
        return values[0];
    }

    /// <summary>A write that fails is sent again with the same number.</summary>
    private void Write(int writer, Func<RespClient> connect)
    {
        for (long number = 1; !_isStopping;)
        {
            try
            {
                using RespClient client = connect();
                while (!_isStopping && !client.Call("MSET", $"left:{PairOf(number)}", $"{number}", $"right:{PairOf(number)}", $"{number}").IsError)
                {
                    Volatile.Write(ref _acknowledged[PairOf(number)], number++);
                    Interlocked.Increment(ref _writes);
                }
            }
            catch (Exception e) when (e is IOException or SocketException)
            {
                Thread.Yield();
            }
        }

        long PairOf(long number) => (writer * PairsPerWriter) + (number % PairsPerWriter);
    }
}
