using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>For each node, the timestamp up to which its writes are known to precede a write made here now. Thread-safe.</summary>
/// <remarks>Streams report writes to other partitions only with their heartbeat, so the peers' clocks usually give the later bound.
/// </remarks>
internal sealed class WriteHorizon(AppliedTable applied)
{
    private readonly Lock _lock = new();
    private readonly VersionVector _read = new();

    /// <summary>Covers a record that a client has read without caching it.</summary>
    public void NoteRead(in RecordState state)
    {
        lock (_lock)
        {
            if (state.Cell is not { } cell)
            {
                _read.Raise(state.Origin, state.LastDot.Stamp);
                return;
            }

            foreach (Dot dot in state.LiveDots().Concat(cell.Slots.Select(slot => new Dot(slot.Updated, slot.Origin))))
            {
                _read.Raise(dot.Origin, dot.Stamp);
            }
        }
    }

    /// <summary>The horizon, with each node under incarnation 0.</summary>
    /// <param name="leases">Knows the peers.</param>
    /// <param name="own">This node's entry.</param>
    public VersionVector Take(IKeyLeases leases, Dot own)
    {
        VersionVector known = applied.Base;
        known.Join(leases.AppliedElsewhere);
        known.Raise(own.Origin, own.Stamp);
        lock (_lock)
        {
            known.Join(_read);
        }

        var horizon = new VersionVector();
        foreach ((Origin origin, Stamp stamp) in known.Entries)
        {
            horizon.Raise(new Origin(origin.Node, 0), stamp);
        }

        leases.BlindWrites!.RaiseToClocks(horizon);
        return horizon;
    }
}
