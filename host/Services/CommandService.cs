using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Services;
using Marekvs.Host.Access;
using Marekvs.Host.Commands;
using Marekvs.Host.Connections;
using Marekvs.Host.Diagnostics;

namespace Marekvs.Host.Services;

internal sealed class CommandService(ClientRegistry clients) : ICommandCatalog, ICommandStatistics
{
    /// <summary>Empty until all modules have registered.</summary>
    public CommandTable Table { get; set; } = new([]);

    public IReadOnlyList<double> Percentiles => clients.CallTimes.Percentiles;

    public IReadOnlyList<IRegisteredCommand> Commands => Describe(Table.Commands);

    private long TicksPerSecond => clients.Time.TimestampFrequency;

    public IRegisteredCommand? Describe(string name) => Table.FindByName(name) is { } entry ? new RegisteredCommand(entry) : null;

    public CommandSpec? Find(string name) => Table.FindByName(name)?.Spec;

    public CommandSpec? Find(CommandArgs args) => Table.Find(args, out _)?.Spec;

    public IEnumerable<CommandCounters> ReadCommands() =>
        from entry in Table.All
        let counted = entry.Figures
        select new CommandCounters(entry.DisplayName, counted.Calls, (double)counted.Ticks / TicksPerSecond, counted.Failed, counted.Rejected)
        {
            Slow = entry.Slow,
        };

    public SlowCalls ReadSlowCalls() =>
        Table.All.Where(static entry => entry.Slow.Count > 0).Select(static entry => entry.Slow).Aggregate(SlowCalls.None, SlowCalls.Sum);

    public IEnumerable<(string Code, long Count)> ReadErrors()
    {
        foreach ((string code, long count) in clients.Statistics.Errors.Snapshot())
        {
            yield return (code, count);
        }
    }

    public ILatencyProfile ReadLatency(string? command) => command is null
        ? new LatencyProfile(LatencyHistogram.Sum(Table.All.Select(static entry => entry.Durations)), 1e9 / TicksPerSecond)
        : (Table.FindByName(command)?.Durations ?? new LatencyHistogram()).Read(TicksPerSecond);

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
