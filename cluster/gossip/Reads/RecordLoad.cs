using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>Brings records into memory before they are sent to a subscriber, so that the protocol thread does not read the store.</summary>
internal sealed class RecordLoad(IPartitionStore store, int bytesMax, Action wake)
{
    /// <summary>After this many loads the caller reads for itself, which also reports a store that fails.</summary>
    private const int AttemptsMax = 3;

    private KeptKey? _kept;
    private ushort _partition;
    private int _attempts;

    public bool IsWaiting => _kept is { IsHere: false };

    /// <summary>Whether parts of a frozen partition can be read now: all of them, or as many as one load has brought.</summary>
    /// <returns>False while they are being loaded.</returns>
    public bool TryLoad(ushort partition, IEnumerable<KeyPart> parts)
    {
        while (!IsWaiting)
        {
            int attempts = partition == _partition ? _attempts : 0;
            if (attempts == AttemptsMax || (attempts == 0 ? parts : parts.Take(1)).All(store.IsInMemory))
            {
                return true;
            }

            _kept?.Dispose();
            (_partition, _attempts, _kept) = (partition, attempts + 1, store.Load([.. parts], bytesMax, wake));
        }

        return false;
    }

    /// <summary>Unpins the records, or only those of one partition.</summary>
    public void Release(ushort? partition = null)
    {
        if (partition is null || partition == _partition)
        {
            _kept?.Dispose();
            (_kept, _attempts) = (null, 0);
        }
    }
}
