using Marekvs.Operator.Objects;
using Marekvs.Operator.Tests.Doubles;
using Marekvs.Testing;
using Microsoft.Extensions.Time.Testing;

namespace Marekvs.Operator.Tests;

/// <summary>Runs the command that restores node backups against a bucket that is strict or unreliable.</summary>
[TestClass]
public sealed class S3TransferTests : IAsyncDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly Bucket _bucket = new();
    private readonly FakeTimeProvider _time = new();
    private string _url = "";

    [TestInitialize]
    public async Task StartAsync()
    {
        Write($"keys/{Names.AccessKey}", Bucket.AccessKey + "\n");
        Write($"keys/{Names.SecretAccessKey}", "secret");
        Directory.CreateDirectory(_directory.Combine("volume"));
        await FillAsync(_bucket);
        _url = _bucket.Url;
    }

    [TestMethod]
    public async Task Restore_WithAnUnknownKey_QuotesTheBucket()
    {
        Write($"keys/{Names.AccessKey}", "other");
        Assert.Contains("the key is unknown", $"{await RestoreAsync()}");
    }

    [TestMethod]
    public async Task Restore_ThatIsThrottled_Retries()
    {
        int attempts = 0;
        _bucket.Refuse = _ => ++attempts == 2 ? (503, "SlowDown") : null;
        await AssertRestoresAsync();
    }

    [TestMethod]
    public async Task Restore_WithTemporaryCredentials_SendsTheCurrentToken()
    {
        int renewals = 0;
        Write("keys/session-token", "token-0\n");
        _bucket.Refuse = request =>
        {
            bool isCurrent = request.Headers["x-amz-security-token"] == $"token-{renewals}";
            Write("keys/session-token", $"token-{++renewals}");
            return isCurrent ? null : (403, "InvalidToken");
        };
        await AssertRestoresAsync();
    }

    [TestMethod]
    public async Task Restore_ThroughAProxy_CanPutTheBucketInTheHostName()
    {
        await using var proxy = new Bucket();
        await FillAsync(proxy);
        Write("keys/proxy-username", "me");
        Write("keys/proxy-password", "secret\n");
        proxy.Refuse = request =>
        {
            request.HttpContext.Response.Headers.ProxyAuthenticate = "Basic";
            return request.Headers.ProxyAuthorization != $"Basic {Convert.ToBase64String("me:secret"u8)}" ? (407, "LogIn")
                : request.Host.Host != "bucket.localhost" ? (403, "PathStyleForbidden")
                : null;
        };
        _url = _url.Replace("127.0.0.1", "localhost", StringComparison.Ordinal);
        _bucket.Files.Clear();

        await AssertRestoresAsync($"--proxy=http://{new Uri(proxy.Url).Authority}", "--virtual-hosted-style=true");
    }

    [TestMethod]
    [DataRow(false, 10_000)]
    [DataRow(true, 100_000)]
    public async Task Restore_WhoseDownloadIsCutOrStalls_Resumes(bool stalls, int afterBytes)
    {
        (_bucket.DownloadBytesMax, _bucket.Stalls) = (afterBytes, stalls);
        await AssertRestoresAsync();
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task Restore_WhoseDownloadMakesNoProgress_Fails(bool stalls)
    {
        (_bucket.DownloadBytesMax, _bucket.Stalls) = (0, stalls);
        Assert.Contains("backup.json makes no progress at byte 0", $"{await RestoreAsync()}");
    }

    public ValueTask DisposeAsync()
    {
        _directory.Dispose();
        return _bucket.DisposeAsync();
    }

    private static Task FillAsync(Bucket bucket)
    {
        foreach ((string key, byte[] content) in NodeBackupArchive.Build())
        {
            bucket.Files[$"some/folder/{key}"] = content;
        }

        return bucket.StartAsync();
    }

    private async Task AssertRestoresAsync(params string[] options)
    {
        Assert.IsNull(await RestoreAsync(options));
        Assert.AreEqual(NodeBackupArchive.Rows, File.ReadAllText(_directory.Combine("volume/store/rows")));
    }

    /// <returns>The error message, or null after a success.</returns>
    private async Task<string?> RestoreAsync(params string[] options)
    {
        string[] arguments =
        [
            "restore", $"--name={NodeBackupArchive.Name}", $"--layout={NodeBackupArchive.Layout}", "--node=1",
            $"--data={_directory.Combine("volume")}", $"--store={_url}", "--region=us-east-1", $"--s3-secret={_directory.Combine("keys")}",
            .. options,
        ];
        using var errors = new StringWriter();
        Task<int> restore = OperatorCommand.Create(_time).Parse(arguments).InvokeAsync(new() { Error = errors, ProcessTerminationTimeout = null });
        await Eventually.HoldsAsync("the restore ends", () =>
        {
            _time.Advance(TimeSpan.FromMinutes(_bucket.Stalls ? 1 : 0));
            return restore.IsCompleted;
        });
        return await restore == 0 ? null : errors.ToString();
    }

    private void Write(string file, string content)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_directory.Combine(file))!);
        File.WriteAllText(_directory.Combine(file), content);
    }
}
