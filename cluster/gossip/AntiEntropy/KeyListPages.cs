using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Gossip.AntiEntropy;

/// <summary>Divides this node's keys in the differing buckets of a partition into messages.</summary>
/// <param name="empty">The message without keys.</param>
/// <param name="list">Lists the keys, on the thread that reads the first page.</param>
/// <param name="bytesMax">About the length of a page.</param>
internal sealed class KeyListPages(KeysMessage empty, Func<IEnumerable<KeyDigest>> list, long bytesMax)
{
    private IEnumerator<KeyDigest>? _keys;
    private uint _pages;

    /// <summary>Reads the store. After a failure it must not be called again: the list would seem to be complete.</summary>
    public KeysMessage ReadNext()
    {
        _keys ??= list().GetEnumerator();
        List<KeyDigest> page = [];
        bool hasMore = true;
        for (long bytes = 0; bytes < bytesMax && (hasMore = _keys.MoveNext()); bytes += page[^1].Name.Length + sizeof(ulong))
        {
            page.Add(_keys.Current);
        }

        return empty with { Keys = page, Page = _pages++, HasMore = hasMore };
    }
}
