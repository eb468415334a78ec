using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Marekvs.Abstractions.Crdt;
using static Marekvs.Storage.Engine.ElementBundle;

namespace Marekvs.Storage.Engine;

/// <summary>The headers of one section of an <see cref="ElementBundle"/>.</summary>
internal sealed class BundleSection
{
    public byte Tag;
    public int First;
    public int End;
    public NumberColumns Numbers;
    public BundleStrings Names;
    public BundleStrings Payloads;
    public Dot? SharedDot;
    private int _parts;

    public int Count => End - First;

    public int NameAt => Has(Hashed) ? 1 + sizeof(uint) : 1;

    public bool HasPayloads => Has(((1 << BundleStrings.PartBits) - 1) << PayloadsShift);

    public bool HasOneDot => Numbers[(int)Column.Age].IsConstant && Numbers[(int)Column.Logical].IsConstant &&
        Numbers[(int)Column.OriginHigh].IsConstant && Numbers[(int)Column.OriginLow].IsConstant;

    public bool Has(int part) => (_parts & part) != 0;

    public void Read(byte[] bundle, ref int at, int first)
    {
        Tag = bundle[at++];
        int rows = (ushort)Varints.Read(bundle, ref at);
        (First, End, _parts) = (first, first + rows, BinaryPrimitives.ReadUInt16LittleEndian(bundle.AsSpan(at)));
        at += sizeof(ushort);
        for (int column = 0; column < Columns; column++)
        {
            Numbers[column] = Has(1 << column) ? new BundleColumn(bundle, ref at, rows) : default;
        }

        Names = new BundleStrings(bundle, ref at, rows, _parts >> NamesShift);
        Payloads = new BundleStrings(bundle, ref at, rows, _parts >> PayloadsShift);
    }

    [InlineArray(Columns)]
    public struct NumberColumns
    {
        private BundleColumn _first;
    }
}
