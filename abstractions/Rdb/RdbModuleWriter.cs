using System.Buffers.Binary;
using Marekvs.Abstractions.Records;

namespace Marekvs.Abstractions.Rdb;

/// <summary>Supplies a part of a long string.</summary>
/// <param name="key">The key that is written.</param>
/// <param name="offset">The position of the part.</param>
/// <param name="part">Receives it, and is filled with zeros before.</param>
public delegate void RdbPartSource(Key key, long offset, Span<byte> part);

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

    /// <summary>Writes a string that may exceed memory.</summary>
    /// <param name="key">Is passed to the source.</param>
    /// <param name="length">Its length.</param>
    /// <param name="source">Is asked for each part twice, because the packed length comes first.</param>
    public void WriteString(Key key, long length, RdbPartSource source)
    {
        ArgumentNullException.ThrowIfNull(source);
        Begin(RdbField.String);
        _writer.WriteString(key, length, source);
    }

    /// <summary>Writes a string that may exceed memory, and whose length is not known.</summary>
    /// <param name="key">Is passed to the producer.</param>
    /// <param name="produce">Gives the parts to a sink, in order. If there are several it runs twice, and must give the same ones.</param>
    public void WriteString(Key key, Action<Key, Action<ReadOnlySpan<byte>>> produce)
    {
        ArgumentNullException.ThrowIfNull(produce);
        Begin(RdbField.String);
        _writer.WriteParts(key, keepsSingle: true, produce);
    }

    internal void End() => Begin(RdbField.End);

    private void Begin(RdbField field) => _writer.WriteLength((ulong)field);
}
