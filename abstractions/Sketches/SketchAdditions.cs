using System.Buffers.Binary;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Abstractions.Sketches;

/// <summary>The registers that a command raises in a <see cref="HyperLogLog"/>, as a <see cref="StringEdit"/>. They
/// include those that are already as high, since a concurrent delete may remove them.</summary>
/// <remarks>
/// <code>
/// makes dense u8 | n x { register u16 | value u8 }      in order, because the bytes of a sparse sketch depend on it
/// </code>
/// </remarks>
public sealed class SketchAdditions
{
    private const int EntryBytes = 3;

    /// <summary>Beyond so many entries, those that repeat an earlier one are left out.</summary>
    private const int UnfilteredMax = 256;

    private readonly RecordWriter _bytes = new(capacity: 16);
    private byte[]? _highest;

    /// <summary>Starts without additions.</summary>
    /// <param name="makesDense">Whether the sketch becomes dense first.</param>
    public SketchAdditions(bool makesDense = false) => _bytes.WriteByte(makesDense ? (byte)1 : (byte)0);

    /// <summary>Adds an element.</summary>
    /// <param name="element">The element.</param>
    public void Add(ReadOnlySpan<byte> element)
    {
        (int register, byte value) = HyperLogLog.RegisterOf(element);
        Raise(register, value);
    }

    /// <summary>Adds all that other sketches count.</summary>
    /// <param name="registers">Their registers, one byte each.</param>
    public void AddRegisters(ReadOnlySpan<byte> registers)
    {
        for (int i = 0; i < registers.Length; i++)
        {
            Raise(i, registers[i]);
        }
    }

    /// <summary>Makes the edit.</summary>
    /// <param name="result">The writer's sketch after the additions.</param>
    /// <param name="edit">The edit.</param>
    /// <returns>False if that sketch is corrupt, since an edit would not change it.</returns>
    public bool TryGetEdit(scoped HyperLogLogView result, out StringEdit edit)
    {
        edit = StringEdit.AddToSketch(_bytes.Written, result.LastCount);
        return result.IsSound;
    }

    internal static bool IsValid(ReadOnlySpan<byte> bytes)
    {
        bool isValid = bytes is [0 or 1, ..] && bytes.Length % EntryBytes == 1;
        for (int at = 1; isValid && at < bytes.Length; at += EntryBytes)
        {
            isValid = BinaryPrimitives.ReadUInt16LittleEndian(bytes[at..]) < HyperLogLog.Registers &&
                bytes[at + 2] is > 0 and < DenseRegisters.ValueCount;
        }

        return isValid;
    }

    /// <summary>Applies an edit to a sound sketch.</summary>
    internal static void Apply(scoped in StringEdit edit, HyperLogLog sketch)
    {
        if (edit.Data[0] == 1)
        {
            sketch.MakeDense();
        }

        for (int at = 1; at < edit.Data.Length; at += EntryBytes)
        {
            sketch.Raise(BinaryPrimitives.ReadUInt16LittleEndian(edit.Data[at..]), edit.Data[at + 2]);
        }

        // Each node keeps counts at other times, so the writer's is taken.
        sketch.SetLastCount(edit.Number);
    }

    private void Raise(int register, byte value)
    {
        _highest ??= _bytes.Length > UnfilteredMax * EntryBytes ? new byte[HyperLogLog.Registers] : null;
        if (value > (_highest?[register] ?? 0))
        {
            _highest?[register] = value;
            _bytes.WriteUInt16((ushort)register);
            _bytes.WriteByte(value);
        }
    }
}
