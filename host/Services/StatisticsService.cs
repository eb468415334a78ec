using Marekvs.Abstractions.Services;
using Marekvs.Host.Builtins;
using Marekvs.Host.Commands;

namespace Marekvs.Host.Services;

internal sealed class StatisticsService(ServerContext server, RateSampler sampler) : INodeStatistics
{
    public double CommandsPerSecond => sampler.Rates.Commands;

    public long MemoryPeak => sampler.MemoryPeak;

    public DateTimeOffset MemoryPeakAt => sampler.MemoryPeakAt;

    public (long Bytes, long OutputBytes) ReadClientMemory() =>
        (server.Clients.Sessions.Sum(static session => session.MemoryBytes), server.Clients.Sessions.Sum(static session => session.OutputBytes));

    public IReadOnlyList<NodeStatistic> ReadAll()
    {
        StatusSource source = ReadSource();
        return [.. StatusFacts.All.Select(fact => new NodeStatistic(fact.Name, fact.Path, fact.Meaning, fact.IsCounter, fact.Read(source)) { Section = fact.Section })];
    }

    public long Read(string name) => (long)StatusFacts.All.First(fact => fact.Name == name).Read(ReadSource());

    public void Reset()
    {
        server.Statistics.Reset();
        server.Clients.Accounts.Slots?.Reset();
        foreach (CommandEntry entry in server.Table.All)
        {
            entry.ResetFigures();
        }
    }

    private StatusSource ReadSource() => new(server, server.Figures, ClusterStatus.Of(server.Cluster));
}
