using System.Globalization;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests;

/// <summary>The notifications a redis-server raises.</summary>
internal sealed class RedisEvents : IDisposable
{
    private readonly RedisConnection _connection;

    /// <summary>Subscribes.</summary>
    internal RedisEvents(RedisServer server, string letters = "EA")
    {
        server.Run($"CONFIG SET notify-keyspace-events {letters}");
        _connection = server.Connect();
        _connection.RunArguments("PSUBSCRIBE", "__*keyevent@*");
    }

    /// <inheritdoc/>
    public void Dispose() => _connection.Dispose();

    /// <summary>How <see cref="KeyspaceRunner.TakeEvents"/> names a key.</summary>
    internal static string KeyIn(int database, string key) => database == 0 ? key : $"@{database}:{key}";

    /// <summary>The notifications since the last call, as <c>event key</c>; see
    /// <see cref="KeyspaceRunner.TakeEvents"/>.
    /// </summary>
    internal List<string> Take()
    {
        var events = new List<string>();
        List<string> message = RespReading.Strings(_connection.RunArguments("PING"));
        while (message[0] != "pong")
        {
            string[] channel = message[2].Split('@', 2)[1].Split("__:", 2);
            events.Add($"{channel[1]} {KeyIn(int.Parse(channel[0], CultureInfo.InvariantCulture), message[3])}");
            message = RespReading.Strings(_connection.ReadReply());
        }

        return events;
    }
}
