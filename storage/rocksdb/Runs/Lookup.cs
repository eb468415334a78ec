using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>What a run says of a key.</summary>
internal enum LookupResult
{
    /// <summary>Nothing: older runs decide.</summary>
    Unknown,

    /// <summary><see cref="Lookup.Value"/> is its value, or null if it is deleted.</summary>
    Known,

    /// <summary>The disk has been asked for a frame, and the lookup may not wait.</summary>
    WouldWait,
}

/// <summary>The search for one key, from the newest run to the oldest.</summary>
internal ref struct Lookup(ReadOnlySpan<byte> key, bool mayWait)
{
    [ThreadStatic]
    private static ReadBuffers? _ofThread;

    public ReadOnlySpan<byte> Key { get; } = key;

    public UInt128 Prefix { get; } = KeyPrefix.Of(key);

    public ulong Hash { get; } = SectionIndex.HashOf(key);

    public bool MayWait { get; } = mayWait;

    public ReadBuffers Buffers { get; } = _ofThread ??= new ReadBuffers();

    public byte[]? Value { get; set; }
}

/// <summary>The memory that frames are read into.</summary>
internal sealed class ReadBuffers
{
    private const int BytesKept = 64 * 1024;

    public RecordWriter Index { get; } = new(capacity: 0, BytesKept);

    public RecordWriter Frame { get; } = new(capacity: 0, BytesKept);

    public RecordWriter Block { get; } = new(capacity: 0, BytesKept);

    /// <summary>Releases what a large row has taken.</summary>
    public void Trim()
    {
        Frame.Clear();
        Block.Clear();
    }
}
