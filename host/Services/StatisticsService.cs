using Marekvs.Abstractions.Services;
using Marekvs.Host.Builtins;

namespace Marekvs.Host.Services;

internal sealed class StatisticsService(ServerContext server, RateSampler sampler) : INodeStatistics
{
    public double CommandsPerSecond => sampler.Rates.Commands;

    public long MemoryPeak => sampler.MemoryPeak;

    public (long Bytes, long OutputBytes) ReadClientMemory() =>
        (server.Clients.Sessions.Sum(static session => session.MemoryBytes), server.Clients.Sessions.Sum(static session => session.OutputBytes));

    public IReadOnlyList<NodeStatistic> ReadAll() =>
        [.. NodeStatus.Read(server).Values.Select(static one => new NodeStatistic(one.Fact.Name, one.Fact.Path, one.Fact.Meaning, one.Fact.IsCounter, one.Value))];

    public long Read(string name) =>
        (long)StatusFacts.All.First(fact => fact.Name == name).Read(new StatusSource(server, server.Figures, ClusterStatus.Of(server.Cluster)));
}
