using System.Buffers.Binary;

namespace Marekvs.Abstractions.Rdb;

/// <summary>Writes the typed fields of a module's value or auxiliary data.</summary>
public sealed class RdbModuleWriter
{
    private readonly RdbWriter _writer;

    internal RdbModuleWriter(RdbWriter writer) => _writer = writer;

    /// <inheritdoc cref="RdbWriter.OmitsDerivedData"/>
    public bool OmitsDerivedData => _writer.OmitsDerivedData;

    /// <summary>Writes an unsigned integer.</summary>
    /// <param name="value">The number.</param>
    public void WriteUInt64(ulong value)
    {
        Begin(RdbField.Unsigned);
        _writer.WriteLength(value);
    }

    /// <summary>Writes a signed integer. Redis expects the tag of an unsigned one.</summary>
    /// <param name="value">The number.</param>
    public void WriteInt64(long value) => WriteUInt64(unchecked((ulong)value));

    /// <summary>Writes a float.</summary>
    /// <param name="value">The number.</param>
    public void WriteSingle(float value)
    {
        Span<byte> bytes = stackalloc byte[sizeof(float)];
        BinaryPrimitives.WriteSingleLittleEndian(bytes, value);
        Begin(RdbField.Single);
        _writer.WriteBytes(bytes);
    }

    /// <summary>Writes a double.</summary>
    /// <param name="value">The number.</param>
    public void WriteDouble(double value)
    {
        Span<byte> bytes = stackalloc byte[sizeof(double)];
        BinaryPrimitives.WriteDoubleLittleEndian(bytes, value);
        Begin(RdbField.Double);
        _writer.WriteBytes(bytes);
    }

    /// <summary>Writes a string.</summary>
    /// <param name="value">The bytes.</param>
    public void WriteString(ReadOnlySpan<byte> value)
    {
        Begin(RdbField.String);
        _writer.WriteString(value);
    }

    internal void End() => Begin(RdbField.End);

    private void Begin(RdbField field) => _writer.WriteLength((ulong)field);
}
