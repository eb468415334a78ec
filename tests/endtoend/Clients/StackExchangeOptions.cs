using System.Net;
using Marekvs.Testing;
using StackExchange.Redis;

namespace Marekvs.EndToEnd.Clients;

/// <summary>Lets StackExchange.Redis wait as long as tests do; by itself it gives up after five seconds.</summary>
internal static class StackExchangeOptions
{
    public static readonly int PatienceMilliseconds = (int)Eventually.Patience.TotalMilliseconds;

    public static ConfigurationOptions For(params EndPoint[] nodes) => new()
    {
        EndPoints = [.. nodes],
        ConnectTimeout = PatienceMilliseconds,
        SyncTimeout = PatienceMilliseconds,
        AsyncTimeout = PatienceMilliseconds,

        // Left alone, the pause between attempts grows with the time for connecting.
        ReconnectRetryPolicy = new ExponentialRetry(deltaBackOffMilliseconds: 2500),
    };

    /// <summary>For nodes of which one will die: no command waits for it.</summary>
    public static ConfigurationOptions ForFailover(params EndPoint[] nodes)
    {
        ConfigurationOptions options = For(nodes);

        // Before it chooses another node, the client waits this long for the dead one.
        options.ConnectTimeout = PatienceMilliseconds / 4;
        options.AbortOnConnectFail = false;
        options.ConfigCheckSeconds = 1;
        options.BacklogPolicy = BacklogPolicy.FailFast;
        return options;
    }
}
