using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>Journals and applies the parts and patches of large values that repair brings. The key is locked, and in memory or absent.</summary>
internal sealed class ValuePartJoins(
    KeyspaceData data, CausalContext context, JournalLog journal, RecordJoins joins, ChangeCommit commit, MemoryWaits waits)
{
    private readonly RecordWriter _body = new();

    /// <summary>A part of a value that is here becomes a patch. Any other is kept for the summary, unless its value has been deleted.</summary>
    /// <returns>False when the journal cannot take it.</returns>
    public bool TryJoin(ushort partition, ReadOnlySpan<byte> name, ReadOnlySpan<byte> record)
    {
        ValuePart part = LargeValueRecord.ReadPart(record);
        KeyEntry? entry = data.ShardOf(partition).Find(data.HashOf(name), name);
        if (entry is not null && entry.Value.TryGetLive(part.Dot, out CellDot live))
        {
            return TryPatch(entry, live, part.ToPatch());
        }

        if (context.IsApplied(partition, part.Dot) || !joins.LargeValues.Continues(entry, part))
        {
            return true;
        }

        _body.Clear();
        int token = JournalEntry.BeginRecord(_body, partition, name, LargeValueRecord.Tag, default);
        _body.WriteBytes(record);
        entry ??= data.Resident.GetOrAdd(partition, name);
        return TryCommit(token, entry, ChangeCause.Upkeep, () => joins.LargeValues.Add(entry, part));
    }

    /// <summary>Applies the patches in a peer's record to paged values in place, or the join of the records would load those.</summary>
    /// <returns>False when the journal cannot take one.</returns>
    public bool TryJoinPatches(KeyEntry? entry, ReadOnlySpan<byte> record) =>
        entry is not { Value.HasPages: true } || record.IsEmpty || CellCodec.TryReadSimple(record, out _, out _, out _) ||
        CellCodec.Read(LargeValueRecord.CellIn(record)).Dots.All(dot => !entry.Value.TryGetLive(dot.Dot, out CellDot live) || TryPatch(entry, live, dot.Patch));

    private bool TryPatch(KeyEntry entry, CellDot value, Patch? offered)
    {
        if (offered?.MissingFrom(value) is not { } patch)
        {
            return true;
        }

        byte tag = data.Types.Single!.Kind.Tag;
        _body.Clear();
        int token = JournalEntry.BeginRecord(_body, entry.Partition, entry.Name, tag, default);
        CellCodec.WritePatch(_body, value.Dot, patch);
        return TryCommit(token, entry, ChangeCause.Peer, () =>
        {
            joins.Effects.PatchValue(entry, tag, value, patch);
            TransactionTracking.AddRepaired(context, entry, entry.Value);
        });
    }

    private bool TryCommit(int token, KeyEntry entry, ChangeCause cause, Action apply)
    {
        JournalEntry.EndRecord(_body, token);
        bool usesReserve = !context.Presence.IsWhole(entry.Partition) && journal.LendsReserveToCache;
        if (journal.TryAppend(_body.Written, 1, Stamp.Zero, Stamp.Zero, default, usesReserve: usesReserve) < 0)
        {
            return false;
        }

        try
        {
            apply();
            commit.Conclude(joins.Effects, cause);
        }
        catch (OutOfMemoryException e)
        {
            RecordJoins.Abort(e);
        }

        waits.NoteJoined(data.ShardOf(entry.Partition));
        return true;
    }
}
