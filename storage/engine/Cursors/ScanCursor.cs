namespace Marekvs.Storage.Engine;

/// <summary>Cursors of <see cref="Abstractions.Records.KeyspaceCall.ScanKeys"/>, which visits partitions in ascending order.</summary>
public static class ScanCursor
{
    /// <summary>The cursor at which a partition begins, and the one before it ends.</summary>
    /// <param name="partition">Its number.</param>
    public static ulong StartOf(int partition) => KeyHash.FirstOf(partition);
}
