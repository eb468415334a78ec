using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Reflection;
using System.Text.RegularExpressions;

namespace Marekvs.Benchmarks.Servers;

/// <summary>A server under measurement: its own process, a temporary directory, a free port on loopback.</summary>
internal sealed partial class ServerProcess : IDisposable
{
    private static readonly TimeSpan ReadyWithin = TimeSpan.FromMinutes(2);
    private const double ClockTicksPerSecond = 100;

    private readonly Process _process;
    private readonly Func<string, int?> _portWhenReady;
    private readonly DirectoryInfo _directory;
    private readonly TaskCompletionSource<int> _port = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<string> _output = [];

    private ServerProcess(
        string name, ProcessStartInfo start, DirectoryInfo directory, Func<string, int?> portWhenReady)
    {
        Name = name;
        (_directory, _portWhenReady) = (directory, portWhenReady);
        start.RedirectStandardOutput = true;
        start.RedirectStandardError = true;
        _process = new Process { StartInfo = start };
        _process.OutputDataReceived += (_, line) => Take(line.Data, portWhenReady);
        _process.ErrorDataReceived += (_, line) => Take(line.Data, portWhenReady);
        AppDomain.CurrentDomain.ProcessExit += (_, _) => Dispose();
        _process.Start();
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public static string HostAssembly => typeof(ServerProcess).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
        .Single(attribute => attribute.Key == "HostAssembly").Value!;

    public string Name { get; }

    public int Port { get; private set; }

    public IPEndPoint EndPoint => new(IPAddress.Loopback, Port);

    /// <summary>User and system time that the process has used, and its children that have ended.</summary>
    public TimeSpan ProcessorTime
    {
        get
        {
            long ticks = Stat().Split(' ')[11..15].Sum(text => long.Parse(text, CultureInfo.InvariantCulture));
            return TimeSpan.FromSeconds(ticks / ClockTicksPerSecond);
        }
    }

    /// <summary>Memory of its own, without the mapped files that the system can take back.</summary>
    public long AnonymousBytes
    {
        get
        {
            string line = File.ReadLines($"/proc/{_process.Id}/status")
                .First(text => text.StartsWith("RssAnon:", StringComparison.Ordinal));
            return 1024 * long.Parse(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1],
                CultureInfo.InvariantCulture);
        }
    }

    /// <summary>The size of a node's table files, which hold its data after a checkpoint.</summary>
    public long TableBytes =>
        _directory.EnumerateFiles("*", SearchOption.AllDirectories).Where(static file => file.Extension is ".sst" or ".run").Sum(static file => file.Length);

    /// <summary>The highest resident set size so far.</summary>
    public long PeakBytes
    {
        get
        {
            _process.Refresh();
            return _process.PeakWorkingSet64;
        }
    }

    /// <summary>Redis as most people run it when they want to keep their data.</summary>
    public static Task<ServerProcess> StartRedisAsync(string name, string program = "redis-server", string[]? options = null)
    {
        DirectoryInfo directory = Directory.CreateTempSubdirectory("marekvs-bench-");
        int port = FreePort();
        var start = new ProcessStartInfo(
            program,
            [
                "--port", port.ToString(CultureInfo.InvariantCulture), "--bind", "127.0.0.1",
                "--dir", directory.FullName, "--appendonly", "yes", "--appendfsync", "everysec", "--save", "", .. options ?? [],
            ]);
        return new ServerProcess(name, start, directory, line => IsReady(line) ? port : null).WhenReadyAsync();
    }

    /// <summary>Garnet with its append-only file, synced every second.</summary>
    public static Task<ServerProcess> StartGarnetAsync(string name, string program)
    {
        DirectoryInfo directory = Directory.CreateTempSubdirectory("marekvs-bench-");
        int port = FreePort();
        var start = new ProcessStartInfo(
            program,
            [
                "--port", port.ToString(CultureInfo.InvariantCulture), "--bind", "127.0.0.1", "--checkpointdir", directory.FullName,
                "--aof", "--aof-commit-freq", "1000", "--device-type", "RandomAccess", "--memory", "4g", "--recover",
            ]);
        return new ServerProcess(name, start, directory, line => IsReady(line) ? port : null).WhenReadyAsync();
    }

