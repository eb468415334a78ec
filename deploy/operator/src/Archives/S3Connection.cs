using System.Net;
using Amazon.Runtime;
using Amazon.S3;
using Marekvs.Operator.Objects;

namespace Marekvs.Operator.Archives;

/// <summary>The address and credentials of a bucket. All are explicit; nothing is discovered from the environment.</summary>
/// <param name="Url">Endpoint, bucket and, optionally, a folder.</param>
/// <param name="Region">The region that requests are signed for.</param>
/// <param name="Secret">Holds the credentials, and optionally CA certificates that replace the usual ones.</param>
/// <param name="IsVirtualHosted">Whether requests name the bucket in the host name instead of the path.</param>
/// <param name="Proxy">The URL of an HTTP proxy.</param>
internal sealed record S3Connection(Uri Url, string Region, MountedSecret Secret, bool IsVirtualHosted = false, string? Proxy = null)
{
    /// <summary>With exponential backoff this outlasts the throttling while S3 scales.</summary>
    private const int RetriesMax = 15;

    /// <summary>The library has no other switch for this.</summary>
    static S3Connection() => Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");

    public AmazonS3Client CreateClient() => new(
        new MountedCredentials(Secret),
        new AmazonS3Config
        {
            ServiceURL = Url.GetLeftPart(UriPartial.Authority),
            AuthenticationRegion = Region,
            ForcePathStyle = !IsVirtualHosted,
            DefaultConfigurationMode = DefaultConfigurationMode.Standard,
            HttpClientFactory = new Sockets(Secret, Proxy),
            MaxErrorRetry = RetriesMax,
            ThrottleRetries = false,

            // Not every server knows the newer checksums.
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        });

    private static string? Optional(MountedSecret secret, string key) => secret.Has(key) ? secret.Read(key).Trim() : null;

    /// <summary>Reads the Secret for each request, because temporary credentials may be renewed during a transfer.</summary>
    private sealed class MountedCredentials(MountedSecret secret) : AWSCredentials
    {
        public override ImmutableCredentials GetCredentials() =>
            new(secret.Read(Names.AccessKey).Trim(), secret.Read(Names.SecretAccessKey).Trim(), Optional(secret, "session-token"));
    }

    private sealed class Sockets(MountedSecret secret, string? proxy) : HttpClientFactory
    {
        public override HttpClient CreateHttpClient(IClientConfig clientConfig)
        {
            NetworkCredential? login = Optional(secret, "proxy-username") is string user ? new(user, Optional(secret, "proxy-password")) : null;
            var handler = new SocketsHttpHandler
            {
                UseProxy = proxy is not null,
                Proxy = new WebProxy(proxy) { Credentials = login },
                AllowAutoRedirect = false,
            };
            if (secret.Has(Names.AuthoritiesKey))
            {
                handler.SslOptions.CertificateChainPolicy = Trust.Only(secret.Read(Names.AuthoritiesKey));
            }

            return new HttpClient(handler) { Timeout = TimeSpan.FromMinutes(10) };
        }
    }
}
