using System.IO.Hashing;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Applies the operations of a redo frame. Applying a file again from its start gives the same result.
/// <code>
/// operation   code u8 | tag u8 | elen varint | element | operands, see Code
/// </code>
/// </summary>
internal static class RedoOperations
{
    private enum Code : byte
    {
        /// <summary>state u8 | PutDeadline u8 | deadline i64, if given | length varint | payload</summary>
        Put = 1,

        /// <summary>The amount.</summary>
        Increment = 2,

        Remove = 3,

        /// <summary>deadline i64, of the key if the tag is 0.</summary>
        SetDeadline = 4,

        /// <summary>fingerprint u64</summary>
        RemoveIfSame = 5,

        /// <summary>deadline i64 of the key</summary>
        PersistIfSame = 6,

        /// <summary>deadline i64 of the key. The operations that follow do not recreate it without that deadline, or after it.</summary>
        KeepLifetime = 7,

        RemoveFinally = 8,

        /// <summary>old deadline i64 | deadline i64 | length varint | payload | 0, or 1 and the counter. Restores an element that has
        /// expired since the command extended its life.</summary>
        Extend = 9,

        /// <summary>stamp u64. Removes an element, or the one with an index entry, unless it was written later.</summary>
        RemoveIfOlder = 10,

        /// <summary>offset u32 | length varint | bytes. Patches the value of the last Put, unless a peer has replaced or removed it.</summary>
        Patch = 11,

        /// <summary>stamp u64 | origin u32. Removes the key's value if it is that write, with whatever patches it has by now.</summary>
        RemoveWrite = 12,

        /// <summary>length varint | payload. Overwrites an element, unless it has been removed.</summary>
        Update = 13,

        /// <summary>stamp u64 | the amount. Increments, unless this node has done so after that stamp.</summary>
        IncrementOnce = 14,

        /// <summary>stamp u64 | origin u32. The patches that follow belong to that write.</summary>
        Target = 15,

        /// <summary>A Patch that only sets bits.</summary>
        PatchBits = 16,

        /// <summary>length varint | payload</summary>
        Amend = 17,
    }

    private enum PutDeadline : byte
    {
        None,
        Kept,
        Given,
    }

    public static RecordKind KindOf(EngineCall call, byte tag) =>
        call.KindOf(tag) ?? throw new RecordFormatException($"no loaded module knows record kind {tag}");

    public static void Apply(ReadOnlySpan<byte> operations, EngineCall call, Key key, ref Dot lastPut)
    {
        var scratch = new RecordWriter();
        long lifetime = Cell.NoDeadline;
        for (var reader = new RecordReader(operations); reader.Remaining > 0;)
        {
            var code = (Code)reader.ReadByte();
            byte tag = reader.ReadByte();
            ReadOnlySpan<byte> element = reader.ReadBytes(reader.ReadLength());
            if (code == Code.KeepLifetime)
            {
                lifetime = reader.ReadInt64();
                if (!key.Exists && call.EndsAtOnce(lifetime))
                {
                    break;
                }

                continue;
            }

            if (tag == 0)
            {
                ApplyToKey(code, reader.ReadInt64(), call, key);
                continue;
            }

            RecordKind kind = KindOf(call, tag);

            bool losesDeadline = lifetime != Cell.NoDeadline && !key.Exists;
            switch (code)
            {
                case Code.Put:
                    ApplyPut(ref reader, call, key, kind, element);
                    lastPut = call.Dot;
                    break;
                case Code.Update:
                    ReadOnlySpan<byte> payload = reader.ReadBytes(reader.ReadLength());
                    if (key.TryGet(kind, element, out _))
                    {
                        key.Put(kind, element, payload);
                    }

                    break;
                case Code.Amend:
                    key.Amend(kind, element, reader.ReadBytes(reader.ReadLength()));
                    break;
                case Code.Patch or Code.PatchBits:
                    call.PatchWrite(
                        key, kind, lastPut, offset: (int)reader.ReadUInt32(), reader.ReadBytes(reader.ReadLength()), setsBits: code == Code.PatchBits);
                    break;
                case Code.Target:
                    lastPut = ReadDot(ref reader);
                    break;
                case Code.RemoveWrite:
                    Dot write = ReadDot(ref reader);
                    if (EngineCall.Find(key)?.Value.Dot == write)
                    {
                        key.Remove(kind, element);
                    }

                    break;
                case Code.Increment:
                    key.Increment(kind, element, CounterSum.Read(ref reader));
                    break;
                case Code.IncrementOnce:
                    (Stamp last, CounterSum amount) = (new Stamp(reader.ReadUInt64()), CounterSum.Read(ref reader));
                    if (call.LastIncrementOf(key, kind, element) <= last)
                    {
                        key.Increment(kind, element, amount);
                    }

                    break;
                case Code.SetDeadline:
                    long deadline = reader.ReadInt64();
                    _ = call.EndsAtOnce(deadline) ? key.Remove(kind, element) : key.SetElementDeadline(kind, element, deadline);
                    break;
                case Code.RemoveIfSame:
                    ulong observed = reader.ReadUInt64();
                    if (key.TryGet(kind, element, out ElementValue value) && FingerprintOf(value, scratch) == observed)
                    {
                        key.Remove(kind, element);
                    }

                    break;
                case Code.RemoveFinally:
                    key.RemoveFinally(kind, element);
                    break;
                case Code.Extend:
                    ApplyExtend(ref reader, call, key, kind, element);
                    break;
                case Code.RemoveIfOlder:
                    ApplyRemoveIfOlder(new Stamp(reader.ReadUInt64()), call, key, kind, element, scratch);
                    break;
                default:
                    key.Remove(kind, element);
                    break;
            }

            if (losesDeadline && key.Exists)
            {
                SetKeyDeadline(call, key, lifetime);
            }
        }
    }

