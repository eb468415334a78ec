using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Services;
using Marekvs.Host.State;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Services;

internal sealed class CheckpointService(NodeKeyspace data, RateSampler sampler) : ICheckpoints
{
    public SaveStatus Status
    {
        get
        {
            KeyspaceStatistics keyspace = data.Figures;
            return new SaveStatus(
                keyspace.CheckpointRunning, keyspace.LastCheckpointAt / 1000, keyspace.LastCheckpointMilliseconds / 1000,
                keyspace.Checkpoints, sampler.CheckpointFailuresInRow);
        }
    }

    public long LastMilliseconds => data.Figures.LastCheckpointMilliseconds;

    public bool HasJournalFailed => data.Keyspace.HasJournalFailed;

    public Task RunAsync() => data.Keyspace.CheckpointAsync();
}
