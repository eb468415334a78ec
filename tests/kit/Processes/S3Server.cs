using System.Diagnostics;
using System.Net;

namespace Marekvs.Testing.Processes;

/// <summary>A real S3 server on loopback, which checks signatures. It creates a bucket with the first upload to it.</summary>
public sealed class S3Server : IDisposable
{
    private const string AccessKey = "tester";
    private const string SecretKey = "a-secret-for-tests";

    private readonly TemporaryDirectory _directory = new();
    private readonly ReservedPorts _ports = new();
    private readonly Process _process;
    private readonly int _port;

    private S3Server(string program)
    {
        string identities = _directory.Combine("identities.json");
        File.WriteAllText(identities, $$"""
            {"identities": [{"name": "tester", "actions": ["Admin"], "credentials": [{"accessKey": "{{AccessKey}}", "secretKey": "{{SecretKey}}"}]}]}
            """);
        _port = _ports.Next();
        string[] ports = ["master.port", "master.port.grpc", "volume.port", "volume.port.grpc", "filer.port", "filer.port.grpc", "s3.port.grpc"];
        var start = new ProcessStartInfo(program, [
            "server", "-s3", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", $"-dir={_directory.Path}", $"-s3.config={identities}", $"-s3.port={_port}",
            "-s3.port.iceberg=0", "-master.telemetry=false", "-master.peers=none", "-master.volumeSizeLimitMB=64", "-volume.max=50",
            "-volume.minFreeSpace=100MiB", .. ports.Select(name => $"-{name}={_ports.Next()}")])
        {
            WorkingDirectory = _directory.Path,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        _process = Process.Start(start)!;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>The settings with which nodes and tools sign their requests.</summary>
    public static Dictionary<string, string> Credentials => new() { ["MAREKVS_S3_ACCESS_KEY_ID"] = AccessKey, ["MAREKVS_S3_SECRET_ACCESS_KEY"] = SecretKey };

    public string Url => $"http://127.0.0.1:{_port}/bucket/folder";

    public static async Task<S3Server> StartAsync()
    {
        var server = new S3Server(Prerequisites.SeaweedFs);
        try
        {
            using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
            await Eventually.HoldsAsync("the S3 server refuses a request without a signature", () => server.Refuses(http));
            return server;
        }
        catch
        {
            server.Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        _ports.Dispose();
        _directory.Dispose();
    }

    private bool Refuses(HttpClient http)
    {
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, Url);
            using HttpResponseMessage response = http.Send(request);
            return response.StatusCode == HttpStatusCode.Forbidden;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
