using System.Globalization;
using Marekvs.EndToEnd.Wire;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.EndToEnd.Faults;

/// <summary>A store that met an error takes nothing more until it is opened again, though the disk is sound.</summary>
[TestClass]
[TestCategory(Tier.Integration)]
public sealed class StoreFailureTests
{
    private const int Keys = 1000;
    private const int ValueBytes = 100;

    /// <summary>More than the store makes until the test is over.</summary>
    private const int Files = 200;

    [TestMethod]
    public async Task RocksDb_FlushFailedOnce_IsOpenedAgainAndBroughtUpToDate()
    {
        using var ports = new ReservedPorts();
        using var data = new TemporaryDirectory();
        using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings
        {
            DataDirectory = data.Path,
            Storage = "rocksdb",
            Environment = new Dictionary<string, string> { ["MAREKVS_CHECKPOINT_SECONDS"] = "86400" },
            RespAddress = string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{ports.Next()}"),
            HttpAddress = string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{ports.Next()}"),
        });
        using var http = new HttpClient { DefaultRequestHeaders = { ConnectionClose = true } };
        var metrics = new Uri($"http://{node.Http}/metrics");
        Assert.Contains("marekvs_storage_restarts_total 0", await http.GetStringAsync(metrics));
        using (RespClient client = node.Connect())
        {
            SampleData.Write(client, 0, Keys, ValueBytes);
            string[] obstacles = [.. NextFiles(Path.Combine(data.Path, "store-rocksdb"))];
            Array.ForEach(obstacles, path => Directory.CreateDirectory(path));
            Assert.IsTrue(client.Call("SAVE").IsError);
            Array.ForEach(obstacles, Directory.Delete);
        }

        await Eventually.HoldsAsync("the store takes changes again", TimeSpan.FromSeconds(60), () => CanSave(node));

        using RespClient again = node.Connect();
        SampleData.AssertAllThere(again, 0, Keys, ValueBytes);
        Assert.AreEqual(0, ServerFigures.InfoNumber(again, "rdb_changes_since_last_save"));
        Assert.IsFalse(node.HasExited);
        Assert.MatchesRegex("marekvs_storage_restarts_total [1-9]", await http.GetStringAsync(metrics));
    }

    private static bool CanSave(NodeProcess node)
    {
        try
        {
            using RespClient client = node.Connect();
            return !client.Call("SAVE").IsError;
        }
        catch (Exception e) when (e is IOException or System.Net.Sockets.SocketException)
        {
            // The node is just being started.
            return false;
        }
    }

    /// <summary>Where the store will put its next files.</summary>
    private static IEnumerable<string> NextFiles(string store)
    {
        int last = Directory.EnumerateFiles(store)
            .Select(path => Path.GetFileNameWithoutExtension(path).Split('-')[^1])
            .Max(name => int.TryParse(name, CultureInfo.InvariantCulture, out int number) ? number : 0);
        return Enumerable.Range(last + 1, Files)
            .Select(number => Path.Combine(store, string.Create(CultureInfo.InvariantCulture, $"{number:D6}.sst")));
    }
}
