using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine;

/// <summary>The parts of the keyspace that work on large keys uses.</summary>
internal sealed record BuildServices(
    KeyspaceData Data, CausalContext Context, CallRunner Runner, BacklogWaits Backlog, Notifications Notifications,
    ILogger Logger)
{
    /// <summary>The bytes that one step reads or writes.</summary>
    public int BatchBytes => Data.LargeKeys.BatchBytes(Data.Memory.BytesMax);

    /// <summary>Whether a batch of so many records and bytes is full.</summary>
    public bool IsFull(int records, long bytes) =>
        records >= LargeKeyLimits.BatchRecordsMax || bytes + ((long)records * LargeKeyLimits.RecordCost) >= BatchBytes;
}
