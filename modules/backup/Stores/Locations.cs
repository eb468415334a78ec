namespace Marekvs.Modules.Backup.Stores;

/// <summary>Opens a directory, <c>s3://bucket/folder</c> at AWS, or <c>https://endpoint/bucket/folder</c>.</summary>
internal static class Locations
{
    public static bool IsDirectory(string location) => !location.Contains("://", StringComparison.Ordinal);

    /// <exception cref="IOException">It is none of them. The message does not repeat a URL, which may have a password.</exception>
    public static IObjectStore Open(string location, S3Settings settings, int retries, TimeProvider time) =>
        IsDirectory(location) ? new DirectoryStore(Path.GetFullPath(location)) : OpenBucket(location, settings, retries, time);

    private static S3Store OpenBucket(string location, S3Settings settings, int retries, TimeProvider time)
    {
        string text = location.StartsWith("s3://", StringComparison.Ordinal) ? $"https://s3.{settings.Region}.amazonaws.com/{location[5..]}" : location;
        return Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && url is { Scheme: "http" or "https", UserInfo: "", Query: "" }
            ? new S3Store(url, settings, retries, time)
            : throw new IOException("the location must be a directory, s3://bucket/folder or https://endpoint/bucket/folder");
    }
}
