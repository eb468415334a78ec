namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>A block, a long value or an index has failed its checksum.</summary>
/// <param name="message">Where it lies.</param>
/// <param name="keys">Contains all its keys. A search for either bound does not read it again.</param>
internal sealed class RunDamageException(string message, KeyInterval keys) : IOException(message)
{
    public KeyInterval Keys => keys;
}
