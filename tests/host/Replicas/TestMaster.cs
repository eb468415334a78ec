using System.Text.RegularExpressions;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Replicas;

/// <summary>What the tests of a node as a master share.</summary>
internal static class TestMaster
{
    public const string Ok = "+OK\r\n";

    public const string Library = "#!lua name=greetings\nredis.register_function{function_name='hello', " +
        "callback=function() return 7 end, flags={'no-writes'}}";

    public static readonly string[] Families =
        ["keys", "strings", "hashes", "sets", "zsets", "lists", "streams", "arrays", "hyperloglog", "scripting"];

    public static string Info(this RedisConnection server, string field) =>
        Regex.Match(server.Run("INFO"), $"\n{field}:(.*)\r").Groups[1].Value;

    public static void RunAll(this RedisConnection server, params string[] commands)
    {
        foreach (string command in commands)
        {
            Assert.DoesNotStartWith("-", server.Run(command), command);
        }
    }

    /// <summary>Runs something again and again on a connection of its own, until the result is disposed.</summary>
    public static IAsyncDisposable KeepWriting(this TestNode node, Action<RedisConnection> write) => new Writer(node, write);

    public static string? FindDifference(RedisConnection node, RedisConnection redis) => Enumerable.Range(0, 3).Select(database =>
    {
        node.RunAll($"SELECT {database}");
        redis.RunAll($"SELECT {database}");
        return new DataListing(node.RunArguments).FindDifference(new DataListing(redis.RunArguments));
    }).FirstOrDefault(difference => difference is not null);

    private sealed class Writer : IAsyncDisposable
    {
        private readonly Task _writing;
        private volatile bool _isDone;

        public Writer(TestNode node, Action<RedisConnection> write) => _writing = Task.Factory.StartNew(
            () =>
            {
                using RedisConnection client = node.Connect();
                while (!_isDone)
                {
                    write(client);
                }
            },
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        public async ValueTask DisposeAsync()
        {
            _isDone = true;
            await _writing;
        }
    }
}