    public static void SetKeyDeadline(EngineCall call, Key key, long deadline) => ApplyToKey(Code.SetDeadline, deadline, call, key);

    private static Dot ReadDot(ref RecordReader reader) => new(new Stamp(reader.ReadUInt64()), new Origin(reader.ReadUInt32()));

    private static void ApplyPut(ref RecordReader reader, EngineCall call, scoped Key key, RecordKind kind, scoped ReadOnlySpan<byte> element)
    {
        (DotState state, PutDeadline mode) = ((DotState)reader.ReadByte(), (PutDeadline)reader.ReadByte());
        long deadline = mode == PutDeadline.Given ? reader.ReadInt64() : Cell.NoDeadline;
        ReadOnlySpan<byte> payload = reader.ReadBytes(reader.ReadLength());
        _ = call.EndsAtOnce(deadline)
            ? key.Remove(kind, element)
            : key.Put(kind, element, payload, new PutOptions(deadline, mode == PutDeadline.Kept, state));
    }

    private static void ApplyExtend(ref RecordReader reader, EngineCall call, scoped Key key, RecordKind kind, scoped ReadOnlySpan<byte> element)
    {
        (long old, long deadline) = (reader.ReadInt64(), reader.ReadInt64());
        ReadOnlySpan<byte> payload = reader.ReadBytes(reader.ReadLength());
        CounterSum? counter = reader.ReadByte() == 0 ? null : CounterSum.Read(ref reader);
        if (call.EndsAtOnce(deadline))
        {
            key.Remove(kind, element);
        }
        else if (!key.SetElementDeadline(kind, element, deadline) && call.EndsAtOnce(old))
        {
            if (counter is null || !payload.IsEmpty)
            {
                key.Put(kind, element, payload, new PutOptions(deadline));
            }

            if (counter is { } amount)
            {
                key.Increment(kind, element, amount);
                key.SetElementDeadline(kind, element, deadline);
            }
        }
    }

    private static void ApplyRemoveIfOlder(Stamp stamp, EngineCall call, Key key, RecordKind order, ReadOnlySpan<byte> name, RecordWriter scratch)
    {
        RecordKind kind = order.Indexed ?? order;
        ReadOnlySpan<byte> element = name[(order.Indexed?.Index!.NameOffset ?? 0)..];
        if (!key.TryGet(kind, element, out ElementValue value))
        {
            return;
        }

        scratch.Clear();
        order.Indexed?.Index!.WriteEntry(element, value, scratch);
        if ((kind == order || scratch.Written.SequenceEqual(name)) && call.Elements.LastWriteOf(EngineCall.Find(key)!, kind, element) <= stamp)
        {
            key.Remove(kind, element);
        }
    }

    private static void ApplyToKey(Code code, long deadline, EngineCall call, Key key)
    {
        if (code == Code.SetDeadline && call.EndsAtOnce(deadline))
        {
            key.Delete();
        }
        else if (key.Exists && (code == Code.SetDeadline || key.Deadline == deadline))
        {
            key.SetDeadline(code == Code.SetDeadline ? deadline : Cell.NoDeadline);
        }
    }

    private static ulong FingerprintOf(in ElementValue value, RecordWriter scratch)
    {
        scratch.Clear();
        scratch.WriteUInt64(value.Dot.Stamp.Value);
        scratch.WriteUInt32(value.Dot.Origin.Value);
        value.CounterWorth.Write(scratch);
        return XxHash3.HashToUInt64(value.Payload, (long)XxHash3.HashToUInt64(scratch.Written));
    }
}
