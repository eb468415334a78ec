using Marekvs.Abstractions.Storage;

namespace Marekvs.Storage.Engine;

/// <summary>Reads what the store has at hand on the caller's thread, under the key's lock. That spares a call two thread switches and
/// a second run. What is not read here, also because of a failure, the call misses as usual.</summary>
internal sealed class AtOnceReader(KeyspaceData data, IStore store, KeyPrefetcher keys, ElementReader elements, CollectionPromotion promotion)
{
    /// <summary>Loads the key of a command that is about to run, if it is cold. The caller holds no entry that is not pinned.</summary>
    public void LoadKey(Shard shard, scoped in KeyIdentity identity)
    {
        if (!shard.IsCold(identity.Hash, identity.Name) || !data.Unswept.IsEmpty)
        {
            return;
        }

        try
        {
            ColdKey key = data.Memory.ForCommand(new ColdKey(identity.Hash, identity.Partition, identity.Name.ToArray()));
            if (store.TryGetAtOnce(KeyReader.RowKey(key), out byte[]? row) && (row is null || KeyReader.NeedsNoOtherRow(data, key, HeadRow.Read(row))))
            {
                keys.Admit(key, row, shard.StoreVersion, mayEvict: true);
            }
        }
        catch (Exception e) when (ColdReader.IsFailure(e))
        {
            // The read that follows reports it.
        }
    }

    public RecordState? TryRead(KeyEntry entry, ReadOnlySpan<byte> suffix)
    {
        try
        {
            return !promotion.IsDue(entry.Elements!) && elements.TryReadAtOnce(entry, suffix) is { } state ? Count(entry.Elements!, rows: 1, state) : null;
        }
        catch (Exception e) when (ColdReader.IsFailure(e))
        {
            return null;
        }
    }

    public ElementPage? TryRead(ElementPageRequest request)
    {
        try
        {
            return !promotion.IsDue(request.Elements) && elements.TryReadAtOnce(request) is { } page ? Count(request.Elements, page.Rows.Length, page) : null;
        }
        catch (Exception e) when (ColdReader.IsFailure(e))
        {
            return null;
        }
    }

    private static T Count<T>(Collection collection, int rows, T result)
    {
        CollectionPromotion.CountRead(collection, rows);
        return result;
    }
}
