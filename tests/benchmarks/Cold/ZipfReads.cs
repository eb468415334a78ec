using System.Net;
using Marekvs.Benchmarks.Compare;
using Marekvs.Testing;

namespace Marekvs.Benchmarks.Cold;

/// <summary>Pipelined GETs of redis-benchmark's keys, with a Zipf distribution. Every server gets the same requests.</summary>
internal sealed class ZipfReads
{
    private const double Exponent = 0.99;
    private const int Connections = 50;

    /// <summary>A prime that scatters neighbouring ranks over the key range.</summary>
    private const long Scatter = 2_654_435_761;

    private readonly byte[][] _bursts;
    private readonly int _pipeline;

    public ZipfReads(int keys, int requests, int pipeline)
    {
        (_bursts, _pipeline) = (new byte[requests / pipeline][], pipeline);
        var random = new Random(1);
        var commands = new CommandBuffer();
        foreach (ref byte[] burst in _bursts.AsSpan())
        {
            commands.Clear();
            for (int i = 0; i < pipeline; i++)
            {
                // The inverse of the continuous distribution function.
                long rank = (long)Math.Pow(1 + (random.NextDouble() * (Math.Pow(keys, 1 - Exponent) - 1)), 1 / (1 - Exponent));
                commands.Add("GET", $"k:{rank * Scatter % keys:D12}");
            }

            burst = commands.Written.ToArray();
        }
    }

    /// <summary>Serves the connections in turn from one thread, to take little CPU time from the server.</summary>
    public LoadResult Run(IPEndPoint server)
    {
        RespClient[] clients = [.. Enumerable.Range(0, Connections).Select(_ => RespClient.Connect(server))];
        long[] sentAt = new long[Connections];
        List<double> milliseconds = [];
        TimeProvider time = TimeProvider.System;
        long start = time.GetTimestamp();
        for (int burst = 0; burst < _bursts.Length + Connections; burst++)
        {
            int index = burst % Connections;
            if (burst >= Connections)
            {
                for (int i = 0; i < _pipeline; i++)
                {
                    Assert.IsFalse(clients[index].Read().IsError);
                }

                milliseconds.Add(time.GetElapsedTime(sentAt[index]).TotalMilliseconds);
            }

            if (burst < _bursts.Length)
            {
                sentAt[index] = time.GetTimestamp();
                clients[index].Send(_bursts[burst]);
            }
        }

        double rate = _bursts.Length * _pipeline / time.GetElapsedTime(start).TotalSeconds;
        Array.ForEach(clients, static client => client.Dispose());
        milliseconds.Sort();
        return new LoadResult(rate, milliseconds[milliseconds.Count / 2], milliseconds[milliseconds.Count * 99 / 100], ServerMicroseconds: 0);
    }
}
