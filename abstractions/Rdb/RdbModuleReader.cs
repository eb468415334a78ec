using System.Buffers.Binary;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Abstractions.Rdb;

/// <summary>Reads the typed fields of a module's value or auxiliary data. A field of another type, or a truncated one, throws
/// <see cref="RecordFormatException"/>.</summary>
public ref struct RdbModuleReader
{
    private RdbReader _reader;

    /// <summary>Reads the ID.</summary>
    /// <param name="data">The ID and the fields.</param>
    public RdbModuleReader(ReadOnlySpan<byte> data)
    {
        _reader = new RdbReader(data);
        Id = _reader.ReadLength();
    }

    /// <summary>The encoding version of the data.</summary>
    public readonly int Version => RdbModuleType.VersionIn(Id);

    /// <summary>The bytes left. Check a count against it before allocating.</summary>
    public readonly int Remaining => _reader.Remaining;

    internal ulong Id { get; }

    /// <summary>Reads an unsigned integer.</summary>
    public ulong ReadUInt64() => ReadTag() is RdbField.Signed or RdbField.Unsigned ? _reader.ReadLength() : throw Unexpected("an integer");

    /// <summary>Reads a signed integer.</summary>
    public long ReadInt64() => unchecked((long)ReadUInt64());

    /// <summary>Reads a float.</summary>
    public float ReadSingle() =>
        ReadTag() == RdbField.Single ? BinaryPrimitives.ReadSingleLittleEndian(_reader.ReadBytes(sizeof(float))) : throw Unexpected("a float");

    /// <summary>Reads a double.</summary>
    public double ReadDouble() =>
        ReadTag() == RdbField.Double ? BinaryPrimitives.ReadDoubleLittleEndian(_reader.ReadBytes(sizeof(double))) : throw Unexpected("a double");

    /// <summary>Reads a string.</summary>
    public ReadOnlySpan<byte> ReadString() => ReadTag() == RdbField.String ? _reader.ReadString() : throw Unexpected("a string");

    internal void End()
    {
        if (ReadTag() != RdbField.End || Remaining > 0)
        {
            throw Unexpected("the end");
        }
    }

    private static RecordFormatException Unexpected(string expected) => new($"expected {expected} in the data of a module");

    private RdbField ReadTag() => (RdbField)_reader.ReadByte();
}
