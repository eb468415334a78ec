using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Records;
using Marekvs.Testing;
using Microsoft.Extensions.Logging;

namespace Marekvs.Embedded.Tests;

[TestClass]
[TestCategory(Tier.Integration)]
public sealed class MergeVersionTests
{
    [TestMethod]
    public async Task Node_WithAnotherMergeVersion_DoesNotJoin()
    {
        await using MarekvsServer first = await MarekvsServer.StartAsync(Options(1, version: 1, seed: null));
        using RedisConnection client = first.Connect();
        await Eventually.HoldsAsync("the kind is in use", () => client.Run("MARK key").StartsWith(':'));
        await using MarekvsServer alike = await MarekvsServer.StartAsync(Options(2, version: 1, first));

        var log = new RecordingLogger();
        MarekvsOptions other = Options(3, version: 2, first);
        using var logs = new LoggerFactory([new Provider(log)]);
        other.Logs = logs;
        using var giveUp = new CancellationTokenSource();
        Task<MarekvsServer> joining = MarekvsServer.StartAsync(other, giveUp.Token);
        await Eventually.HoldsAsync("it says why", () => log.Text.Contains("no compatible member", StringComparison.Ordinal));
        Assert.IsFalse(joining.IsCompleted);
        await giveUp.CancelAsync();
        await Assert.ThrowsAsync<OperationCanceledException>(() => joining);
    }

    private static MarekvsOptions Options(int node, int version, MarekvsServer? seed) => new MarekvsOptions
    {
        Cluster = "gossip",
        NodeId = node,
        Seed = seed,
        Settings = { ["moduleSettings.marks.version"] = $"{version}" },
    }.AddModule<MarksModule>("marks");

    public sealed class MarksModule : IConfigurableModule
    {
        private int _version;

        public string Name => "marks";

        public IReadOnlyList<Abstractions.ProviderSetting> Settings => [new("version", Abstractions.SettingKind.Number, "0", "The merge version.")];

        public void Configure(Abstractions.ProviderSettings settings) => _version = (int)settings.Number("version");

        public void Register(IModuleRegistry registry)
        {
            var kind = new RecordKind(200, "mark", static (left, _, joined) => joined.WriteBytes(left)) { MergeVersion = _version };
            var type = new KeyType("marks", order: 200, isSingle: false, _ => "marks", kind);
            registry.AddKeyType(type);
            registry.AddCommands(new CommandSpec("MARK", 2, CommandFlags.Write, KeySpec.One, (in call) =>
                call.TryOpen(call.Args[1], type, out Key key) ? Reply.Boolean(key.Put(kind, "x"u8, "1"u8)) : Reply.WrongType));
        }
    }

    private sealed class Provider(ILogger log) : ILoggerProvider
    {
        public ILogger CreateLogger(string categoryName) => log;

        public void Dispose()
        {
        }
    }
}
