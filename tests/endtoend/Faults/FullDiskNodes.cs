using Marekvs.EndToEnd.Processes;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.EndToEnd.Faults;

/// <summary>Starts members of one cluster, on a small disk that they share or on a roomy one. Node 1 is the seed.</summary>
internal sealed class FullDiskNodes : IDisposable
{
    private readonly ReservedPorts _ports = new();
    private readonly TemporaryDirectory _roomy = new();
    private readonly string _seed;

    public FullDiskNodes() => _seed = NextAddress();

    public MemoryDisk Disk { get; } = new(megabytes: 200);

    /// <summary>The environment of the nodes that start from now on.</summary>
    public Dictionary<string, string> Settings { get; } = new() { ["MAREKVS_SEGMENT"] = "8mb" };

    public static Task AwaitServingAsync(params RespClient[] clients) => Eventually.HoldsAsync(
        "all serve", () => !clients[0].Call("SET", "k", "").IsError && Array.TrueForAll(clients, static client => !client.Call("GET", "k").IsError));

    public Task<NodeProcess> StartOnSmallDiskAsync(int id) => StartAsync(id, Disk.File($"{id}"));

    public Task<NodeProcess> StartOnRoomyDiskAsync(int id) => StartAsync(id, _roomy.Combine($"{id}"));

    public void Dispose()
    {
        _roomy.Dispose();
        Disk.Dispose();
        _ports.Dispose();
    }

    private string NextAddress() => $"127.0.0.1:{_ports.Next()}";

    private Task<NodeProcess> StartAsync(int id, string directory)
    {
        var environment = new Dictionary<string, string>(Settings);
        if (environment.TryAdd("MAREKVS_CLUSTER", "gossip"))
        {
            environment["MAREKVS_NODE_ID"] = $"{id}";
            environment["MAREKVS_GOSSIP_ADDR"] = id == 1 ? _seed : NextAddress();
            environment["MAREKVS_MESH_ADDR"] = NextAddress();
            environment["MAREKVS_SEEDS"] = _seed;
        }

        return NodeProcess.StartAsync(new() { DataDirectory = Directory.CreateDirectory(directory).FullName, RespAddress = NextAddress(), Environment = environment });
    }
}
