using System.Diagnostics;
using StackExchange.Redis;

namespace Example.Module.Tests;

/// <summary>A node with the module, on a free port and in a temporary folder.</summary>
internal sealed class Node : IDisposable
{
    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory();
    private readonly Process _process;
    private readonly string _address;

    public Node()
    {
        _process = Process.Start(new ProcessStartInfo("marekvs")
        {
            RedirectStandardOutput = true,
            Environment =
            {
                ["MAREKVS_MORE_PLUGINS"] = (string?)AppContext.GetData("PluginsDirectory"),
                ["MAREKVS_MODULES"] = "keys,strings,pubsub,bags",
                ["MAREKVS_DATA_DIR"] = _data.FullName,
                ["MAREKVS_RESP_ADDR"] = "127.0.0.1:0",
                ["MAREKVS_HTTP_ADDR"] = "127.0.0.1:0",
            },
        })!;
        _address = ReadLogUpTo("RESP on ");
        ReadLogUpTo("Ready with ");
    }

    public ConnectionMultiplexer Connect() => ConnectionMultiplexer.Connect(_address);

    public void Dispose()
    {
        _process.Kill(entireProcessTree: true);
        _process.WaitForExit();
        _process.Dispose();
        _data.Delete(recursive: true);
    }

    /// <returns>The rest of the line.</returns>
    private string ReadLogUpTo(string words)
    {
        while (_process.StandardOutput.ReadLine() is { } line)
        {
            if (line.Split(words) is [_, string rest])
            {
                return rest;
            }
        }

        throw new InvalidOperationException("the node did not start");
    }
}
