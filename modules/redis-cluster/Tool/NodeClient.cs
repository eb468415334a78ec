using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.RedisCluster.Tool;

/// <summary>Sends single commands to the nodes of a cluster, all with the same login.</summary>
internal sealed class NodeClient(ServerLogin login, TimeProvider time)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>The node that the command line names.</summary>
    public ServerAddress Entry => login.Address;

    public bool IsEncrypted => login.Tls is not null;

    /// <summary>Runs a command whose reply is one string.</summary>
    /// <exception cref="IOException">The node is unreachable or has answered with an error.</exception>
    public async Task<string> AskAsync(ServerAddress node, params string[] command)
    {
        using var timeout = new CancellationTokenSource(Timeout, time);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(node.Host, node.Port, timeout.Token);
            await using var plain = new NetworkStream(socket);
            await using Stream stream = login.Tls is null ? plain : await login.Tls.ToMasterAsync(plain, node.Host, timeout.Token);
            using var reader = new StreamReader(stream, Encoding.Latin1, detectEncodingFromByteOrderMarks: false);
            if (login.AuthArguments.Count > 0)
            {
                await CallAsync(reader, ["AUTH", .. login.AuthArguments], timeout.Token);
            }

            return await CallAsync(reader, command, timeout.Token);
        }
        catch (Exception e) when (e is SocketException or IOException or OperationCanceledException or ArgumentException)
        {
            throw new IOException($"{node}: {(timeout.IsCancellationRequested ? "no answer" : e.Message)}", e);
        }
    }

    private static async Task<string> CallAsync(StreamReader reader, string[] command, CancellationToken cancellation)
    {
        var writer = new RespWriter();
        writer.Array(command.Length);
        Array.ForEach(command, writer.Bulk);
        await reader.BaseStream.WriteAsync(writer.Written.ToArray(), cancellation);
        switch (await reader.ReadLineAsync(cancellation))
        {
            case ['+', .. string status]:
                return status;
            case ['-', .. string error]:
                throw new IOException(error);
            case ['$', .. string digits] when
                int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out int length) && length <= Limits.ForeignReplyBytesMax:
                char[] bytes = new char[length];
                return await reader.ReadBlockAsync(bytes, cancellation) == length
                    ? Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(bytes))
                    : throw new IOException("the connection was closed");
            case null:
                throw new IOException("the connection was closed");
            default:
                throw new IOException("the reply is not that of a Marekvs node");
        }
    }
}
