using Marekvs.Abstractions.Records;
using Marekvs.Testing;

namespace Marekvs.Modules.Tests;

/// <summary>Runs the same commands here and on Redis 8.8, and compares replies and notifications; ours restarts now and
/// then.</summary>
internal sealed class Redis8Comparison : IAsyncDisposable
{
    private const int RestartEvery = 700;
    private const int ReadDirectlyEvery = 5;
    private const int DefaultResidentElements = 4096;

    private readonly RedisEvents _events;
    private readonly int _protocol;
    private readonly bool _isPaged;
    private readonly List<string> _history = [];
    private readonly Dictionary<string, string> _otherErrors = [];

    /// <param name="protocol">2 or 3.</param>
    /// <param name="residentElements">From how many elements on a collection is read from the store in pages.</param>
    internal Redis8Comparison(int protocol, int residentElements = DefaultResidentElements)
    {
        (_protocol, _isPaged) = (protocol, residentElements < DefaultResidentElements);
        Redis = Redis8.Start();
        Redis.Run($"HELLO {protocol}");
        _events = new RedisEvents(Redis, "EAocT");
        Ours = new KeyspaceRunner(
            new RunnerSettings(Start: TimeProvider.System.GetUtcNow(), ResidentElementsMax: residentElements),
            protocol == 3 ? SortedStore.MostlyCached() : new SortedStore(),
            ModuleSet.Create());
    }

    internal RedisServer Redis { get; }

    internal KeyspaceRunner Ours { get; }

    /// <summary>Takes out of the reply to a command what cannot be the same on two servers.</summary>
    internal Func<string[], string, string> Neutral { get; init; } = static (_, reply) => reply;

    /// <summary>Runs commands. Errors in other words change nothing, so they are told together at the end.</summary>
    internal async Task RunAsync(Func<string[]> next, int steps)
    {
        for (int step = 0; step < steps; step++)
        {
            if (_history.Count % RestartEvery == RestartEvery - 1)
            {
                await (_history.Count / RestartEvery % 2 == 0 ? Ours.ReopenAsync() : Ours.CrashAsync());
            }

            Run(next());
        }

        Assert.IsEmpty(_otherErrors, string.Concat(_otherErrors.Values));
    }

    internal void Given(params ReadOnlySpan<string> lines)
    {
        foreach (string line in lines)
        {
            Run([.. CommandLine.Split(line)]);
        }
    }

    /// <summary>Each server restores, under another name, what the other one has dumped of a key that exists.</summary>
    internal void Exchange(string key, string copy)
    {
        string theirs = RespReading.String(Redis.Run($"DUMP {key}"));
        string mine = RespReading.String(Ours.Run($"DUMP {key}"));
        Assert.AreEqual(Resp.Ok, Redis.Connection.RunArguments("RESTORE", copy, "0", mine, "REPLACE"));
        Assert.AreEqual(Resp.Ok, Ours.Connection.RunArguments("RESTORE", copy, "0", theirs, "REPLACE"));
    }

    public async ValueTask DisposeAsync()
    {
        await Ours.DisposeAsync();
        _events.Dispose();
        Redis.Dispose();
    }

    private void Run(string[] command)
    {
        _history.Add(string.Join(' ', command));
        Ours.Connection.ProtocolVersion = _protocol;
        Ours.Connection.ReadsDirectly = _isPaged && _history.Count % ReadDirectlyEvery == 0;
        Ours.Keyspace.EnabledEvents |= KeyspaceEvents.Overwritten | KeyspaceEvents.TypeChanged | KeyspaceEvents.Subkeyevent;
        Ours.Time.SetUtcNow(TimeProvider.System.GetUtcNow());
        string expected = Neutral(command, Redis.Connection.RunArguments(command)) + string.Join(", ", _events.Take());
        string actual = Neutral(command, Ours.Connection.RunArguments(command)) +
            string.Join(", ", Ours.TakeEvents().Select(line => line[2..]));
        if (expected == actual)
        {
            return;
        }

        string both = $"\nredis {expected.ReplaceLineEndings(" ")}\n ours {actual.ReplaceLineEndings(" ")}\n";
        if (expected[0] != '-' || actual[0] != '-')
        {
            Assert.Fail($"{string.Concat(_otherErrors.Values)}step {_history.Count}: {string.Join("; ", _history.TakeLast(12))}{both}");
        }

        _otherErrors.TryAdd(both, _history[^1] + both);
    }
}
