using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>Records that <see cref="PackedElements"/> has no form for lie in the block of their leaf as the store has
/// them: updates, and counters with a base value, a fraction, several origins or a reset. As a <see cref="Cell"/>, each
/// would be seven objects and 600 bytes.</summary>
internal static class EncodedElements
{
    // Together they keep an element within PackedElements.ElementBytesMax.
    private const int SlotsMax = 3;
    private const int SuffixAndPayloadBytesMax = 200;

    [ThreadStatic]
    private static RecordWriter? _writer;

    // A command looks at its element several times. An encoded element is never overwritten, so its place identifies it.
    [ThreadStatic]
    private static (byte[]? Block, int At, RecordState State) _last;

    public static bool CanHold(ReadOnlySpan<byte> suffix, in RecordState state) =>
        state.Cell is { Slots.Count: <= SlotsMax, Deadlines.Count: 0, IsHiding: false } cell &&
        cell.Size == cell.Dots.Count + cell.Slots.Count &&
        (cell.Slots.Count > 0 || cell.Dots is [{ IsUpdate: true }]) && cell.Dots switch
        {
            [] => suffix.Length <= SuffixAndPayloadBytesMax,
            [{ HasPatches: false, Paged: null } dot] => suffix.Length + dot.Payload.Length <= SuffixAndPayloadBytesMax,
            _ => false,
        };

    /// <returns>Valid until the next call on this thread.</returns>
    public static ReadOnlySpan<byte> Encode(in RecordState state)
    {
        RecordWriter writer = _writer ??= new RecordWriter();
        writer.Clear();
        state.Write(writer);
        return writer.Written;
    }

    public static RecordState StateAt(byte[] block, int at)
    {
        ref (byte[]? Block, int At, RecordState State) last = ref _last;
        if (last.Block != block || last.At != at)
        {
            last = (block, at, RecordState.Read(PackedElements.ContentAt(block, at)));
        }

        return last.State;
    }

    /// <summary>Spares the next <see cref="StateAt"/> the decoding of what was just put into a block.</summary>
    public static void Remember(byte[] block, int at, in RecordState state) => _last = (block, at, state);
}
