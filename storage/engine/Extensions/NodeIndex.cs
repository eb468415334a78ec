using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Reads a subscriber's node-wide rows: the unsaved ones over those of the store.</summary>
/// <remarks>The unsaved rows are taken before the store is read, so a checkpoint in between loses none.</remarks>
internal sealed class NodeIndex(ChangeSubscriptions subscriptions, ChangeSubscription subscription, ChangePump pump, ModuleReads reads) : INodeIndex
{
    /// <summary>Many scans only look for their first row, so pages start small and grow.</summary>
    private const int FirstPageRows = 16;
    private const int PageRowsMax = 1024;

    private readonly byte[] _prefix = subscription.Keys.AllNodeRows.From;
    private Func<byte[], byte[]?>? _readStored;

    public PartitionSet Partitions => subscriptions.Held;

    public int SpaceOf(int database) => reads.SpaceOf(database);

    public void Follow(int space, IReadOnlyList<byte[]> prefixes) => subscription.Follow(new KeyFilter(space, [.. prefixes]));

    public ValueTask CatchUpAsync(CancellationToken cancellation) => pump.CatchUpAsync(cancellation);

    public HashSet<byte[]>? PendingElements(Key key)
    {
        // A read from a snapshot sees an older state than the subscriber.
        if (subscription.Kind is not { } kind || key.Call is not EngineCall { Footprint.Snapshot: null } call ||
            EngineCall.Find(key) is not { } entry || !subscriptions.IsReadable(entry.Partition))
        {
            return null;
        }

        HashSet<byte[]>? names = subscription.Find(StoredName.SpaceOf(entry.Name), entry.Partition) is { } slice
            ? slice.PendingElementsOf(entry.Name)
            : new(BytesComparer.Instance);
        return names is not null && ElementNotices.TryAddUncommitted(call, entry, kind, names) ? names : null;
    }

    public HashSet<byte[]>? PendingKeys(KeyspaceCall call, out int space)
    {
        var running = (EngineCall)call;
        int own = space = StoredName.SpaceOf(running.NameOf([]));
        List<byte[]> stored =
        [
            .. running.Effects.Touched.Where(entry => !entry.IsHidden && StoredName.SpaceOf(entry.Name) == own)
                .Select(static entry => entry.Name),
        ];
        for (ushort partition = 0; partition < Limits.Partitions; partition++)
        {
            if (subscription.Find(space, partition)?.TryAddPendingKeys(stored) == false)
            {
                running.Needs.Obstacle ??= new SubscriberCatchUp(pump);
                return null;
            }
        }

        return new(stored.Select(static name => StoredName.ForClients(name).ToArray()), BytesComparer.Instance);
    }

    public IEnumerable<byte[]> ListKeys(int space, ushort partition) =>
        reads.ListKeys(space, partition).Select(static name => StoredName.ForClients(name).ToArray());

    public ValueTask<T> ReadKeyAsync<T>(int space, byte[] name, KeyFunction<T> read, CancellationToken cancellation) =>
        reads.ReadKeyAsync(space, name, read, cancellation);

    public byte[]? Find(ReadOnlySpan<byte> key) => subscription.NodeRows.Find(key, _readStored ??= stored => reads.Get([.. _prefix, .. stored]));

    public IEnumerable<(byte[] Key, byte[] Value)> Scan(byte[] start, byte[] limit)
    {
        byte[] storeLimit = limit.Length == 0 ? subscription.Keys.AllNodeRows.To : [.. _prefix, .. limit];
        int count = FirstPageRows;

        // The row without a key is the filter.
        for (byte[]? from = start.Length == 0 ? [0] : start; from is not null && DerivedRow.IsBefore(from, limit); count = Math.Min(count * 4, PageRowsMax))
        {
            List<DerivedRow>[] layers = subscription.NodeRows.Read(from, limit, count);
            List<DerivedRow> stored = [];
            byte[]? last = reads.ReadPage([.. _prefix, .. from], storeLimit, _prefix.Length, count, stored) ? null : stored[^1].Key;
            IEnumerable<DerivedRow> rows = stored;
            for (int i = layers.Length - 1; i >= 0; i--)
            {
                // The page ends where the first of its sources ends.
                last = layers[i].Count == count && (last is null || DerivedRow.IsBefore(layers[i][^1].Key, last)) ? layers[i][^1].Key : last;
                rows = layers[i].Count == 0 ? rows : DerivedRow.Merge(layers[i], rows as List<DerivedRow> ?? [.. rows]);
            }

            from = last is null ? null : [.. last, 0];
            foreach (DerivedRow row in rows)
            {
                if (from is not null && !DerivedRow.IsBefore(row.Key, from))
                {
                    break;
                }

                if (row.Value is not null)
                {
                    yield return (row.Key, row.Value);
                }
            }
        }
    }

    public void Write(IEnumerable<KeyValuePair<byte[], byte[]?>> rows) => subscription.NodeRows.Write(rows);

    public void Discard(byte[] start, byte[] limit) => subscription.NodeRows.Discard([.. _prefix, .. start], [.. _prefix, .. limit]);

    public ValueTask WaitForRoomAsync(CancellationToken cancellation) => pump.WaitForRoomAsync(cancellation);
}