    /// <summary>A node with default settings but for those given.</summary>
    public static Task<ServerProcess> StartNodeAsync(string name, params (string Name, string Value)[] settings)
    {
        DirectoryInfo directory = Directory.CreateTempSubdirectory("marekvs-bench-");
        var start = new ProcessStartInfo("dotnet", ["exec", HostAssembly]) { WorkingDirectory = directory.FullName };
        start.Environment["MAREKVS_DATA_DIR"] = directory.FullName;
        start.Environment["MAREKVS_RESP_ADDR"] = "127.0.0.1:0";
        start.Environment["MAREKVS_HTTP_ADDR"] = "127.0.0.1:0";
        foreach ((string variable, string value) in settings)
        {
            start.Environment[variable] = value;
        }

        return new ServerProcess(name, start, directory, PortInBanner).WhenReadyAsync();
    }

    /// <summary>Kvrocks with the node's compression and a worker per core.</summary>
    public static Task<ServerProcess> StartKvrocksAsync(string name, string program, int cacheMegabytes)
    {
        DirectoryInfo directory = Directory.CreateTempSubdirectory("marekvs-bench-");
        int port = FreePort();
        var start = new ProcessStartInfo(
            program,
            [
                "--port", $"{port}", "--bind", "127.0.0.1", "--dir", directory.FullName, "--log-dir", "stdout",
                "--workers", $"{Environment.ProcessorCount}", "--rocksdb.block_cache_size", $"{cacheMegabytes}", "--rocksdb.compression", "lz4",
            ]);
        return new ServerProcess(name, start, directory, line => IsReady(line) ? port : null).WhenReadyAsync();
    }

    /// <summary>Ends the process in order.</summary>
    public async Task StopAsync()
    {
        using Process kill = Process.Start("kill", ["-TERM", _process.Id.ToString(CultureInfo.InvariantCulture)]);
        await _process.WaitForExitAsync().WaitAsync(ReadyWithin);
    }

    /// <summary>Starts another on the data of one that has ended.</summary>
    public Task<ServerProcess> StartAgainAsync() =>
        new ServerProcess(Name, _process.StartInfo, _directory, _portWhenReady).WhenReadyAsync();

    public void Dispose()
    {
        if (!_process.HasExited)
        {
            _process.Kill();
            _process.WaitForExit();
        }

        if (Directory.Exists(_directory.FullName))
        {
            _directory.Delete(recursive: true);
        }
    }

    private async Task<ServerProcess> WhenReadyAsync()
    {
        Task ended = _process.WaitForExitAsync();
        if (await Task.WhenAny(_port.Task, ended).WaitAsync(ReadyWithin) == ended)
        {
            Dispose();
            throw new InvalidOperationException($"{Name} did not start:\n{string.Join('\n', _output)}");
        }

        Port = await _port.Task;
        return this;
    }

    private void Take(string? line, Func<string, int?> portWhenReady)
    {
        if (line is null)
        {
            return;
        }

        lock (_output)
        {
            _output.Add(line);
        }

        if (portWhenReady(line) is { } port)
        {
            _port.TrySetResult(port);
        }
    }

    /// <summary>The fields after the command's name, which may hold blanks itself.</summary>
    private string Stat()
    {
        string stat = File.ReadAllText($"/proc/{_process.Id}/stat");
        return stat[(stat.LastIndexOf(')') + 2)..];
    }

    /// <summary>redis-server cannot report a port it chose itself; this one was free a moment ago.</summary>
    private static int FreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }

    private static bool IsReady(string line) => line.Contains("Ready to accept", StringComparison.Ordinal);

    private static int? PortInBanner(string line) => RespAddress().Match(line) is { Success: true } match
        ? int.Parse(match.Groups["port"].Value, CultureInfo.InvariantCulture)
        : null;

    [GeneratedRegex(@"RESP on \S+:(?<port>\d+)")]
    private static partial Regex RespAddress();
}
