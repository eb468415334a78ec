using Marekvs.Storage.Engine.Causality;
using Marekvs.Storage.Engine.Execution;
using Marekvs.Storage.Engine.Journal;
using Marekvs.Storage.Engine.Resident;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>The parts of the keyspace that sliced commands use.</summary>
internal sealed record SliceServices(
    KeyspaceData Data, CausalContext Context, CallRunner Runner, JournalLog Journal, BacklogWaits Backlog, Notifications Notifications,
    TimeProvider Time, ILogger Logger, bool RunsInline)
{
    public CommitGate Commits { get; } = new();

    public int SliceBytes => Data.LargeKeys.SliceBytes(Data.Memory.BytesMax);

    public CancellationToken Closing { get; init; }
}
