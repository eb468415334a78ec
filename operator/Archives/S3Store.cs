using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Marekvs.Operator.Objects;

namespace Marekvs.Operator.Archives;

/// <summary>Backups in a bucket, at the given address and with the given keys; nothing is discovered.</summary>
internal sealed class S3Store : IBackupStore, IDisposable
{
    private readonly AmazonS3Client _client;
    private readonly string _bucket;
    private readonly string _prefix;

    /// <summary>The library has no other switch for this.</summary>
    static S3Store() => Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");

    /// <param name="url">Endpoint, bucket and, optionally, a folder.</param>
    /// <param name="region">What requests are signed for.</param>
    /// <param name="secret">Has the keys, and may have authorities to trust in the place of the usual ones.</param>
    public S3Store(Uri url, string region, MountedSecret secret)
    {
        if (url.AbsolutePath.Split('/', StringSplitOptions.RemoveEmptyEntries) is not [string bucket, .. var folders])
        {
            throw new IOException($"{url} names no bucket");
        }

        (_bucket, _prefix) = (bucket, string.Concat(folders.Select(folder => folder + "/")));
        _client = new AmazonS3Client(
            new BasicAWSCredentials(secret.Read(Names.AccessKey).Trim(), secret.Read(Names.SecretAccessKey).Trim()),
            new AmazonS3Config
            {
                ServiceURL = url.GetLeftPart(UriPartial.Authority),
                AuthenticationRegion = region,
                ForcePathStyle = true,
                DefaultConfigurationMode = DefaultConfigurationMode.Standard,
                HttpClientFactory = new Sockets(secret),

                // Not every server knows the newer checksums. The signature covers the content.
                RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
                ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
            });
    }

    /// <summary>One part is in memory at a time, and a file may have 10,000.</summary>
    public int PartBytes { get; init; } = 64 << 20;

    public async Task WriteAsync(string key, Stream content, CancellationToken cancellation)
    {
        var upload = new CompleteMultipartUploadRequest { BucketName = _bucket, Key = _prefix + key, PartETags = [] };
        upload.UploadId = (await _client.InitiateMultipartUploadAsync(_bucket, upload.Key, cancellation)).UploadId;
        try
        {
            await SendPartsAsync(upload, content, cancellation);
            await _client.CompleteMultipartUploadAsync(upload, cancellation);
        }
        catch
        {
            Task abort = _client.AbortMultipartUploadAsync(_bucket, upload.Key, upload.UploadId, CancellationToken.None);
            await abort.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    public async Task<Stream> OpenAsync(string key, CancellationToken cancellation) =>
        (await _client.GetObjectAsync(_bucket, _prefix + key, cancellation)).ResponseStream;

    public IAsyncEnumerable<(string Key, long Bytes)> ListAsync(string folder) =>
        _client.Paginators.ListObjectsV2(new() { BucketName = _bucket, Prefix = _prefix + folder }).S3Objects
            .Select(file => (file.Key[_prefix.Length..], file.Size ?? 0));

    public Task DeleteAsync(string key, CancellationToken cancellation) =>
        _client.DeleteObjectAsync(_bucket, _prefix + key, cancellation);

    public void Dispose() => _client.Dispose();

    private async Task SendPartsAsync(CompleteMultipartUploadRequest upload, Stream content, CancellationToken cancellation)
    {
        byte[] buffer = GC.AllocateUninitializedArray<byte>(PartBytes);
        while (await content.ReadAtLeastAsync(buffer, PartBytes, throwOnEndOfStream: false, cancellation) is > 0 and int read)
        {
            var part = new UploadPartRequest
            {
                BucketName = _bucket,
                Key = upload.Key,
                UploadId = upload.UploadId,
                PartNumber = upload.PartETags.Count + 1,
                InputStream = new MemoryStream(buffer, 0, read),
                UseChunkEncoding = false,
            };
            upload.AddPartETags(await _client.UploadPartAsync(part, cancellation));
        }
    }

    private sealed class Sockets(MountedSecret secret) : HttpClientFactory
    {
        public override HttpClient CreateHttpClient(IClientConfig clientConfig)
        {
            var handler = new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false };
            if (secret.Has(Names.AuthoritiesKey))
            {
                handler.SslOptions.CertificateChainPolicy = Trust.Only(secret.Read(Names.AuthoritiesKey));
            }

            return new HttpClient(handler) { Timeout = TimeSpan.FromMinutes(10) };
        }
    }
}
