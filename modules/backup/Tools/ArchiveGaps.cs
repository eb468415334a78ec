using Marekvs.Abstractions.Crdt;
using Marekvs.Modules.Backup.Format;

namespace Marekvs.Modules.Backup.Tools;

/// <summary>A time in which a node may have accepted writes that the archive lacks.</summary>
internal sealed record Gap(ushort Node, Stamp After, Stamp Through)
{
    public override string ToString() => $"writes of node {Node} between {ToolConsole.TimeOf(After)} and {ToolConsole.TimeOf(Through)} are not archived";
}

/// <summary>Finds the gaps between two timestamps. A node's segments say what they cover. A hole between them is harmless only before a new
/// data directory or after the node has stopped, and only if no other node received its writes from that time.</summary>
internal static class ArchiveGaps
{
    /// <param name="segments">Each node's in their order, up to the first that reaches <paramref name="until"/>.</param>
    /// <param name="from">The backup's cut.</param>
    /// <param name="until">The time to restore.</param>
    public static List<Gap> Find(IReadOnlyList<(Segment Segment, SegmentHeader Header)> segments, Stamp from, Stamp until)
    {
        ILookup<ushort, (Segment Segment, SegmentHeader Header)> written = segments.ToLookup(static file => file.Segment.Node);
        ILookup<ushort, ReceivedWrites> received = segments.SelectMany(static file => file.Header.Received).ToLookup(static writes => writes.Node);
        HashSet<ushort> upAtEnd = [.. segments.Where(file => file.Segment.After < until && file.Segment.Through >= until).SelectMany(static file => file.Header.PeersUp)];
        List<Gap> gaps = [];
        foreach (ushort node in written.Select(static files => files.Key).Union(received.Select(static writes => writes.Key)).Union(upAtEnd).Order())
        {
            Stamp covered = from;
            foreach ((Segment segment, SegmentHeader header) in written[node])
            {
                AddHole(new Gap(node, covered, Stamp.Min(segment.After, until)), mayHaveWritten: !header.IsFirst);
                covered = Stamp.Max(covered, segment.Through);
            }

            AddHole(new Gap(node, covered, until), upAtEnd.Contains(node));
        }

        return gaps;

        void AddHole(Gap hole, bool mayHaveWritten)
        {
            if (hole.After < hole.Through &&
                (mayHaveWritten || received[hole.Node].Any(writes => writes.Last > hole.After.Value && writes.First <= hole.Through.Value)))
            {
                gaps.Add(hole);
            }
        }
    }
}
