using System.Net.Sockets;
using Marekvs.Benchmarks.Servers;
using Marekvs.Testing;

namespace Marekvs.Benchmarks.Size;

/// <summary>One connection that fills a server. Its commands are encoded beforehand, so that it takes little of the
/// processors.</summary>
internal sealed class SizeLoad(SizeShape shape, int count)
{
    private const int InFlight = 200;

    private readonly (byte[] Bytes, int Lines)[] _bursts =
        [.. Enumerable.Range(0, count).Chunk(InFlight).Select(numbers => Encode(shape, numbers))];

    /// <summary>Sends all commands.</summary>
    /// <returns>False when the server refuses them.</returns>
    public bool TryFill(ServerProcess server)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        socket.Connect(server.EndPoint);
        byte[] replies = new byte[64 * 1024];
        foreach ((byte[] bytes, int lines) in _bursts)
        {
            socket.Send(bytes);
            for (int left = lines; left > 0;)
            {
                ReadOnlySpan<byte> read = replies.AsSpan(0, socket.Receive(replies));
                if (read.IsEmpty || (left == lines && read[0] == '-') || read.IndexOf("\n-"u8) >= 0)
                {
                    return false;
                }

                left -= read.Count((byte)'\n');
            }
        }

        return true;
    }

    private static (byte[] Bytes, int Lines) Encode(SizeShape shape, int[] numbers)
    {
        var burst = new CommandBuffer();
        Array.ForEach(numbers, number => burst.Add(shape.Write(number)));
        return (burst.Written.ToArray(), numbers.Length * shape.ReplyLines);
    }
}
