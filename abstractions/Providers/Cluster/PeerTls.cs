using System.Net.Security;

namespace Marekvs.Abstractions.Cluster;

/// <summary>How connections between nodes are encrypted. Both ends show a certificate and check that of the other.</summary>
public sealed class PeerTls
{
    /// <summary>Whether a node that speaks no TLS is refused; else it is talked to in the clear.</summary>
    public required bool IsRequired { get; init; }

    /// <summary>The options of the end that was connected to.</summary>
    public required Func<SslServerAuthenticationOptions> Answering { get; init; }

    /// <summary>The options of the end that connects, for the name or address of the other.</summary>
    public required Func<string, SslClientAuthenticationOptions> Calling { get; init; }
}
