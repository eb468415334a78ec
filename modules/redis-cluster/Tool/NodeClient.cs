using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.RedisCluster.Tool;

/// <summary>Sends single commands to the nodes of a cluster, all with the same login.</summary>
/// <param name="entry">The node that the command line names.</param>
/// <param name="login">The arguments of AUTH; none without a password.</param>
/// <param name="tls">The certificates; null without TLS.</param>
/// <param name="time">The clock.</param>
internal sealed class NodeClient(ServerAddress entry, string[] login, INodeTls? tls, TimeProvider time)
{
    public const string PasswordVariable = "MAREKVS_REQUIREPASS";

    private const int DefaultPort = 6379;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public ServerAddress Entry => entry;

    public bool IsEncrypted => tls is not null;

    /// <summary>Reads <c>redis[s]://[[user]:password@]host[:port]</c>, or host and port alone.</summary>
    /// <exception cref="InvalidDataException">The text is neither. The message does not repeat it, since it may have a password.</exception>
    public static NodeClient For(string text, IToolCall call, TimeProvider time)
    {
        if (!Uri.TryCreate(text.Contains("://", StringComparison.Ordinal) ? text : $"redis://{text}", UriKind.Absolute, out Uri? url) ||
            url is not { Scheme: "redis" or "rediss" or "valkey" or "valkeys", PathAndQuery: "/", Fragment: "", Host.Length: > 0 })
        {
            throw new InvalidDataException("expected redis[s]://[[user]:password@]host[:port], without a database");
        }

        string[] given = [.. url.UserInfo.Split(':', 2).Select(Uri.UnescapeDataString)];
        string password = given[^1].Length > 0 ? given[^1] : call.Environment.GetValueOrDefault(PasswordVariable, "");
        string[] login = given is [{ Length: > 0 } user, _] ? [user, password] : password.Length > 0 ? [password] : [];
        return new NodeClient(
            new ServerAddress(url.IdnHost, url.Port < 0 ? DefaultPort : url.Port), login, url.Scheme is "rediss" or "valkeys" ? call.LoadTls() : null, time);
    }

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
            await using Stream stream = tls is null ? plain : await tls.ToMasterAsync(plain, node.Host, timeout.Token);
            using var reader = new StreamReader(stream, Encoding.Latin1, detectEncodingFromByteOrderMarks: false);
            if (login.Length > 0)
            {
                await CallAsync(reader, ["AUTH", .. login], timeout.Token);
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
