using System.Buffers.Binary;
using System.Security.Cryptography;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Modules.Backup.Format;
using Marekvs.Modules.Backup.Stores;

namespace Marekvs.Modules.Backup.Tools;

/// <summary>Makes one backup. It reads all rows from the nodes, and stores those that the last backup lacks.</summary>
internal sealed class BackupRun(IObjectStore store, NodeClient entry, ToolConsole console)
{
    private readonly Catalog _catalog = new(store);

    /// <summary>The layers that the next one builds on. A long stack starts again from its full copy, and a heavy one from nothing.</summary>
    public static Layer[] ChooseBase(Layer[] layers) =>
        layers is [] || layers.Skip(1).Sum(static layer => layer.CountBytes()) > layers[0].CountBytes() ? []
        : layers.Length < Limits.BackupLayersMax ? layers
        : layers[..1];

    public void Run(string name, bool isFull)
    {
        string[] earlier = _catalog.ListNames();
        if (earlier.Contains(name))
        {
            console.Print($"The backup {name} exists already");
            return;
        }

        long began = console.Time.GetTimestamp();
        Manifest? previous = isFull || earlier is [] ? null : FindUsable(earlier[^1]);
        using ClusterCut cut = ClusterCut.Make(entry, console);
        cut.Warnings.ForEach(console.Warn);
        previous = previous?.Cluster == cut.Facts.Cluster ? previous : null;
        long seed = previous?.Seed ?? BinaryPrimitives.ReadInt64LittleEndian(RandomNumberGenerator.GetBytes(sizeof(long)));
        byte[] maps = entry.Call("SNAPSHOT", "MAPS");
        string run = RandomNumberGenerator.GetHexString(16, lowercase: true);
        Action<long> progress = console.Progress("Reading", total: 0);
        Source[] sources = Threads.Select(cut.Sources, snapshot => Copy(
            snapshot, Catalog.PrefixOf(name, run, snapshot.Node), ChooseBase(previous?.Sources.FirstOrDefault(source => source.Node == snapshot.Node)?.Layers ?? []), seed, progress));
        var backup = new Manifest(name, cut.Facts.Cluster, cut.Cut.Value, cut.Facts.Databases, seed, maps, sources);
        RequireNoOtherBackup(earlier, name);
        if (!_catalog.TryAdd(backup))
        {
            console.Print($"The backup {name} was completed by another run");
            return;
        }

        RequireNoOtherBackup(earlier, name);
        long added = sources.Sum(static source => source.Layers[^1].CountBytes() + source.Journal.Sum(static block => block.Bytes));
        console.Print(
            $"Backup {name} as of {ToolConsole.TimeOf(cut.Cut)}: {ToolConsole.Size(backup.ListBlocks().Sum(static block => block.Bytes))}, " +
            $"{ToolConsole.Size(added)} of them new, in {console.Time.GetElapsedTime(began).TotalSeconds:N1} s");
        Announce(cut.Cut);
    }

    /// <summary>The run of another backup may have pruned blocks that this one needs. It adds its manifest before it prunes, and spares
    /// the blocks of the manifests that it keeps.</summary>
    private void RequireNoOtherBackup(string[] earlier, string name)
    {
        if (_catalog.ListNames().Except([.. earlier, name]).FirstOrDefault() is { } other)
        {
            throw new IOException($"the backup {other} was made meanwhile, and may have deleted files of this one; run one backup at a time");
        }
    }

    private Source Copy(NodeSnapshot snapshot, string prefix, Layer[] below, long seed, Action<long> progress)
    {
        // The journal comes first, because the node retains it until then.
        var journal = new BlockWriter(store, $"{prefix}-journal");
        while (snapshot.Client.Call("SNAPSHOT", "ENTRIES") is [_, ..] entries)
        {
            journal.Buffer.WriteBytes(entries);
            journal.EndRecord();
            progress(entries.Length);
        }

        var layer = new LayerWriter(store, prefix, below, seed);
        snapshot.Client.ReadPages(["SNAPSHOT", "ROWS"], rows =>
        {
            for (var reader = new RecordReader(rows); reader.Remaining > 0;)
            {
                layer.Add(reader.ReadBytes(reader.ReadLength()), reader.ReadBytes(reader.ReadLength()));
            }

            progress(rows.Length);
        });

        snapshot.Client.Call("SNAPSHOT", "CLOSE");
        return new Source(snapshot.Node, PartitionCodec.Write(snapshot.Partitions), snapshot.Included, layer.Checksum, [.. below, layer.Complete()], journal.Complete());
    }

    private Manifest? FindUsable(string name)
    {
        try
        {
            Manifest backup = _catalog.Read(name);
            return _catalog.HasFiles(backup) ? backup : throw new InvalidDataException($"files of the backup {name} are missing");
        }
        catch (InvalidDataException e)
        {
            console.Warn($"{e.Message}; making a full backup");
            return null;
        }
    }

    /// <summary>The first connection may have been idle for hours.</summary>
    private void Announce(Stamp cut)
    {
        try
        {
            using NodeClient node = entry.ConnectAgain();
            node.Call("SNAPSHOT", "DONE", $"{cut.UnixMilliseconds / 1000}");
        }
        catch (IOException e)
        {
            console.Warn($"the cluster will not show this backup's time: {e.Message}");
        }
    }
}
