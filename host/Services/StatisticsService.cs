using Marekvs.Abstractions.Services;
using Marekvs.Host.ClusterWide;
using Marekvs.Host.Commands;
using Marekvs.Host.Connections;
using Marekvs.Host.Plugins;
using Marekvs.Host.State;

namespace Marekvs.Host.Services;

internal sealed class StatisticsService(
    ClientRegistry clients, NodeKeyspace data, NodeCluster cluster, NodeLifetime lifetime, CommandService commands, LoadedExtensions extensions,
    RateSampler sampler, ConfigurationDrift drift)
    : INodeStatistics
{
    public double CommandsPerSecond => sampler.Rates.Commands;

    public long MemoryPeak => sampler.MemoryPeak;

    public DateTimeOffset MemoryPeakAt => sampler.MemoryPeakAt;

    public (long Bytes, long OutputBytes) ReadClientMemory()
    {
        (long bytes, long output) = (0, 0);
        foreach (Session session in clients.Unordered)
        {
            (bytes, output) = (bytes + session.MemoryBytes, output + session.OutputBytes);
        }

        return (bytes, output);
    }

    public IReadOnlyList<NodeStatistic> ReadAll()
    {
        StatusSource source = ReadSource();
        return [.. StatusFacts.All.Select(fact => new NodeStatistic(fact.Name, fact.Path, fact.Meaning, fact.IsCounter, fact.Read(source)) { Section = fact.Section })];
    }

    public long Read(string name) => (long)StatusFacts.All.First(fact => fact.Name == name).Read(ReadSource());

    public IReadOnlyList<(string Name, string Value)> ReadDrift() => drift.ReadFields();

    public void Reset()
    {
        clients.Statistics.Reset();
        foreach (CommandEntry entry in commands.Table.All)
        {
            entry.ResetFigures();
        }
    }

    private StatusSource ReadSource() => new(
        lifetime, clients, extensions, data.Figures, ClusterStatus.Of(cluster.Current), drift, cluster.Coordinators?.GlobalCoordinator ?? 0);
}
