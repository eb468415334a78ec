using System.Net.Sockets;
using Marekvs.EndToEnd.Processes;
using Marekvs.Testing;
using Marekvs.Testing.Processes;
using StackExchange.Redis;

namespace Marekvs.EndToEnd.Clients;

/// <summary>Real clients over TLS, over Unix sockets and through Sentinel.</summary>
[TestClass]
[TestCategory(Tier.Extended)]
public sealed class WaysToConnectTests
{
    private const string Patient = "connectTimeout=60000,syncTimeout=60000,asyncTimeout=60000";

    [TestMethod]
    public async Task Libraries_ReachANodeInEveryWay()
    {
        using var authority = new TestAuthority();
        using var ports = new ReservedPorts();
        using var data = new TemporaryDirectory();
        (string tls, string sentinel, string socket) = ($"{ports.Next()}", $"{ports.Next()}", data.Combine("node.sock"));
        using NodeProcess node = await NodeProcess.StartAsync(new NodeSettings
        {
            DataDirectory = data.Path,
            Storage = "memory",
            Arguments =
            [
                .. authority.Arguments, "--tls-port", tls, "--unixsocket", socket, "--listen.sentinelPort", sentinel, "--tls.sentinel", "yes",
            ],
        });
        IssuedFiles own = authority.Issue("client");

        var local = ConfigurationOptions.Parse(Patient);
        local.EndPoints.Add(new UnixDomainSocketEndPoint(socket));
        ConfigurationOptions[] ways =
        [
            local, ConfigurationOptions.Parse($"127.0.0.1:{tls},ssl=true,{Patient}"),
            ConfigurationOptions.Parse($"127.0.0.1:{sentinel},serviceName=mymaster,ssl=true,{Patient}"),
        ];
        foreach ((int before, ConfigurationOptions way) in ways.Index())
        {
            way.SslClientAuthenticationOptions = _ => authority.ClientOptions(own);
            await using ConnectionMultiplexer client = await ConnectionMultiplexer.ConnectAsync(way);
            Assert.AreEqual(before + 1, await client.GetDatabase().StringIncrementAsync("visits"));
        }

        SystemCommand.Run("redis-cli", "-e", "-p", tls, "--tls", "--cacert", authority.RootFile, "--cert", own.Certificate, "--key", own.Key, "INCR", "visits");
        Assert.AreEqual("4", ProcessCluster.Ask(node, "GET", "visits"));

        string[] arguments = [tls, sentinel, socket, authority.RootFile, own.Certificate, own.Key];
        using NodeScripts scripts = await NodeScripts.InstallAsync();
        await scripts.AssertAsync("ways.mjs", arguments);
        await PythonScripts.RequireAsync("redis");
        await PythonScripts.AssertAsync("ways.py", arguments);
    }
}
