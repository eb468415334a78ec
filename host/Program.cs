using System.Collections;
using Marekvs.Host.Plugins;
using Marekvs.Host.Settings;
using Marekvs.Host.Startup;
using Marekvs.Host.State;
using Microsoft.Extensions.Logging;

Dictionary<string, string> environment = Environment.GetEnvironmentVariables()
    .Cast<DictionaryEntry>()
    .ToDictionary(v => (string)v.Key, v => (string?)v.Value ?? "", StringComparer.Ordinal);
var tools = new FeatureTools(PluginCatalog.LoadTools(CompiledInAttribute.OfProgram, TimeProvider.System), environment, TimeProvider.System);
if (tools.AreMeant(args))
{
    return tools.Run(args);
}

return await ModuleVerbs.TryRunAsync(args, environment, Console.Out, Console.Error) ?? await new CommandLine(tools.CreateCommands()).RunAsync(args, environment, async options =>
{
    int? code = await LaunchAsync(options, restarts: 0);
    for (int restarts = 1; code is null; restarts++)
    {
        NodeMemory.ReleaseStoppedNode();
        code = await LaunchAsync(options with { RepairJournal = false }, restarts);
    }

    return code.Value;
});

// Runs a node to its end. No exit code: it is to be started again.
async Task<int?> LaunchAsync(LaunchOptions options, int restarts)
{
    const int Fine = 0;
    const int StartFailed = 1;
    const int JournalFailed = 3;

    var time = new GuardedTimeProvider();
    List<string> mistakes = [];
    NodeSettings settings = SettingsReader.Read(options.ConfigFile, environment, mistakes, options.Redis);
    NodeLogging logging = options.Report is not null
        ? NodeLogging.Open(settings, time)
        : NodeLogging.Open(settings, time, mistakes);
    using ILoggerFactory logs = logging.Factory;
    await using NodeBlueprint blueprint = NodeBlueprint.Draw(settings, logs, time, mistakes);
    blueprint.ValidateCluster(mistakes);
    blueprint.State.Restarts = restarts;
    logging.Follow(blueprint.Live);
    if (mistakes.Count > 0)
    {
        return CommandLine.ReportErrors(mistakes, Console.Error);
    }

    if (options.Report is { } report)
    {
        Console.Write(report(blueprint));
        return Fine;
    }

    using var supervision = new Supervision(
        settings.PathOf(settings.Get(SettingTable.PidFile)), environment, logs.CreateLogger("Marekvs"));
    if (settings.Get(SettingTable.Daemonizes) && !options.IsDetached && !supervision.IsBySystemd)
    {
        return await Daemon.StartAsync(args, options.Redis.Input?.Value);
    }

    try
    {
        SocketEngine.Tune(environment, settings.SocketThreads);
        PoolThreads.AddForBackground();
        blueprint.Memory.OwnsProcess = true;
        blueprint.Lifetime.ListenForSignals(time);
        await using (Node node = await Node.StartAsync(blueprint, options.RepairJournal))
        {
            supervision.Ready();
            if (options.IsDetached)
            {
                Daemon.Detach();
            }

            if (await node.RunAsync())
            {
                return null;
            }

            supervision.Stopping();
        }

        return blueprint.Data.Keyspace.HasJournalFailed ? JournalFailed : Fine;
    }
    catch (OperationCanceledException) when (blueprint.Lifetime.IsStopping)
    {
        logs.CreateLogger("Marekvs").LogInformation("Stopped before the data was open; the next start repeats the recovery");
        return Fine;
    }
    catch (StartException e)
    {
        await Console.Error.WriteLineAsync($"marekvs cannot start: {e.Message}");
        return StartFailed;
    }
}
