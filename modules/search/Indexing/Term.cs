using System.Buffers.Binary;
using System.Globalization;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Indexing;

/// <summary>What a posting list is for.</summary>
/// <param name="List">The number of a tag, numeric or geo field, or one of the constants.</param>
/// <param name="Text">A byte string; that of a number or place sorts like it.</param>
internal readonly record struct Term(int List, string Text)
{
    /// <summary>The words of all text fields.</summary>
    public const int Words = 0xFFFF;

    /// <summary>Their stems, where those differ.</summary>
    public const int Stems = 0xFFFE;

    /// <summary>Their phonetic keys.</summary>
    public const int Sounds = 0xFFFD;

    private const int Marks = 0xFFFC;
    private const int BandsPerDegree = 20;
    private const ulong SignBit = 1UL << 63;

    public static Term AllDocuments => new(Marks, "");

    public static Term Missing(FieldDefinition field) => new(Marks, string.Create(CultureInfo.InvariantCulture, $"m{field.Number}"));

    public static Term EmptyText(FieldDefinition field) => new(Marks, string.Create(CultureInfo.InvariantCulture, $"e{field.Number}"));

    public static string Of(double number)
    {
        Span<byte> bytes = stackalloc byte[sizeof(double)];
        BinaryPrimitives.WriteDoubleBigEndian(bytes, number == 0 ? 0 : number);
        ulong bits = BinaryPrimitives.ReadUInt64BigEndian(bytes);
        return ByteText.Of(IndexKeys.Of(bits >= SignBit ? ~bits : bits | SignBit));
    }

    public static double NumberIn(string text)
    {
        ulong bits = BinaryPrimitives.ReadUInt64BigEndian(text.ToBytes());
        return BinaryPrimitives.ReadDoubleBigEndian(IndexKeys.Of(bits >= SignBit ? bits ^ SignBit : ~bits));
    }

    /// <summary>Places sort by a band of latitudes, and within it by longitude. So a circle is one range in each of its bands.</summary>
    public static string Of(GeoPoint point) => Band(BandOf(point.Latitude)) + Of(point.Longitude) + Of(point.Latitude);

    public static GeoPoint PointIn(string text) => new(NumberIn(text[2..10]), NumberIn(text[10..]));

    public static int BandOf(double latitude) => (int)((Math.Clamp(latitude, -90, 90) + 90) * BandsPerDegree);

    public static string Band(int band) => ByteText.Of([(byte)(band >> 8), (byte)band]);

    /// <summary>The terms of one value of a tag, numeric or geo field.</summary>
    public static IEnumerable<string> Of(FieldDefinition field, Value value) => field.Type switch
    {
        FieldType.Numeric => [Of(value.Number!.Value)],
        FieldType.Geo => [Of(GeoPoint.Parse(value.Text!)!.Value)],
        _ => (field.Separator is { } separator ? value.Text!.Split(separator) : [value.Text!])
            .Select(tag => field.NormalizeTag(ByteText.TrimSpace(tag))).Where(tag => tag.Length > 0 || field.Has(FieldOptions.IndexEmpty)),
    };
}
