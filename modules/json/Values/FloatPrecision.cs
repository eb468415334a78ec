using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Modules.Json.Values;

/// <summary>The floating-point types of <c>JSON.SET ... FPHA</c>. Values are rounded to them, and stored as doubles.</summary>
internal static class FloatPrecision
{
    private static readonly string[] Formats = ["E0", "E1", "E2", "E3", "E4"];

    public static Func<double, double> Named(ReadOnlySpan<byte> name) =>
        Ascii.EqualsIgnoreCase(name, "FP64"u8) ? static value => value
        : Ascii.EqualsIgnoreCase(name, "FP32"u8) ? static value => Widen((float)value)
        : Ascii.EqualsIgnoreCase(name, "FP16"u8) ? static value => Shortest(value, static value => (float)(Half)value)
        : Ascii.EqualsIgnoreCase(name, "BF16"u8) ? static value => Shortest(value, static value => RoundToBFloat((float)value))
        : throw new JsonCommandException("ERR invalid FPHA type: use FP16, BF16, FP32 or FP64");

    /// <summary>The double that prints like a float: 0.1, not 0.10000000149011612.</summary>
    public static double Widen(float value) => double.Parse(value.ToString("R", CultureInfo.InvariantCulture), CultureInfo.InvariantCulture);

    /// <summary>Rounds the elements of every array that has only numbers, and a float among them.</summary>
    public static void Apply(ReadOnlyMemory<byte> value, Func<double, double> round, RecordWriter writer)
    {
        if (!Packed.IsContainer(value.Span))
        {
            writer.WriteBytes(value.Span);
            return;
        }

        JsonType type = Packed.TypeOf(value.Span);
        bool isVector = type == JsonType.Array && IsVector(value);
        int start = Packed.BeginContainer(writer, type);
        for (var children = new PackedChildren(value); children.MoveNext();)
        {
            if (type == JsonType.Object)
            {
                Packed.WriteString(writer, children.Name.Span);
            }

            if (!isVector)
            {
                Apply(children.Value, round, writer);
                continue;
            }

            var rounded = JsonNumber.Of(round(JsonNumber.Read(children.Value.Span).Float));
            (rounded.IsStorable ? rounded : throw new JsonCommandException("ERR value out of range for the FPHA type")).Write(writer);
        }

        Packed.EndContainer(writer, start);
    }

    /// <summary>The number with the fewest digits that a type of 16 bits rounds like another.</summary>
    private static double Shortest(double value, Func<double, float> round)
    {
        float rounded = round(value);
        return Formats.Select(format => double.Parse(rounded.ToString(format, CultureInfo.InvariantCulture), CultureInfo.InvariantCulture))
            .FirstOrDefault(shorter => round(shorter) == rounded, rounded);
    }

    private static bool IsVector(ReadOnlyMemory<byte> array)
    {
        bool hasFloat = false;
        for (var children = new PackedChildren(array); children.MoveNext();)
        {
            JsonType type = Packed.TypeOf(children.Value.Span);
            if (type is not (JsonType.Integer or JsonType.Float))
            {
                return false;
            }

            hasFloat |= type == JsonType.Float;
        }

        return hasFloat;
    }

    /// <summary>Keeps the upper 16 bits, rounding ties to even.</summary>
    private static float RoundToBFloat(float value)
    {
        uint bits = Unsafe.BitCast<float, uint>(value);
        return Unsafe.BitCast<uint, float>((bits + 0x7FFF + ((bits >> 16) & 1)) & 0xFFFF0000);
    }
}
