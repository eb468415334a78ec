using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Hosting;
using Marekvs.Modules.Backup.Format;
using Marekvs.Modules.Backup.Stores;

namespace Marekvs.Modules.Backup.Tools;

/// <summary>The archive from a backup's cut up to a time.</summary>
internal sealed class ArchivedWrites
{
    private const int Downloads = 16;

    private readonly List<(Segment Segment, SegmentHeader Header)> _segments = [];
    private readonly Manifest _backup;
    private readonly string? _cache;
    private (Stamp At, byte[] Content) _maps;

    /// <summary>Reads and checks all segments.</summary>
    /// <param name="store">Has them.</param>
    /// <param name="backup">The backup.</param>
    /// <param name="until">Null for as far as the archives of all running nodes reach.</param>
    /// <param name="cache">A directory that keeps them for <see cref="Replay"/>, or null.</param>
    /// <param name="progress">Is told the size of each.</param>
    public ArchivedWrites(IObjectStore store, Manifest backup, Stamp? until, string? cache, Action<long> progress)
    {
        (_backup, _cache, _maps) = (backup, cache, (new Stamp(backup.Cut), backup.Maps));
        Segment[][] nodes = [.. new Catalog(store).ListSegments(backup.Cluster).GroupBy(static segment => segment.Node).Select(Select)];
        End = nodes.SelectMany(static files => files).Select(static segment => segment.Through).Append(new Stamp(backup.Cut)).Max();
        Until = until ?? End;
        foreach (Segment[] batch in nodes.SelectMany(files => files.Where((_, i) => i == 0 || files[i - 1].Through < Until)).Chunk(Downloads))
        {
            foreach ((Segment segment, byte[] file) in batch.Zip(Threads.Select(batch, segment => store.Get(segment.Key))))
            {
                Add(segment, file);
                progress(file.Length);
            }
        }
    }

    /// <summary>The furthest that any node's archive reaches.</summary>
    public Stamp End { get; }

    public Stamp Until { get; }

    /// <summary>The shared maps as of the last upload before <see cref="Until"/>.</summary>
    public byte[] Maps => _maps.Content;

    public IEnumerable<(ushort Node, Stamp At)> Flushes =>
        from file in _segments
        from flush in file.Header.Flushes
        where flush > _backup.Cut
        orderby flush
        select (file.Segment.Node, new Stamp(flush));

    public List<Gap> FindGaps() => ArchiveGaps.Find(_segments, new Stamp(_backup.Cut), Until);

    /// <summary>Adds the writes that a source lacks: each node's in their order, and otherwise by timestamp.</summary>
    public void Replay(Source source, IScratchStore target)
    {
        VersionVector included = source.ReadIncluded();
        PriorityQueue<IEnumerator<Entry>, Stamp> nodes = new();
        foreach (IGrouping<ushort, Segment> files in _segments.Select(static file => file.Segment).GroupBy(static segment => segment.Node))
        {
            Enqueue(files.SelectMany(segment => Entry.Split(segment.Decode(File.ReadAllBytes(CacheOf(segment))).Entries))
                .Where(entry => entry.Dot.Stamp <= Until && !included.Covers(entry.Dot)).GetEnumerator());
        }

        while (nodes.TryDequeue(out IEnumerator<Entry>? next, out _))
        {
            target.AddEntry(next.Current.Bytes.Span, Until);
            Enqueue(next);
        }

        void Enqueue(IEnumerator<Entry> entries)
        {
            if (entries.MoveNext())
            {
                nodes.Enqueue(entries, entries.Current.Dot.Stamp);
            }
        }
    }

    /// <summary>A node's segments that the backup may lack. An upload that was repeated replaces the earlier one.</summary>
    private Segment[] Select(IGrouping<ushort, Segment> node)
    {
        Stamp included = _backup.Sources.Min(source =>
            source.ReadIncluded().Entries.Where(origin => origin.Key.Node == node.Key).Select(static origin => origin.Value).DefaultIfEmpty().Max());
        return [.. node.Where(segment => segment.Newest > included).GroupBy(static segment => (segment.After, segment.Sequence)).Select(static uploads => uploads.Last())];
    }

    private void Add(Segment segment, byte[] file)
    {
        SegmentHeader header = segment.Decode(file).Header;
        _segments.Add((segment, header with { Maps = null }));
        if (header.Maps is not null && segment.Newest > _maps.At && segment.Newest <= Until)
        {
            _maps = (segment.Newest, header.Maps);
        }

        if (_cache is not null)
        {
            File.WriteAllBytes(CacheOf(segment), file);
        }
    }

    private string CacheOf(Segment segment) => Path.Combine(_cache!, $"{segment.Node}-{Path.GetFileName(segment.Key)}");
}
