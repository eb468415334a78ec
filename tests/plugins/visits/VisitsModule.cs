using System.Net;
using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Resp;
using Visits;

[assembly: MarekvsPlugin(typeof(VisitsModule), typeof(VisitFlusher), typeof(VisitListener), typeof(VisitReport), typeof(CountVerb))]

namespace Visits;

// Counts visits in memory, and adds them to a key in the background.
public sealed class VisitsModule : IConfigurableModule
{
    private long _pending;

    public string Name => "visits";

    public IReadOnlyList<ProviderSetting> Settings =>
    [
        new("key", SettingKind.Text, "visits", "The key that has the total."),
        new("flushMs", SettingKind.Number, "1000", "Time between flushes."),
        new("port", SettingKind.Number, "0", "Port for visits over TCP; 0 picks a free one."),
    ];

    public ProviderSettings Values { get; private set; } = null!;

    public long Pending => Interlocked.Read(ref _pending);

    public void Configure(ProviderSettings settings) => Values = settings;

    public void Register(IModuleRegistry registry) => registry.AddCommands(
        new CommandSpec("VISIT", 1, CommandFlags.Fast, KeySpec.None, (in _) => Reply.Integer(Add(1))).InCategories("visits"));

    public long Add(long visits) => Interlocked.Add(ref _pending, visits);
}

public sealed class VisitFlusher(VisitsModule module, INodeCommands commands) : IBackgroundJob, INodeLifecycle
{
    public TimeSpan Interval => TimeSpan.FromMilliseconds(module.Values.Number("flushMs"));

    public async ValueTask<bool> RunStepAsync(CancellationToken stopping)
    {
        long visits = module.Pending;
        if (visits > 0)
        {
            RespValue reply = await commands.RunAsync("INCRBY", module.Values.Text("key"), $"{visits}");
            module.Add(reply.IsError ? 0 : -visits);
        }

        return false;
    }

    public Task StartAsync(CancellationToken stopping) => Task.CompletedTask;

    public Task StopAsync() => RunStepAsync(CancellationToken.None).AsTask();
}

// Each connection is a visit, and gets the total so far.
public sealed class VisitListener(VisitsModule module, INodeCommands commands) : IListener
{
    public IPEndPoint? Address => new(IPAddress.Loopback, (int)module.Values.Number("port"));

    public IPEndPoint? Bound { get; private set; }

    public void OnListening(IPEndPoint address) => Bound = address;

    public async Task ServeAsync(Stream connection, CancellationToken stopping)
    {
        RespValue total = await commands.RunAsync("GET", module.Values.Text("key"));
        module.Add(1);
        await connection.WriteAsync(Encoding.UTF8.GetBytes(total.Text ?? "0"), stopping);
    }
}

public sealed class VisitReport(VisitsModule module, VisitListener listener) : IInfoSection, IMetricSource
{
    public string Section => "visits";

    public IEnumerable<(string Name, string Value)> ReadInfo() =>
        [("key", module.Values.Text("key")), ("pending", $"{module.Pending}"), ("port", $"{listener.Bound?.Port}")];

    public IEnumerable<Metric> ReadMetrics() => [new("visits_pending", "Visits that are not yet in the key.", module.Pending)];
}

// marekvs count-visits FILE
public sealed class CountVerb : ICommandLineVerb
{
    public string Verb => "count-visits";

    public async Task<int> RunAsync(IReadOnlyList<string> arguments, TextWriter output, TextWriter errors)
    {
        if (arguments is not [string file] || !File.Exists(file))
        {
            await errors.WriteLineAsync("usage: marekvs count-visits FILE");
            return 1;
        }

        await output.WriteLineAsync($"{File.ReadLines(file).Count()}");
        return 0;
    }
}
