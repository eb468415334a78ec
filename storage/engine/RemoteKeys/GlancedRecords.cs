using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>Writes and checks the answers to glances, on any thread. Packed keys stay packed, and no disk or script is waited for.
/// </summary>
internal sealed class GlancedRecords(KeyspaceData data, CausalContext context)
{
    private const int LockSpins = 20;

    /// <summary>See <see cref="Abstractions.Cluster.IKeyCopies.ReadGlanced"/>.</summary>
    public Stamp? Read(ReadOnlySpan<byte> name, bool isReplaced, Origin asker, RecordWriter record)
    {
        KeyIdentity key = data.Identify(name);
        Shard shard = data.ShardOf(key.Partition);
        if (!TryEnter(shard))
        {
            return null;
        }

        try
        {
            return context.Presence.IsHere(key.Partition) && !data.Unswept.IsStale(shard, key.Hash, name) &&
                TryFind(shard, key, out RecordState state, out ReadOnlySpan<byte> value) &&
                (state.IsEmpty || TryWrite(key.Partition, state, value, isReplaced, record))
                ? context.Applied.In(key.Partition, asker)
                : null;
        }
        finally
        {
            shard.Lock.Exit();
        }
    }

    /// <summary>See <see cref="Abstractions.Cluster.IKeyCopies.AdmitGlanced"/>.</summary>
    public bool Admit(ReadOnlySpan<byte> record)
    {
        Stamp newest = RecordCheck.Delta(data.Types, context.Origins, data.Types.Single!.Kind.Tag, element: default, record);
        if (newest > context.Clock.Last && newest <= context.LatestAcceptable)
        {
            context.Clock.Observe(newest);
        }

        return newest <= context.Clock.Last;
    }

    /// <summary>Whether a key is held, and only the store may tell of it.</summary>
    public bool IsCold(byte[] name)
    {
        KeyIdentity key = data.Identify(name);
        Shard shard = data.ShardOf(key.Partition);
        if (!context.Presence.IsHere(key.Partition) || !TryEnter(shard))
        {
            return false;
        }

        try
        {
            return shard.IsCold(key.Hash, name);
        }
        finally
        {
            shard.Lock.Exit();
        }
    }

    private static bool TryEnter(Shard shard)
    {
        for (int spins = 0; !shard.Lock.TryEnter(); spins++)
        {
            if (spins == LockSpins)
            {
                return false;
            }

            Thread.SpinWait(spins);
        }

        return true;
    }

    /// <returns>False when memory does not tell, or the key is more than a value.</returns>
    private static bool TryFind(Shard shard, scoped in KeyIdentity key, out RecordState state, out ReadOnlySpan<byte> value)
    {
        state = default;
        value = default;
        if (shard.Table.Find(key.Hash, key.Name) is { } entry)
        {
            entry.IsUsed = true;
            state = entry.Value;
            value = state.HasPages || state.HasEdits ? default : state.Visible;
            return entry is { Elements: null or { IsBlank: true }, Value: { IsHiding: false, HasPages: false, HasEdits: false } };
        }

        if (shard.Table.FindBlock(key.Hash, key.Name) is not (not 0 and uint block))
        {
            return !shard.MayHaveCold(key.Hash, key.Name);
        }

        Span<byte> bytes = shard.Blocks.At(block);
        if (KeyBlock.HasElements(bytes))
        {
            return false;
        }

        KeyBlock.SetUsed(bytes, isUsed: true);
        state = KeyBlock.ReadValue(bytes, out value);
        return true;
    }

    private bool TryWrite(ushort partition, in RecordState state, ReadOnlySpan<byte> value, bool isReplaced, RecordWriter record)
    {
        value = isReplaced ? default : value;
        long length = state.Cell?.Dots.Sum(static dot => (long)dot.Payload.Length) ?? value.Length;
        if (length > Limits.GlancedBytesMax || state.Patched is not null || state.HasEdits || !(isReplaced || IsStable(partition, state)))
        {
            return false;
        }

        if (!state.IsPlain)
        {
            state.Write(record);
        }
        else if (state.Deadline == Cell.NoDeadline || state.DeadlineStamp == state.Stamp)
        {
            CellCodec.WriteSimple(record, state.Dot, state.Deadline, value);
        }
        else
        {
            (state with { Payload = value.ToArray(), Length = value.Length }).Write(record);
        }

        return true;
    }

    /// <summary>The reader's node remembers nothing. So it is shown only what all owners have: whichever it asks next, it
    /// finds no less, and a DEL removes what was read.</summary>
    private bool IsStable(ushort partition, in RecordState state) =>
        (state.Cell is { } cell ? RecordCheck.NewestOf(cell) : Stamp.Max(state.Stamp, state.DeadlineStamp)) <=
        context.Cluster.StableThrough(partition, context.Clock.Last);
}
