using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Execution;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>Lets a sliced command read long values in parts. All parts of a value come from one write, or the handler starts over.</summary>
/// <remarks>Patches of peers do not restart it, because a command on a busy bitmap would never finish.</remarks>
internal abstract class SlicedValueReads(SliceServices services, SliceRunner slices, int[] spaces, Random random)
    : SlicedReads(services, slices, spaces, random)
{
    // What each key held when it was first asked for; null if that was no long value.
    private readonly Dictionary<byte[], LongValue?> _values = new(SuffixComparer.Instance);

    public override Key OpenToRead(ReadOnlySpan<byte> name) =>
        _values.Count > 0 && _values.GetValueOrDefault(StoredNameOf(name)) is { } value ? new Key(this, name, value.Handle) : Open(name);

    public override int PagedLength(Key key, RecordKind kind) => kind == Services.Data.Types.Single?.Kind ? LongValueOf(key)?.Length ?? 0 : 0;

    public override ReadOnlySpan<byte> ReadPart(Key key, RecordKind kind, int offset, int limit)
    {
        if (kind != Services.Data.Types.Single?.Kind || LongValueOf(key) is not { } value)
        {
            return base.ReadPart(key, kind, offset, limit);
        }

        int count = Math.Min(limit - offset, Limits.ValuePartBytes);
        if (value.Whole is { } whole)
        {
            return whole.AsSpan(offset, count);
        }

        byte[] part = new byte[count];
        return Read(key, (_, live) => TryFill(part, live, kind, value.Dot, offset)) ? part : throw new KeyVanishedException();
    }

    /// <returns>Null if the key has no value, a short one or a counter.</returns>
    protected LongValue? LongValueOf(Key key)
    {
        SlicedKey handle = HandleOf(key);
        bool isKnown = _values.TryGetValue(handle.Name, out LongValue? known);
        if (known is not null)
        {
            return known;
        }

        LongValue? found = Read(key, (_, live) => EngineCall.Find(live) is { Value: { Length: > Limits.ValuePartBytes, HasCounter: false } value }
            ? new LongValue(handle, value.Dot, value.Length, value.Paged is null ? value.Payload : null)
            : null);
        return _values[handle.Name] = isKnown && found is not null ? throw new KeyVanishedException() : found;
    }

    /// <returns>False if the key holds another write. After a miss the slice runs again, so its result does not matter.</returns>
    private static bool TryFill(Span<byte> part, Key live, RecordKind kind, Dot write, int offset)
    {
        if (EngineCall.Find(live)?.Value.Dot != write)
        {
            return false;
        }

        for (ReadOnlySpan<byte> page; !part.IsEmpty && !(page = live.ReadPart(kind, offset, offset + part.Length)).IsEmpty; offset += page.Length)
        {
            page.CopyTo(part);
            part = part[page.Length..];
        }

        return part.IsEmpty;
    }

    /// <param name="Handle">Its key.</param>
    /// <param name="Dot">The write that made it.</param>
    /// <param name="Length">Its length.</param>
    /// <param name="Whole">Its bytes, if they are in memory. They are kept, because a remote key, or one in the format without pages,
    /// would be loaded again for each part.</param>
    protected sealed record LongValue(KeyHandle Handle, Dot Dot, int Length, byte[]? Whole);
}
