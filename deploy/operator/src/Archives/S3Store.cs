using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using Amazon.S3;
using Amazon.S3.Model;

namespace Marekvs.Operator.Archives;

/// <summary>Backups in an S3 bucket.</summary>
internal sealed class S3Store : IBackupStore, IDisposable
{
    private readonly AmazonS3Client _client;
    private readonly string _bucket;
    private readonly string _prefix;
    private readonly TimeProvider _time;

    public S3Store(S3Connection connection, TimeProvider time)
    {
        if (connection.Url.AbsolutePath.Split('/', StringSplitOptions.RemoveEmptyEntries) is not [string bucket, .. var folders])
        {
            throw new IOException($"{connection.Url} names no bucket");
        }

        (_bucket, _prefix) = (bucket, string.Concat(folders.Select(folder => folder + "/")));
        (_client, _time) = (connection.CreateClient(), time);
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

    public async Task<Stream> OpenAsync(string key, CancellationToken cancellation)
    {
        GetObjectResponse first = await _client.GetObjectAsync(_bucket, _prefix + key, cancellation);
        return new ResumingDownload(key, first.ResponseStream, ResumeAsync, _time);

        async Task<Stream> ResumeAsync(long offset, CancellationToken stopping)
        {
            var rest = new GetObjectRequest
            {
                BucketName = _bucket,
                Key = _prefix + key,
                EtagToMatch = first.ETag,
                ByteRange = new(offset, first.ContentLength - 1),
            };
            return offset == first.ContentLength ? Stream.Null : (await _client.GetObjectAsync(rest, stopping)).ResponseStream;
        }
    }

    public IAsyncEnumerable<(string Key, long Bytes)> ListAsync(string folder) =>
        _client.Paginators.ListObjectsV2(new() { BucketName = _bucket, Prefix = _prefix + folder }).S3Objects
            .Select(file => (file.Key[_prefix.Length..], file.Size ?? 0));

    public Task DeleteAsync(string key, CancellationToken cancellation) =>
        _client.DeleteObjectAsync(_bucket, _prefix + key, cancellation);

    public void Dispose() => _client.Dispose();

    [SuppressMessage("Security", "CA5351", Justification = "Buckets with Object Lock require this checksum.")]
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
                MD5Digest = Convert.ToBase64String(MD5.HashData(buffer.AsSpan(0, read))),
                UseChunkEncoding = false,
            };
            upload.AddPartETags(await _client.UploadPartAsync(part, cancellation));
        }
    }
}
