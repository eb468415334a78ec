namespace Marekvs.Storage.Engine;

/// <summary>Tells when the store may have keys that memory does not count yet, since a bulk load is under way.</summary>
internal sealed class StoreLoads
{
    private long _version;

    /// <summary>Grows when one begins, and when it ends.</summary>
    public long Version => Volatile.Read(ref _version);

    public bool IsUnderWay => long.IsOddInteger(Version);

    /// <summary>Whether none has been under way since a <see cref="Version"/> was read.</summary>
    public bool IsNoneSince(long version) => long.IsEvenInteger(version) && Version == version;

    public void Begin() => Interlocked.Increment(ref _version);

    public void End() => Interlocked.Increment(ref _version);
}
