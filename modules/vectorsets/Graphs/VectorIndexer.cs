using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.VectorSets.Records;

namespace Marekvs.Modules.VectorSets.Graphs;

/// <summary>Keeps a graph for each large vector set that this node holds.</summary>
public sealed class VectorIndexer(IDerivedStorage storage, IMemoryReservations memory) : IChangeSubscriber, IMemoryConsumer
{
    private readonly Lock _lock = new();
    private volatile GraphCatalog? _catalog;

    /// <inheritdoc/>
    public string Name => "vectorsets";

    /// <inheritdoc/>
    public RecordKind? FollowedKind => VectorRecords.Vector;

    internal WritePacer Pacer { get; } = new();

    /// <summary>Null while the data is not open.</summary>
    internal GraphCatalog? Catalog
    {
        get
        {
            if (storage.FindNodeIndex(Name) is not { } index)
            {
                return null;
            }

            lock (_lock)
            {
                return _catalog = _catalog?.Index == index ? _catalog : new GraphCatalog(index, memory);
            }
        }
    }

    /// <inheritdoc/>
    public async ValueTask OnChangesAsync(IChangeBatch batch, CancellationToken stopping)
    {
        ArgumentNullException.ThrowIfNull(batch);
        GraphCatalog catalog = Catalog ?? throw new OperationCanceledException();
        try
        {
            foreach (byte[] name in batch.IsReset ? catalog.KeysIn(batch.Space, batch.Partition) : [])
            {
                await new GraphUpdate(catalog, Pacer, batch, name, stopping).InvalidateAsync();
            }

            foreach (ChangeNotice key in batch.Keys)
            {
                await new GraphUpdate(catalog, Pacer, batch, key.Name, stopping).RunAsync(key.Elements);
            }
        }
        finally
        {
            Pacer.Stop();
        }
    }

    /// <inheritdoc/>
    public void OnMemoryPressure(long excessBytes) => _catalog?.Cache.Shrink(excessBytes);
}
