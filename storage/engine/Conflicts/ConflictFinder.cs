using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Finds conflicts in the inputs and the result of a join. It keeps no history and reads nothing from the store, and it
/// allocates only if there is a conflict. The key's lock is held.</summary>
internal sealed class ConflictFinder
{
    private readonly KeyspaceData _data;
    private readonly CausalContext _context;
    private readonly ConflictReports _reports;
    private readonly ConcurrentValues _values;

    // By partition: repair may have brought the removals of queue elements up to here ahead of their stream.
    private readonly Stamp[] _repairedThrough = new Stamp[Limits.Partitions];

    public ConflictFinder(KeyspaceData data, CausalContext context, IConflictObserver[] observers)
    {
        (_data, _context) = (data, context);
        _reports = new ConflictReports(data, context, observers);
        _values = new ConcurrentValues(data, _reports);
        Types = new HiddenTypes(data, context, _reports);
    }

    public HiddenTypes Types { get; }

    /// <summary>Reviews a join in which a record has more than one plain value, or an update.</summary>
    public void Review(in RecordAddress at, in RecordState before, in RecordState after, in PeerChange peer)
    {
        if (at.Kind.Conflicts is not { } form)
        {
            return;
        }

        if ((ConcurrentValues.AreIn(before.Cell, form) || ConcurrentValues.AreIn(after.Cell, form)) && _reports.Includes(at) &&
            !(form.IsDelivery && AwaitsWrite(at, after, peer.Writer.Origin, peer.Writer.Origin)))
        {
            _values.Review(at, before, after, peer.Writer);
        }

        for (int i = 0; i < before.Cell?.Dots.Count; i++)
        {
            CellDot held = before.Cell.Dots[i];
            if (held.IsUpdate && !Holds(after, held) && !peer.HasSeen(held.Dot) && held.Stamp > before.Cut && !before.Cell.IsFolded(held.Dot))
            {
                ReportUpdate(at, held, ConflictReports.DeadlineOf(before.Cell, held.Origin), after, peer.Writer, remover: peer.Writer);
            }
        }

        CellDot update = peer.Update;
        if (update.IsUpdate && !Holds(after, update) && !PeerChange.Reaches(before.Cell, update.Dot) &&
            !(before.Cell is null && before.Origin == update.Origin && before.Stamp >= update.Stamp) &&
            !_context.IsApplied(at.Partition, update.Dot) && !IsDeleted(at, update.Dot))
        {
            ReportUpdate(at, update, peer.UpdateDeadline, after, peer.Writer, remover: default);
        }
    }

    /// <summary>The same for a record that the vector of a delete, or of repair, is joined with.</summary>
    public void Review(ushort partition, ReadOnlySpan<byte> key, ReadOnlySpan<byte> suffix, in RecordState before, in RecordState after, in PeerChange peer)
    {
        if (_data.Types.KindOf(suffix[0]) is not { Conflicts: { } form } kind)
        {
            return;
        }

        if (form.IsPopped && peer.Writer == default && before.IsVisible && !after.IsVisible)
        {
            NoteRepair(partition);
        }

        Review(new RecordAddress(partition, key, kind, ElementSuffix.NameIn(kind, suffix)), before, after, peer);
    }

    /// <summary>Repair has removed elements, maybe for writes that a stream has yet to bring.</summary>
    public void NoteRepair(ushort partition) => _repairedThrough[partition] = _context.LatestAcceptable;

    /// <summary>Reviews a stream's delta for an element that is gone: another node has removed it first.</summary>
    public void ReviewLateDelta(in RecordAddress at, ReadOnlySpan<byte> delta, Dot writer)
    {
        if (at.Kind.Conflicts is not { IsPopped: true } || writer.Stamp <= _repairedThrough[at.Partition] || !_reports.Includes(at) ||
            IsDeleted(at, writer))
        {
            return;
        }

        if (!CellCodec.TryReadSimple(delta, out Dot element, out _, out ReadOnlySpan<byte> payload))
        {
            if (CellCodec.Read(delta).Dots is [{ State: DotState.Dead } removed])
            {
                _reports.Report(at, ConflictKind.Pop, removed.Dot, new CellDot(writer.Origin, writer.Stamp, DotState.Dead, default), winner: default);
            }
        }
        else if (at.Kind.IsAmendment?.Invoke(payload) == true)
        {
            _reports.Report(at, ConflictKind.Update, element, new CellDot(writer.Origin, writer.Stamp, DotState.Live, payload.ToArray()), winner: default);
        }
    }

    /// <summary>Reports an element that is dropped because its anchor or its parent was deleted concurrently.</summary>
    public void ReportDropped(KeyEntry entry, ReadOnlySpan<byte> suffix, in RecordState state, Dot remover)
    {
        RecordKind kind = _data.Types.KindOf(suffix[0])!;
        var at = RecordAddress.Of(entry, kind, ElementSuffix.NameIn(kind, suffix));
        if (_reports.Includes(at))
        {
            _reports.Report(at, ConflictKind.Update, state.Dot, ConflictReports.WriteOf(state), remover);
        }
    }

    private static bool Holds(in RecordState state, in CellDot update)
    {
        for (int i = 0; i < state.Cell?.Dots.Count; i++)
        {
            if (state.Cell.Dots[i] is { IsLive: true } dot && dot.Dot == update.Dot)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>All updates of one root share an ID, so the last of them stands for the others.</summary>
    private void ReportUpdate(in RecordAddress at, in CellDot update, long deadline, in RecordState after, Dot writer, Dot remover)
    {
        CellDot winner = ConflictReports.WriteOf(after);
        if (_reports.Includes(at) && !AwaitsWrite(at, after, update.Origin, writer.Origin) &&
            !(winner.IsLive && ConcurrentValues.AreEqual(at, update, winner)))
        {
            _reports.Report(at, ConflictKind.Update, update.Root, update, after.IsVisible ? after.Dot : remover, deadline);
        }
    }

    /// <summary>Whether a record has the tombstone of a third origin's write that has not arrived. That write may have replaced the
    /// apparent loser in order.</summary>
    private bool AwaitsWrite(in RecordAddress at, in RecordState state, Origin first, Origin second)
    {
        foreach (CellDot dot in state.Cell?.Dots ?? [])
        {
            if (dot.State == DotState.Dead && dot.Origin != first && dot.Origin != second && !_context.IsApplied(at.Partition, dot.Dot))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Whether a delete that has seen a write may have arrived before it. Stored deletes are not read.</summary>
    private bool IsDeleted(in RecordAddress at, Dot write)
    {
        PendingClears clears = _context.Clears;
        if (clears.Spares(write))
        {
            return false;
        }

        bool isCovered = clears.StoredVectorOf(at.Partition)?.Covers(write) == true || clears.FlushedIn(at.Partition, at.Key.ToArray()).Covers(write);
        foreach (PendingClear clear in clears.OfKey(at.Partition, at.Key, new Cell()))
        {
            isCovered |= clear.Vector.Common.Covers(write);
        }

        return isCovered;
    }
}
