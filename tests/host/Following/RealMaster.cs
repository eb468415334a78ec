using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Host.Tests.Following;

/// <summary>A redis-server that others can reach, and that sends its data without waiting for more replicas.</summary>
internal sealed class RealMaster : IDisposable
{
    private readonly ReservedPorts _ports = new();

    public RealMaster(bool isNewest = false, bool isInCluster = false)
    {
        string program = isNewest ? Prerequisites.Redis8 : "redis-server";
        (Port, BusPort) = (_ports.Next(), _ports.Next());
        string[] cluster = isInCluster ? ["--cluster-enabled", "yes", "--cluster-port", $"{BusPort}", "--cluster-node-timeout", "300000"] : [];
        Server = new RedisServer(program, Port, options: ["--repl-diskless-sync-delay", "0", "--repl-backlog-size", "64mb", .. cluster]);
    }

    public int Port { get; }

    public int BusPort { get; }

    public RedisServer Server { get; }

    public RedisConnection Client => Server.Connection;

    public void Dispose()
    {
        Server.Dispose();
        _ports.Dispose();
    }
}
