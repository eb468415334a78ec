using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.TimeSeries.Records;

namespace Marekvs.Modules.TimeSeries.Indexing;

/// <summary>Indexes the labels of the series that this node holds. In a cluster it also notes changed series for the <see cref="SealingJob"/>.</summary>
/// <remarks>A change of samples alone does not read the key.</remarks>
public sealed class SeriesIndexer(IDerivedStorage storage) : IChangeSubscriber
{
    internal const string IndexName = "timeseries";

    private readonly Lock _lock = new();

    /// <summary>The pending row of the series that the job is working on, until that series changes again.</summary>
    private byte[]? _unchanged;
    private bool _isAlone;

    /// <inheritdoc/>
    public string Name => IndexName;

    /// <inheritdoc/>
    public RecordKind? FollowedKind => SeriesRecords.Metadata;

    /// <summary>Null while the data is not open.</summary>
    internal INodeIndex? Index => storage.FindNodeIndex(IndexName);

    /// <inheritdoc/>
    public async ValueTask OnChangesAsync(IChangeBatch batch, CancellationToken stopping)
    {
        ArgumentNullException.ThrowIfNull(batch);
        INodeIndex index = Index ?? throw new OperationCanceledException();
        var rows = new IndexRows(index, batch.Space);
        foreach (byte[] name in batch.IsReset ? rows.SeriesIn(batch.Partition) : [])
        {
            Reindex(index, rows, name, index.Partitions.Contains(batch.Partition) ? await batch.ReadKeyAsync(name, ReadLabels) : null);
            await index.WaitForRoomAsync(stopping);
        }

        foreach (ChangeNotice key in batch.Keys)
        {
            // In a cluster, any change can reveal a key that had seemed expired.
            if (key.Elements is not { Count: 0 } || (!_isAlone && rows.LabelsOf(key.Name) is null))
            {
                Reindex(index, rows, key.Name, await batch.ReadKeyAsync(key.Name, ReadLabels));
            }

            if (!_isAlone)
            {
                AddPending(index, rows.PendingRow(key.Name));
            }
        }
    }

    internal void BeginSealing(byte[] pendingRow)
    {
        lock (_lock)
        {
            _unchanged = pendingRow;
        }
    }

    /// <summary>Removes the pending row, unless its series has changed since <see cref="BeginSealing"/>.</summary>
    internal void FinishSealing(INodeIndex index)
    {
        lock (_lock)
        {
            index.Write(_unchanged is null ? [] : [new(_unchanged, null)]);
        }
    }

    private static void Reindex(INodeIndex index, IndexRows rows, byte[] name, byte[]? labels)
    {
        byte[]? old = rows.LabelsOf(name);
        if (BytesComparer.Instance.Equals(old, labels))
        {
            return;
        }

        Dictionary<byte[], byte[]?> changes = new(BytesComparer.Instance) { [rows.SeriesRow(name)] = labels };
        LabelSet.Read(old).ForEach(label => changes[rows.LabelRow(label, name)] = null);
        LabelSet.Read(labels).ForEach(label => changes[rows.LabelRow(label, name)] = []);
        index.Write(changes);
    }

    private byte[]? ReadLabels(Key key)
    {
        _isAlone = key.Call.IsAlone;
        return key.CountOf(SeriesRecords.Metadata) > 0 ? LabelSet.PayloadOf(key).ToArray() : null;
    }

    private void AddPending(INodeIndex index, byte[] row)
    {
        lock (_lock)
        {
            _unchanged = BytesComparer.Instance.Equals(_unchanged, row) ? null : _unchanged;
            index.Write([new(row, [])]);
        }
    }
}
