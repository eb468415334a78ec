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

    public void Dispose() => _client.Dispose();
}
