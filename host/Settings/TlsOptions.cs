using System.Security.Authentication;

namespace Marekvs.Host.Settings;

/// <summary>How far something is asked of the other end of a connection.</summary>
internal enum Demand
{
    No,
    Optional,
    Yes,
}

/// <summary>What in a client's certificate names its user.</summary>
internal enum CertifiedName
{
    Off,
    CN,
    URI,
}

/// <summary>The files with which one end of a connection proves who it is.</summary>
/// <param name="Certificate">Its certificate, followed by those between it and the authority; empty for none.</param>
/// <param name="Key">Its private key.</param>
/// <param name="Password">What the key is encrypted with, if it is.</param>
internal sealed record KeyPair(string Certificate, string Key, string Password);

/// <summary>The settings of TLS that change together while the node runs.</summary>
internal sealed record TlsOptions
{
    public required KeyPair Server { get; init; }

    /// <summary>For connections that this node makes; <see cref="Server"/> stands in.</summary>
    public required KeyPair Client { get; init; }

    public required string AuthoritiesFile { get; init; }

    public required string AuthoritiesDirectory { get; init; }

    public required Demand ClientCertificates { get; init; }

    public required CertifiedName UserFrom { get; init; }

    /// <summary>As it was written; see <see cref="ReadProtocols"/>.</summary>
    public required string Protocols { get; init; }

    public required bool ResumesSessions { get; init; }

    public required Demand BetweenNodes { get; init; }

    public required bool ToMaster { get; init; }

    public required bool ChecksNames { get; init; }

    public required int ReloadSeconds { get; init; }

    /// <summary>The versions that are both named and spoken here; none when a word is no version.</summary>
    public SslProtocols ReadProtocols()
    {
        string[] words = Protocols.ToUpperInvariant().Split(' ', StringSplitOptions.RemoveEmptyEntries);
        SslProtocols ifNamed(string word, SslProtocols version) => words.Length == 0 || words.Contains(word) ? version : default;
        return words.Except(["TLSV1", "TLSV1.1", "TLSV1.2", "TLSV1.3"]).Any()
            ? default
            : ifNamed("TLSV1.2", SslProtocols.Tls12) | ifNamed("TLSV1.3", SslProtocols.Tls13);
    }
}
