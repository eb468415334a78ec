using System.Globalization;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Marekvs.Operator.Objects;

namespace Marekvs.Operator.Archives;

/// <summary>Sends <c>BACKUP</c> to a node. Each step has its own connection, for hours may lie between them.</summary>
internal sealed class NodeBackup(string host, int port, MountedSecret secret, MountedSecret? tls)
{
    /// <summary>Makes a backup in the place of whatever an earlier attempt has left, and names its files.</summary>
    public async Task<List<string>> SealAsync(CancellationToken cancellation)
    {
        await DiscardAsync(cancellation);

        // Sent at once: the node keeps all its journal from START to SEAL, also if this process is killed.
        return await RunAsync(["START", "SEAL", "LIST"], cancellation);
    }

    public Task DiscardAsync(CancellationToken cancellation) => RunAsync(["ABORT", "CLEANUP"], cancellation);

    /// <returns>The elements of those replies that are arrays.</returns>
    private async Task<List<string>> RunAsync(string[] subcommands, CancellationToken cancellation)
    {
        using var socket = new TcpClient();
        await socket.ConnectAsync(host, port, cancellation);
        await using Stream stream = tls is null ? socket.GetStream() : new SslStream(socket.GetStream());
        if (stream is SslStream encrypted)
        {
            await encrypted.AuthenticateAsClientAsync(TlsOptions(tls!), cancellation);
        }

        (string Name, string Argument)[] commands =
            [("AUTH", secret.Read(Names.PasswordKey)), .. subcommands.Select(subcommand => ("BACKUP", subcommand))];
        string request = string.Concat(commands.Select(command => $"*2\r\n{Bulk(command.Name)}{Bulk(command.Argument)}"));
        await stream.WriteAsync(Encoding.UTF8.GetBytes(request), cancellation);

        using var replies = new StreamReader(stream);
        List<string> elements = [];
        foreach ((string, string) command in commands)
        {
            string reply = await ReadLineAsync();
            if (reply is ['-', .. string error] && command is not ("BACKUP", "ABORT"))
            {
                throw new IOException($"the node answered: {error}");
            }

            for (int left = reply is ['*', .. string count] ? int.Parse(count, CultureInfo.InvariantCulture) : 0; left > 0; left--)
            {
                await ReadLineAsync();
                elements.Add(await ReadLineAsync());
            }
        }

        return elements;

        async Task<string> ReadLineAsync() =>
            await replies.ReadLineAsync(cancellation) ?? throw new IOException("the node closed the connection");
    }

    private static string Bulk(string word) => $"${Encoding.UTF8.GetByteCount(word)}\r\n{word}\r\n";

    private static SslClientAuthenticationOptions TlsOptions(MountedSecret files)
    {
        string certificates = files.Read("tls.crt");
        X509Certificate2Collection chain = [];
        chain.ImportFromPem(certificates);
        SslClientAuthenticationOptions options = Trust.InNodes(files.Read(Names.AuthoritiesKey));
        options.TargetHost = "";
        options.ClientCertificateContext = SslStreamCertificateContext.Create(
            X509Certificate2.CreateFromPem(certificates, files.Read("tls.key")), chain, offline: true);
        return options;
    }
}
