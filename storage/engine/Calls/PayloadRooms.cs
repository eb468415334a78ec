namespace Marekvs.Storage.Engine;

/// <summary>Reusable arrays for the payloads of packed elements that a call reads or writes. A collection copies such a payload, so
/// only the undo log refers to them.</summary>
internal sealed class PayloadRooms
{
    private const int RoomsMax = 64;

    private readonly byte[]?[] _old = new byte[]?[RoomsMax];
    private readonly byte[] _new = new byte[PackedElements.ElementBytesMax];
    private int _used;

    /// <summary>The record of an element that is about to be replaced or removed. It is valid until <see cref="Clear"/>.</summary>
    public RecordState Read(ElementTree.Position at) =>
        !at.IsValid ? default : at.IsPacked && _used < RoomsMax ? at.ReadState(_old[_used++] ??= new byte[PackedElements.ElementBytesMax]) : at.State;

    /// <summary>Gives a new record its payload. The record must go into its collection before the next call.</summary>
    public void Fill(ref RecordState state, ReadOnlySpan<byte> suffix, ReadOnlySpan<byte> payload)
    {
        state.Length = payload.Length;
        bool isCopied = PackedElements.CanHold(suffix, state);
        if (isCopied)
        {
            payload.CopyTo(_new);
        }

        state.Payload = isCopied ? _new : payload.ToArray();
    }

    /// <summary>The undo log is empty.</summary>
    public void Clear() => _used = 0;
}
