using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>A peer's side of a join.</summary>
/// <param name="Writer">The entry of a stream; default in repair.</param>
/// <param name="Record">The delta or state that was joined; null for a delete.</param>
/// <param name="Seen">The vector of a delete or of repair.</param>
internal readonly record struct PeerChange(Dot Writer, Cell? Record, VersionVector? Seen)
{
    /// <summary>The update that the record had before the join filtered it; default if it had none.</summary>
    public CellDot Update { get; private init; }

    public long UpdateDeadline { get; private init; }

    public static PeerChange Of(Dot writer, Cell? record, VersionVector? seen = null)
    {
        var change = new PeerChange(writer, record, seen);
        for (int i = 0; i < record?.Dots.Count; i++)
        {
            if (record.Dots[i] is { IsUpdate: true } update)
            {
                return change with { Update = update, UpdateDeadline = ConflictReports.DeadlineOf(record, update.Origin) };
            }
        }

        return change;
    }

    /// <summary>Whether a record has a write, its tombstone, or a later write of its origin.</summary>
    public static bool Reaches(Cell? record, Dot write)
    {
        for (int i = 0; i < record?.Dots.Count; i++)
        {
            if (record.Dots[i].Origin == write.Origin)
            {
                return record.Dots[i].Stamp >= write.Stamp;
            }
        }

        return false;
    }

    /// <summary>Whether the peer knew of a write.</summary>
    public bool HasSeen(Dot write) => Seen?.Covers(write) == true || Reaches(Record, write);
}
