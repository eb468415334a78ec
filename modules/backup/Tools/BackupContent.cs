using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Hosting;
using Marekvs.Modules.Backup.Format;
using Marekvs.Modules.Backup.Stores;

namespace Marekvs.Modules.Backup.Tools;

/// <summary>Reads a backup and checks it. Damage is an <see cref="InvalidDataException"/>, and a missing file an <see cref="IOException"/>.</summary>
internal sealed class BackupContent(IObjectStore store, Manifest backup)
{
    public long Bytes => backup.ListBlocks().Sum(static block => block.Bytes);

    /// <param name="progress">Is told the size of each file.</param>
    /// <param name="skipped">The number of first sources that the caller checks by reading them.</param>
    public void Verify(Action<long> progress, int skipped = 0)
    {
        PartitionSet[] shares = Array.ConvertAll(backup.Sources, static source => source.ReadPartitions());
        if (shares.Sum(static share => share.Count) != Limits.Partitions || !shares.Aggregate(PartitionSet.None, static (all, share) => all.Union(share)).IsAll)
        {
            throw new InvalidDataException($"the backup {backup.Name} does not have each partition once");
        }

        MapCodec.Read(backup.Maps);
        Array.ForEach(backup.Sources[skipped..], source => Read(source, target: null, progress));
    }

    /// <param name="source">One of the backup's.</param>
    /// <param name="target">Receives its rows and entries; null to only check them.</param>
    /// <param name="progress">Is told the size of each file.</param>
    public void Read(Source source, IScratchStore? target, Action<long> progress)
    {
        ulong checksum = 0;
        for (var rows = new LayerReader(store, source.Layers, readsValues: true, progress); rows.MoveNext();)
        {
            checksum += RowHash.OfRow(rows.Key, RowHash.OfValue(rows.Value, backup.Seed));
            target?.AddRow(rows.Key, rows.Value);
        }

        if (checksum != source.Checksum)
        {
            throw new InvalidDataException($"the backup {backup.Name} is damaged: the rows of node {source.Node} are not those that it sent");
        }

        for (var journal = new BlockReader(store, source.Journal, progress); !journal.Peek().IsEmpty;)
        {
            foreach (Entry entry in Entry.Split(journal.Take(journal.Peek().Length)))
            {
                target?.AddEntry(entry.Bytes.Span, new Stamp(backup.Cut));
            }
        }
    }
}
