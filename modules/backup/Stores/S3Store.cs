using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;

namespace Marekvs.Modules.Backup.Stores;

/// <summary>A folder in a bucket. Files are small enough for one request each.</summary>
internal sealed class S3Store : IObjectStore
{
    private const int DownloadsMax = 5;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromMinutes(2);

    private readonly AmazonS3Client _client;
    private readonly string _bucket;
    private readonly string _prefix;
    private readonly TimeProvider _time;

    /// <summary>The library has no other switch for this.</summary>
    static S3Store() => Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");

    /// <param name="url">Endpoint, bucket and, optionally, a folder.</param>
    /// <param name="settings">How to reach it.</param>
    /// <param name="retries">Of each request, with exponential backoff.</param>
    /// <param name="time">The clock.</param>
    public S3Store(Uri url, S3Settings settings, int retries, TimeProvider time)
    {
        if (Uri.UnescapeDataString(url.AbsolutePath).Split('/', StringSplitOptions.RemoveEmptyEntries) is not [string bucket, .. var folders])
        {
            throw new IOException($"{url} names no bucket");
        }

        (_bucket, _prefix, _time) = (bucket, string.Concat(folders.Select(static folder => folder + "/")), time);
        _client = new AmazonS3Client(
            new Credentials(settings),
            new AmazonS3Config
            {
                ServiceURL = url.GetLeftPart(UriPartial.Authority),
                AuthenticationRegion = settings.Region,
                ForcePathStyle = !settings.IsVirtualHosted,
                DefaultConfigurationMode = DefaultConfigurationMode.Standard,
                HttpClientFactory = new Sockets(settings),
                MaxErrorRetry = retries,
                ThrottleRetries = false,

                // Not every server knows the newer checksums; uploads carry Content-MD5 instead.
                RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
                ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
            });
    }

    public void Put(string key, byte[] content, CancellationToken cancellation = default) => Upload(key, content, ifNoneMatch: null, cancellation);

    public bool TryCreate(string key, byte[] content)
    {
        try
        {
            Upload(key, content, ifNoneMatch: "*", CancellationToken.None);
        }
        catch (IOException e) when (e.InnerException is AmazonServiceException { StatusCode: HttpStatusCode.PreconditionFailed })
        {
            return false;
        }
        catch (IOException e) when (e.InnerException is AmazonServiceException { StatusCode: HttpStatusCode.NotImplemented or HttpStatusCode.BadRequest })
        {
            Put(key, content);
        }

        return true;
    }

    public byte[] Get(string key)
    {
        for (int attempt = 1; ; attempt++)
        {
            // The client's timeout and retries end with the response headers.
            using GetObjectResponse response = Send(key, () => _client.GetObjectAsync(_bucket, _prefix + key));
            using var timeout = new CancellationTokenSource(RequestTimeout, _time);
            try
            {
                using var content = new MemoryStream();
                response.ResponseStream.CopyToAsync(content, timeout.Token).GetAwaiter().GetResult();
                return content.ToArray();
            }
            catch (Exception e) when (e is IOException or OperationCanceledException or AmazonClientException)
            {
                if (attempt == DownloadsMax)
                {
                    throw new IOException($"the download of {key} keeps failing: {e.Message}", e);
                }
            }
        }
    }

    public IEnumerable<(string Key, long Bytes)> List(string folder)
    {
        var request = new ListObjectsV2Request { BucketName = _bucket, Prefix = _prefix + folder };
        List<(string Key, long Bytes)> files = [];
        do
        {
            ListObjectsV2Response page = Send(folder, () => _client.ListObjectsV2Async(request));
            files.AddRange((page.S3Objects ?? []).Select(file => (file.Key[_prefix.Length..], file.Size ?? 0)));
            request.ContinuationToken = page.IsTruncated == true ? page.NextContinuationToken : null;
        }
        while (request.ContinuationToken is not null);

        return files.OrderBy(static file => file.Key, StringComparer.Ordinal);
    }

    public void Delete(string key) => Send(key, () => _client.DeleteObjectAsync(_bucket, _prefix + key));

    public void Dispose() => _client.Dispose();

    [SuppressMessage("Security", "CA5351", Justification = "Buckets with Object Lock require this checksum.")]
    private void Upload(string key, byte[] content, string? ifNoneMatch, CancellationToken cancellation) => Send(key, () => _client.PutObjectAsync(
        new PutObjectRequest
        {
            BucketName = _bucket,
            Key = _prefix + key,
            InputStream = new MemoryStream(content),
            MD5Digest = Convert.ToBase64String(MD5.HashData(content)),
            UseChunkEncoding = false,
            IfNoneMatch = ifNoneMatch,
        },
        cancellation));

    private T Send<T>(string key, Func<Task<T>> request)
    {
        try
        {
            return request().GetAwaiter().GetResult();
        }
        catch (AmazonS3Exception e) when (e.ErrorCode == "NoSuchKey")
        {
            throw new FileNotFoundException($"{key} is missing", e);
        }
        catch (Exception e) when (e is AmazonServiceException or AmazonClientException or HttpRequestException or OperationCanceledException or TimeoutException)
        {
            throw new IOException($"S3 request for {_bucket}/{_prefix}{key} failed: {(e is HttpRequestException ? e.GetBaseException() : e).Message}", e);
        }
    }

    private sealed class Credentials(S3Settings settings) : AWSCredentials
    {
        public override ImmutableCredentials GetCredentials() => settings.ReadCredentials() is ([_, ..] key, [_, ..] secret, var token)
            ? new(key, secret, token)
            : throw new AmazonClientException("no credentials; set MAREKVS_S3_ACCESS_KEY_ID and MAREKVS_S3_SECRET_ACCESS_KEY, or MAREKVS_S3_SECRETS");
    }

    private sealed class Sockets(S3Settings settings) : HttpClientFactory
    {
        public override HttpClient CreateHttpClient(IClientConfig clientConfig)
        {
            NetworkCredential? login = settings.ReadSecret("proxy-username") is { } user ? new(user, settings.ReadSecret("proxy-password")) : null;
            var handler = new SocketsHttpHandler
            {
                UseProxy = settings.Proxy.Length > 0,
                Proxy = settings.Proxy.Length > 0 ? new WebProxy(settings.Proxy) { Credentials = login } : null,
                AllowAutoRedirect = false,
            };
            if (settings.ReadSecret("ca.crt") is { } authorities)
            {
                handler.SslOptions.CertificateChainPolicy = new X509ChainPolicy
                {
                    TrustMode = X509ChainTrustMode.CustomRootTrust,
                    RevocationMode = X509RevocationMode.NoCheck,
                    DisableCertificateDownloads = true,
                };
                handler.SslOptions.CertificateChainPolicy.CustomTrustStore.ImportFromPem(authorities);
            }

            return new HttpClient(handler) { Timeout = RequestTimeout };
        }
    }
}
