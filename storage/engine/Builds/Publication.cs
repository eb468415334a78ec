using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Applies a <see cref="PublishRecord"/> for its writer, a peer or a replay, in time that does not depend on the size of the
/// result. The collection or value moves from the hidden key, and what has survived the delete of the key is joined into it.
/// </summary>
/// <remarks>The shard is locked, and the move is announced to <see cref="HeadMoves"/>. It cannot be rolled back, so the
/// writer applies it after the commit.</remarks>
internal sealed class Publication
{
    private readonly KeyspaceData _data;
    private readonly CausalContext _context;
    private readonly PublishRecord _record;
    private readonly KeyEntry _result;
    private readonly KeyEntry _key;
    private readonly List<StoredElement> _survivors = [];

    /// <summary>Reads all that <see cref="Apply"/> needs, and changes nothing.</summary>
    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    public Publication(
        KeyspaceData data, CausalContext context, ColdReader reader, PublishRecord record, KeyEntry result, KeyEntry key)
    {
        (_data, _context, _record, _result, _key) = (data, context, record, result, key);
        if (key.Elements is not null && result.Elements is { IsVisible: true } built)
        {
            _survivors.AddRange(reader.ElementsOf(key).Where(element => !data.Types.IsDerived(element.Suffix[0])));
            foreach (StoredElement survivor in _survivors.Where(element => !built.Knows(element.Suffix)))
            {
                reader.LoadElement(result, survivor.Suffix);
            }
        }
    }

    /// <summary>Moves a collection onto a key, whose elements are dropped. The moved ones show a new dot.</summary>
    public static void MoveElements(KeyspaceData data, CallEffects effects, KeyEntry from, KeyEntry to, Restamp restamp)
    {
        effects.SetRegister(from, default);
        effects.SetRegister(to, default);
        effects.DropElements(to);
        effects.SwapElements(from, to);
        effects.SetProvisionalDigest(to, restamp.ProvisionalDigest);
        to.Elements!.ReplaceRestamp(restamp);
        HeadMove.ShareRows(data, from, to);
    }

    /// <summary>Whether it gives a key elements without a TTL.</summary>
    public bool IsPermanent(KeyEntry key) => key == _key && _record.Deadline == Cell.NoDeadline && !_result.Value.IsVisible;

    public void Apply(CallEffects effects)
    {
        // Repair may still bring the hidden key from a node that has yet to publish it.
        _context.Remember(new PendingClear(_record.Partition, _result.Name, new ClearVector(_record.Deleted), _record.Dot.Stamp));
        if (ValueMove.CanMove(_data, _result))
        {
            PublishValue(effects);
        }
        else if (_result.Elements is { IsVisible: true })
        {
            PublishElements(effects);
        }
    }

    private void PublishValue(CallEffects effects)
    {
        Cell survivors = _key.Value.Unhidden().ToCell();
        survivors.Clear(_record.Deleted);
        ValueMove.MoveValue(_data, effects, _result, _key, _record.Dot, _record.Deadline, survivors);
    }

    private void PublishElements(CallEffects effects)
    {
        Dot dot = _record.Dot;
        Cell register = (_key.Elements?.Register ?? default).ToCell();
        if (_record.Deadline != Cell.NoDeadline)
        {
            register.AddDeadline(new CellDeadline(dot.Origin, dot.Stamp, _record.Deadline));
        }

        var built = new VersionVector();
        built.Raise(dot.Origin, _record.Deleted[dot.Origin]);
        MoveElements(_data, effects, _result, _key, new Restamp(built, dot));
        effects.SetRegister(_key, RecordState.From(register));
        foreach ((byte[] suffix, RecordState survivor) in _survivors)
        {
            effects.SetElement(_key, suffix, Join(suffix[0], _key.Elements!.Get(suffix), survivor.Unhidden()));
        }
    }

    private RecordState Join(byte tag, in RecordState published, in RecordState survivor)
    {
        if (published.IsEmpty)
        {
            return survivor;
        }

        // Like any write, it replaces the final removals that its writer has seen.
        Cell cell = survivor.ToCell();
        foreach (CellDot seen in cell.Dots.Where(dot => _record.Deleted.Covers(dot.Dot)).ToArray())
        {
            cell.AddDot(new CellDot(seen.Origin, seen.Stamp, DotState.Dead, default));
        }

        cell.Join(published.ToCell());
        _context.PurgeRule.Prune(cell, _record.Partition);
        RecordState joined = RecordState.From(cell);
        return _data.Types.KindOf(tag) is { Merge: not null } kind && survivor.Payload is not null && joined.Payload is not null
            ? joined.Amended(MergedPayloads.Of(kind, survivor.Visible, published.Visible))
            : joined;
    }
}
