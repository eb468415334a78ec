using System.IO.Hashing;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Execution;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>
/// Encodes and applies the operations of a redo frame. Applying a file again from its start gives the same result.
/// <code>
/// operation   code u8 | tag u8 | elen varint | element | operands, see Code
/// </code>
/// </summary>
internal sealed class RedoOperations
{
    private readonly RecordWriter _bytes = new(kept: Abstractions.Limits.LargeKeyBytes);
    private readonly RecordWriter _scratch = new();
    private long _recordCost;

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
    }

    private enum PutDeadline : byte
    {
        None,
        Kept,
        Given,
    }

    public ReadOnlySpan<byte> Written => _bytes.Written;

    /// <summary>About the memory that applying them takes.</summary>
    public long Cost => _bytes.Length + _recordCost;

    public static void Apply(ReadOnlySpan<byte> operations, EngineCall call, Key key)
    {
        var scratch = new RecordWriter();
        for (var reader = new RecordReader(operations); reader.Remaining > 0;)
        {
            var code = (Code)reader.ReadByte();
            byte tag = reader.ReadByte();
            ReadOnlySpan<byte> element = reader.ReadBytes(reader.ReadLength());
            if (tag == 0)
            {
                ApplyToKey(code, reader.ReadInt64(), call, key);
                continue;
            }

            RecordKind kind = call.KindOf(tag) ?? throw new RecordFormatException($"no loaded module knows record kind {tag}");
            switch (code)
            {
                case Code.Put:
                    ApplyPut(ref reader, call, key, kind, element);
                    break;
                case Code.Increment:
                    key.Increment(kind, element, CounterSum.Read(ref reader));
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
                default:
                    key.Remove(kind, element);
                    break;
            }
        }
    }

    public void Clear()
    {
        _bytes.Clear();
        _recordCost = 0;
    }

    public void Put(RecordKind kind, ReadOnlySpan<byte> element, ReadOnlySpan<byte> payload, PutOptions options)
    {
        PutDeadline deadline = options.KeepDeadline ? PutDeadline.Kept : options.Deadline == Cell.NoDeadline ? PutDeadline.None : PutDeadline.Given;
        Begin(Code.Put, kind, element).WriteBytes([(byte)options.State, (byte)deadline]);
        if (deadline == PutDeadline.Given)
        {
            _bytes.WriteInt64(options.Deadline);
        }

        _bytes.WriteLength(payload.Length);
        _bytes.WriteBytes(payload);
    }

    public void Increment(RecordKind kind, ReadOnlySpan<byte> element, CounterSum amount) => amount.Write(Begin(Code.Increment, kind, element));

    /// <summary>The removed value is not in the file, but the slice has to load it.</summary>
    public void Remove(RecordKind kind, ReadOnlySpan<byte> element, int valueBytes = 0)
    {
        Begin(Code.Remove, kind, element);
        _recordCost += valueBytes;
    }

    public void SetDeadline(RecordKind? kind, ReadOnlySpan<byte> element, long deadline) => Begin(Code.SetDeadline, kind, element).WriteInt64(deadline);

    public void RemoveIfSame(RecordKind kind, ReadOnlySpan<byte> element, in ElementValue value)
    {
        Begin(Code.RemoveIfSame, kind, element).WriteUInt64(FingerprintOf(value, _scratch));
        _recordCost += value.Payload.Length;
    }

    public void PersistIfSame(long deadline) => Begin(Code.PersistIfSame, kind: null, element: default).WriteInt64(deadline);

    private static void ApplyPut(ref RecordReader reader, EngineCall call, scoped Key key, RecordKind kind, scoped ReadOnlySpan<byte> element)
    {
        (DotState state, PutDeadline mode) = ((DotState)reader.ReadByte(), (PutDeadline)reader.ReadByte());
        long deadline = mode == PutDeadline.Given ? reader.ReadInt64() : Cell.NoDeadline;
        ReadOnlySpan<byte> payload = reader.ReadBytes(reader.ReadLength());
        _ = call.EndsAtOnce(deadline)
            ? key.Remove(kind, element)
            : key.Put(kind, element, payload, new PutOptions(deadline, mode == PutDeadline.Kept, state));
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

    private RecordWriter Begin(Code code, RecordKind? kind, ReadOnlySpan<byte> element)
    {
        _recordCost += LargeKeyLimits.RecordCost;
        _bytes.WriteBytes([(byte)code, kind?.Tag ?? 0]);
        _bytes.WriteLength(element.Length);
        _bytes.WriteBytes(element);
        return _bytes;
    }
}
