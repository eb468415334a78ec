using System.Net.Security;

namespace Marekvs.Abstractions.Services;

/// <summary>The node's current certificates.</summary>
public interface INodeTls
{
    /// <summary>When the certificate for clients expires; null without one.</summary>
    DateTimeOffset? ExpiresAt { get; }

    /// <summary>Server options that ask for no client certificate. It requires <c>tls.http</c>.</summary>
    SslServerAuthenticationOptions ForHttp();

    /// <summary>Encrypts a connection to a master if <c>tls.replication</c> is set; otherwise returns the stream.</summary>
    /// <exception cref="IOException">The handshake failed, and the connection is closed.</exception>
    Task<Stream> ToMasterAsync(Stream stream, string host, CancellationToken cancellation);

    /// <summary>Encrypts a connection to a migration target if <c>tls.replication</c> or <c>tls.cluster</c> is set.</summary>
    /// <exception cref="IOException">The handshake failed, and the connection is closed.</exception>
    Task<Stream> ToTargetAsync(Stream stream, string host, CancellationToken cancellation);
}
