using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Streams;

/// <summary>Each pending record repeats the names of its group and consumer. If those are long, changing many records takes far more memory
/// than the request and the reply.</summary>
internal static class PendingNames
{
    /// <summary>In the record and its index entry, their undo steps and the journal.</summary>
    private const int Copies = 8;

    /// <summary>How many records with names of this length a command may change in memory.</summary>
    internal static long RecordsMax(KeyspaceCall call, long nameBytes) =>
        CostOf(nameBytes) is > 0 and long cost ? Math.Max(1, call.WorkingBytes / cost) : long.MaxValue;

    /// <summary>The memory that long names take in one changed record.</summary>
    internal static long CostOf(long nameBytes) => nameBytes <= Limits.PendingNameBytes ? 0 : Copies * nameBytes;

    /// <returns>True if the handler must return at once, to run in slices.</returns>
    internal static bool TryDefer(KeyspaceCall call, int records, long nameBytes) => records > RecordsMax(call, nameBytes) && call.TryRunInSlices();
}
