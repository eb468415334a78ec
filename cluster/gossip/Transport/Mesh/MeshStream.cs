using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Gossip.Transport.Mesh;

/// <summary>
/// The bytes of a connection, encrypted or not. Both kinds come to one port, so that a running cluster can go over from one
/// to the other: the first byte of a TLS handshake is less than that of any hello's frame.
/// </summary>
/// <param name="network">The connection; closed with this.</param>
/// <param name="tls">What this node asks for at the time; null for no TLS.</param>
internal sealed class MeshStream(NetworkStream network, PeerTls? tls) : IDisposable
{
    private const byte HandshakeRecord = 22;

    /// <summary>TCP_NOTSENT_LOWAT of Linux.</summary>
    private const int UnsentOption = 25;
    private const int UnsentBytesMax = 256 * 1024;

    public Stream Stream { get; private set; } = network;

    public bool IsEncrypted => Stream is SslStream;

    public bool IsDataWaiting => network.DataAvailable;

    /// <summary>Why a node that has connected like this is not let in, or null.</summary>
    public string? Refusal => !IsEncrypted && tls is { IsRequired: true } ? "TLS is required between nodes" : null;

    /// <summary>Whether it is to make way, now that this node asks for more than it did.</summary>
    public bool IsOutdatedBy(PeerTls? now) => !IsEncrypted && now is not null && (now.IsRequired || tls is null);

    /// <summary>Makes writes wait when the link does not keep up. Else the system takes megabytes, more than is ever under way.
    /// </summary>
    /// <returns>False where it cannot be told to.</returns>
    public bool TryBoundUnsent()
    {
        if (!OperatingSystem.IsLinux())
        {
            return false;
        }

        try
        {
            network.Socket.SetRawSocketOption((int)ProtocolType.Tcp, UnsentOption, MemoryMarshal.AsBytes<int>([UnsentBytesMax]));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    /// <summary>Begins TLS as the end that has connected.</summary>
    public Task CallAsync(string host, CancellationToken cancellation) =>
        Encrypt().AuthenticateAsClientAsync(tls!.Calling(host), cancellation);

    /// <summary>Begins TLS if the other end does.</summary>
    public async Task AnswerAsync(CancellationToken cancellation)
    {
        byte[] first = new byte[1];
        if (tls is not null && await network.Socket.ReceiveAsync(first, SocketFlags.Peek, cancellation) > 0 &&
            first[0] == HandshakeRecord)
        {
            await Encrypt().AuthenticateAsServerAsync(tls.Answering(), cancellation);
        }
    }

    public void Dispose() => Stream.Dispose();

    private SslStream Encrypt()
    {
        var encrypted = new SslStream(Stream);
        Stream = encrypted;
        return encrypted;
    }
}
