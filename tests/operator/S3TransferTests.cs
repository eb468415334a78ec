using Marekvs.Operator.Objects;
using Marekvs.Operator.Tests.Doubles;
using Marekvs.Testing;
using Microsoft.Extensions.Time.Testing;

namespace Marekvs.Operator.Tests;

/// <summary>Runs the commands of backup and restore Jobs against a bucket that is strict or unreliable.</summary>
[TestClass]
public sealed class S3TransferTests : IAsyncDisposable
{
    private const string Name = "shop/20000105-000000";
    private const string Source = "source/backupdir/rows";

    private readonly TemporaryDirectory _directory = new();
    private readonly Bucket _bucket = new();
    private readonly FakeTimeProvider _time = new();
    private readonly string _rows = new Random(1).GetHexString(300_000);
    private string _url = "";

    [TestInitialize]
    public async Task StartAsync()
    {
        Write(Source, _rows);
        Write($"keys/{Names.PasswordKey}", World.Password);
        Write($"keys/{Names.AccessKey}", Bucket.AccessKey);
        Write($"keys/{Names.SecretAccessKey}", "secret");
        Directory.CreateDirectory(_directory.Combine("volume"));
        await _bucket.StartAsync();
        _url = _bucket.Url;
    }

    [TestMethod]
    public async Task Backup_UnderObjectLock_SendsAChecksumWithEachPart()
    {
        _bucket.HasObjectLock = true;
        Assert.IsNull(await BackUpAsync());
        await AssertRestoresAsync();
    }

    [TestMethod]
    public async Task Backup_ThatMayNotPrune_SucceedsWithAWarning()
    {
        _bucket.Files["some/folder/shop/20000101-000000/backup.json"] = [0];
        _bucket.Refuse = request => request.Method == "DELETE" ? (403, "AccessDenied") : null;
        Assert.IsNull(await BackUpAsync());
        await AssertRestoresAsync();

        Assert.IsNull(await BackUpAsync($"--warning-file={_directory.Combine("warning")}"));
        Assert.AreEqual("older backups were not deleted: AccessDenied", File.ReadAllText(_directory.Combine("warning")));
    }

    [TestMethod]
    public async Task Backup_ThatRunsTwice_LeavesTheCompleteBackupUnchanged()
    {
        Assert.IsNull(await BackUpAsync());
        Write(Source, "changed since");
        _bucket.Refuse = request =>
            request.Method == "POST" && Path.GetFileName(request.Path) == "backup.json" ? (403, "AccessDenied") : null;
        string? failure = await BackUpAsync();

        await AssertRestoresAsync();
        Assert.IsNull(failure);
    }

    [TestMethod]
    public async Task Backup_ThatIsThrottled_RetriesThePart()
    {
        int attempts = 0;
        _bucket.Refuse = request => request.Method == "PUT" && ++attempts <= 3 ? (503, "SlowDown") : null;
        Assert.IsNull(await BackUpAsync());
        await AssertRestoresAsync();
    }

    [TestMethod]
    public async Task Backup_WithTemporaryCredentials_SendsTheCurrentToken()
    {
        int renewals = 0;
        Write("keys/session-token", "token-0\n");
        _bucket.Refuse = request =>
        {
            bool isCurrent = request.Headers["x-amz-security-token"] == $"token-{renewals}";
            Write("keys/session-token", $"token-{++renewals}");
            return isCurrent ? null : (403, "InvalidToken");
        };
        Assert.IsNull(await BackUpAsync());
    }

    [TestMethod]
    public async Task Backup_ThroughAProxy_CanPutTheBucketInTheHostName()
    {
        await using var proxy = new Bucket();
        await proxy.StartAsync();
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

        Assert.IsNull(await BackUpAsync($"--proxy=http://{new Uri(proxy.Url).Authority}", "--virtual-hosted-style=true"));
        Assert.Contains($"some/folder/{Name}/backup.json", proxy.Files.Keys);
        Assert.IsEmpty(_bucket.Files);
    }

    [TestMethod]
    [DataRow(false, 10_000)]
    [DataRow(true, 100_000)]
    public async Task Restore_WhoseDownloadIsCutOrStalls_Resumes(bool stalls, int afterBytes)
    {
        Assert.IsNull(await BackUpAsync());
        (_bucket.DownloadBytesMax, _bucket.Stalls) = (afterBytes, stalls);
        await AssertRestoresAsync();
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task Restore_WhoseDownloadMakesNoProgress_Fails(bool stalls)
    {
        Assert.IsNull(await BackUpAsync());
        (_bucket.DownloadBytesMax, _bucket.Stalls) = (0, stalls);
        Assert.Contains("backup.json makes no progress at byte 0", $"{await RestoreAsync()}");
    }

    public ValueTask DisposeAsync()
    {
        _directory.Dispose();
        return _bucket.DisposeAsync();
    }

    private async Task AssertRestoresAsync()
    {
        Assert.IsNull(await RestoreAsync());
        Assert.AreEqual(_rows, File.ReadAllText(_directory.Combine("volume/rows")));
    }

    private async Task<string?> BackUpAsync(params string[] options)
    {
        await using var node = new BackupSource(_directory.Combine(Source));
        return await RunAsync(
            "backup", "source",
            ["--host=127.0.0.1", $"--port={node.Port}", $"--secret={_directory.Combine("keys")}", "--keep=1", .. options]);
    }

    private async Task<string?> RestoreAsync()
    {
        Task<string?> restore = RunAsync("restore", "volume", []);
        await Eventually.HoldsAsync("the restore ends", () =>
        {
            _time.Advance(TimeSpan.FromMinutes(_bucket.Stalls ? 1 : 0));
            return restore.IsCompleted;
        });
        return await restore;
    }

    /// <returns>The error message, or null after a success.</returns>
    private async Task<string?> RunAsync(string command, string data, string[] options)
    {
        string[] arguments =
        [
            command, $"--name={Name}", "--layout=any", "--node=1", $"--data={_directory.Combine(data)}", $"--store={_url}",
            "--region=us-east-1", $"--s3-secret={_directory.Combine("keys")}", .. options,
        ];
        using var errors = new StringWriter();
        int status = await OperatorCommand.Create(_time).Parse(arguments)
            .InvokeAsync(new() { Error = errors, ProcessTerminationTimeout = null });
        Console.Write(errors);
        return status == 0 ? null : errors.ToString();
    }

    private void Write(string file, string content)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_directory.Combine(file))!);
        File.WriteAllText(_directory.Combine(file), content);
    }
}
