using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>Brings records into memory before they are sent to a subscriber, so that the protocol thread does not read the store.</summary>
internal sealed class RecordLoad(IPartitionStore store, int bytesMax, Action wake)
{
    private KeptKey? _kept;
    private ushort _partition;
    private int _attempts;

    public bool IsWaiting => _kept is { IsHere: false };

    /// <summary>Whether the records were still missing after the last attempt. It stays so until <see cref="Release"/>.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>Whether parts of a frozen partition can be read now: all of them, or as many as one load has brought.</summary>
    /// <returns>False while they are being loaded, or if that has failed.</returns>
    public bool TryLoad(ushort partition, IEnumerable<KeyPart> parts)
    {
        while (!IsWaiting && !HasFailed)
        {
            int attempts = partition == _partition ? _attempts : 0;
            if ((attempts == 0 ? parts : parts.Take(1)).All(store.IsInMemory))
            {
                return true;
            }

            _kept?.Dispose();
            HasFailed = attempts == Limits.BackgroundLoadsMax;
            (_partition, _attempts, _kept) = (partition, attempts + 1, HasFailed ? null : store.Load([.. parts], bytesMax, wake));
        }

        return false;
    }

    /// <summary>Unpins the records, or only those of one partition.</summary>
    public void Release(ushort? partition = null)
    {
        if (partition is null || partition == _partition)
        {
            _kept?.Dispose();
            (_kept, _attempts, HasFailed) = (null, 0, false);
        }
    }
}
