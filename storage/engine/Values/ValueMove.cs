using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>Renames a long value in constant time, for a call or a replay. The destination gets the payload and its page rows under a
/// new dot, so its record and digest are those of an ordinary write.</summary>
internal static class ValueMove
{
    /// <summary>Whether all that a key shows is one payload that can be stored in pages.</summary>
    public static bool CanMove(KeyspaceData data, KeyEntry source) =>
        source is { Value: { HasCounter: false, IsHiding: false, HasEdits: false }, Elements: not { IsVisible: true } } && data.Types.Single?.Kind is { Copy: null } &&
        source.Value.TryGetLive(source.Value.Dot, out CellDot value) && data.ValuePages.CanPage(value);

    /// <summary>Replaces the content of one key by the value and expiry time of another in the same space, which is left empty.
    /// Both shards are locked, and the move is announced to <see cref="HeadMoves"/>.</summary>
    /// <param name="data">The data.</param>
    /// <param name="effects">Receives the undo steps.</param>
    /// <param name="source">See <see cref="CanMove"/>.</param>
    /// <param name="destination">The other key.</param>
    /// <param name="dot">The new write.</param>
    public static void Apply(KeyspaceData data, CallEffects effects, KeyEntry source, KeyEntry destination, Dot dot)
    {
        if (destination != source)
        {
            effects.Drop(destination);
        }

        MoveValue(data, effects, source, destination, dot, source.Value.Deadline, survivors: new Cell());
    }

    /// <summary>The same, but the destination keeps its elements, and the value is joined with a record without paged payloads.
    /// </summary>
    public static void MoveValue(
        KeyspaceData data, CallEffects effects, KeyEntry source, KeyEntry destination, Dot dot, long deadline, Cell survivors)
    {
        bool isLive = source.Value.TryGetLive(source.Value.Dot, out CellDot value);
        Invariant.That(isLive, "only a visible value is moved");
        var moved = new Cell();
        moved.AddDot(value with { Origin = dot.Origin, Stamp = dot.Stamp, State = DotState.Live, Root = default });
        if (deadline != Cell.NoDeadline)
        {
            moved.AddDeadline(new CellDeadline(dot.Origin, dot.Stamp, deadline));
        }

        // Repair sends the parts of incoming values again.
        source.Incoming = destination.Incoming = null;
        moved.Join(survivors);
        effects.Drop(source);
        effects.SetValue(destination, data.Types.Single!.Kind.Tag, RecordState.From(moved, sharesPayload: true));
        effects.SwapStoredValues(source, destination, value.Dot, dot);
        HeadMove.ShareRows(data, source, destination);
    }
}
