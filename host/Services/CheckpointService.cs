using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Services;
using Marekvs.Host.Builtins;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Services;

internal sealed class CheckpointService(ServerContext server, RateSampler sampler) : ICheckpoints
{
    public SaveStatus Status
    {
        get
        {
            KeyspaceStatistics keyspace = server.Figures;
            return new SaveStatus(
                keyspace.CheckpointRunning, keyspace.LastCheckpointAt / 1000, keyspace.LastCheckpointMilliseconds / 1000,
                keyspace.Checkpoints, sampler.CheckpointFailuresInRow);
        }
    }

    public long LastMilliseconds => server.Figures.LastCheckpointMilliseconds;

    public bool HasJournalFailed => server.Keyspace.HasJournalFailed;

    public Task RunAsync() => server.Keyspace.CheckpointAsync();
}
