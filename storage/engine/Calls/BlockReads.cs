using System.IO.Hashing;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Packed keys as read-only commands see them: copies of what is in their blocks, made for one command and used
/// again by the next. The keys stay packed.
/// </summary>
/// <remarks>An entry of its own would stay in memory after each read, with all that it costs the collector.</remarks>
internal sealed class BlockReads
{
    private const int Kept = 64;
    private const int RoomAtLeast = 128;

    private readonly List<Copy> _copies = [];

    /// <summary>How many are in use; set when a command has ended that another ran.</summary>
    public int Count { get; set; }

    /// <summary>A new call begins.</summary>
    public void Clear()
    {
        Count = 0;
        if (_copies.Count > Kept)
        {
            _copies.RemoveRange(Kept, _copies.Count - Kept);
        }
    }

    /// <summary>Copies a key.</summary>
    /// <param name="keys">Its shard's blocks.</param>
    /// <param name="hash">Its hash.</param>
    /// <param name="block">Its number.</param>
    public KeyEntry Open(KeyBlocks keys, ulong hash, uint block)
    {
        ReadOnlySpan<byte> bytes = keys.At(block);
        if (Count == _copies.Count)
        {
            _copies.Add(new Copy());
        }

        Copy copy = _copies[Count++];
        copy.Block = block;
        KeyEntry entry = copy.Entry;
        entry.StandFor(hash, KeyBlock.PartitionIn(bytes), (long)XxHash3.HashToUInt64(KeyBlock.NameIn(bytes)));
        entry.LastUsedSeconds = KeyBlock.LastUsedIn(bytes);
        if (KeyBlock.HasElements(bytes))
        {
            entry.Value = default;
            entry.Elements = keys.Form.ViewElements(bytes, copy.Elements ??= new BundleReader());
            return entry;
        }

        entry.Elements = null;
        entry.Value = KeyBlock.ReadValue(bytes, out ReadOnlySpan<byte> payload);
        if (KeyBlock.IsPlain(bytes))
        {
            if (payload.Length > copy.Room.Length)
            {
                copy.Room = new byte[Math.Max(RoomAtLeast, 2 * payload.Length)];
            }

            payload.CopyTo(copy.Room);
            (entry.Value.Payload, entry.Value.Length) = (copy.Room, payload.Length);
        }

        return entry;
    }

    /// <summary>The block that an entry is a copy of, or 0 when it is none.</summary>
    public uint BlockOf(KeyEntry entry)
    {
        int at = Count - 1;
        while (at >= 0 && !ReferenceEquals(_copies[at].Entry, entry))
        {
            at--;
        }

        return at < 0 ? 0 : _copies[at].Block;
    }

    /// <summary>The name of an opened key whose bundle is damaged, or null.</summary>
    public byte[]? FindDamaged(KeyspaceData data)
    {
        foreach (Copy copy in _copies.Take(Count))
        {
            KeyBlocks keys = data.ShardOf(copy.Entry.Partition).Blocks;
            if (keys.Form.IsDamaged(keys.At(copy.Block)))
            {
                return KeyBlock.NameIn(keys.At(copy.Block)).ToArray();
            }
        }

        return null;
    }

    private sealed class Copy
    {
        public readonly KeyEntry Entry = new([], 0, 0);
        public byte[] Room = [];
        public BundleReader? Elements;
        public uint Block;
    }
}
