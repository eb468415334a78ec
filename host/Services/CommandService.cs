using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Services;
using Marekvs.Host.Access;
using Marekvs.Host.Builtins;
using Marekvs.Host.Commands;
using Marekvs.Host.Diagnostics;

namespace Marekvs.Host.Services;

internal sealed class CommandService(ServerContext server) : ICommandCatalog, ICommandStatistics
{
    public IReadOnlyList<double> Percentiles => server.Clients.CallTimes.Percentiles;

    public IReadOnlyList<IRegisteredCommand> Commands => Describe(server.Table.Commands);

    private long TicksPerSecond => server.Time.TimestampFrequency;

    public IRegisteredCommand? Describe(string name) => server.Table.FindByName(name) is { } entry ? new RegisteredCommand(entry) : null;

    public CommandSpec? Find(string name) => server.Table.FindByName(name)?.Spec;

    public CommandSpec? Find(CommandArgs args) => server.Table.Find(args, out _)?.Spec;

    public IEnumerable<CommandCounters> ReadCommands() =>
        from entry in server.Table.All
        let counted = entry.Figures
        select new CommandCounters(entry.DisplayName, counted.Calls, (double)counted.Ticks / TicksPerSecond, counted.Failed, counted.Rejected)
        {
            Slow = entry.Slow,
        };

    public IEnumerable<(string Code, long Count)> ReadErrors()
    {
        foreach ((string code, long count) in server.Statistics.Errors.Snapshot())
        {
            yield return (code, count);
        }
    }

    public ILatencyProfile ReadLatency(string? command) => command is null
        ? new LatencyProfile(LatencyHistogram.Sum(server.Table.All.Select(static entry => entry.Durations)), 1e9 / TicksPerSecond)
        : (server.Table.FindByName(command)?.Durations ?? new LatencyHistogram()).Read(TicksPerSecond);

    public CallCost? ReadSlotCost(int slot) => server.Clients.Accounts.Slots?[slot];

    private static IRegisteredCommand[] Describe(IReadOnlyList<CommandEntry> entries) => [.. entries.Select(static entry => new RegisteredCommand(entry))];

    private sealed class RegisteredCommand(CommandEntry entry) : IRegisteredCommand
    {
        public CommandSpec Spec => entry.Spec;

        public string Module => entry.Module;

        public string DisplayName => entry.DisplayName;

        public IReadOnlyList<string> Categories => AclCategories.Of(entry);

        public IReadOnlyList<IRegisteredCommand> Subcommands => Describe(entry.Subcommands);
    }
}
