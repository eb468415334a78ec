using Marekvs.Modules.Search.Indexing;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Queries;

/// <summary>Makes the nodes for ranges of numbers and circles of places.</summary>
internal static class Ranges
{
    /// <summary>A circle with more bands is read as one range.</summary>
    private const int BandsMax = 128;

    /// <param name="field">A numeric field.</param>
    /// <param name="from">A number, after a parenthesis if it is excluded.</param>
    /// <param name="to">Likewise.</param>
    public static QueryNode Numeric(FieldDefinition field, string from, string to)
    {
        ((double min, bool hasMin), (double max, bool hasMax)) = (Bound(from), Bound(to));
        (string first, string last) = (Term.Of(min), Term.Of(max));
        return min > max || field.Has(FieldOptions.NoIndex) ? new NoneNode() : new RangeNode(
            field, [(first, last)], term => string.CompareOrdinal(term, first) >= (hasMin ? 0 : 1) && string.CompareOrdinal(term, last) <= (hasMax ? 0 : -1),
            $"NUMERIC {{{Value.Format(min)} {(hasMin ? "<=" : "<")} @{field.Name} {(hasMax ? "<=" : "<")} {Value.Format(max)}}}");
    }

    public static QueryNode Geo(FieldDefinition field, string longitude, string latitude, string radius, string unit)
    {
        GeoPoint center = GeoPoint.Parse($"{longitude},{latitude}") ?? throw Errors.Of("Invalid GeoFilter lat/lon");
        double meters = Arguments.ParseNumber(radius, "the radius") * unit.ToUpperInvariant() switch
        {
            "M" => 1,
            "KM" => 1000,
            "MI" => 1609.34,
            "FT" => 0.3048,
            _ => throw Errors.Of("Invalid GeoFilter unit: expected m, km, mi or ft"),
        };
        return field.Has(FieldOptions.NoIndex) ? new NoneNode() : new RangeNode(
            field, BandsOf(center, meters), term => center.MetersTo(Term.PointIn(term)) <= meters, $"GEO {field.Name}:{{{longitude},{latitude} --> {radius} {unit}}}");
    }

    private static (double Number, bool IsIncluded) Bound(string text) => ByteText.TryParseNumber(text.StartsWith('(') ? text[1..] : text, out double number)
        ? (number, !text.StartsWith('('))
        : throw Errors.Of($"Bad numeric range: `{Errors.Shown(text)}` is not a number");

    private static List<(string, string)> BandsOf(GeoPoint center, double meters)
    {
        // A little more, against rounding.
        double angle = (meters / GeoPoint.EarthRadiusMeters) + 1e-9;
        double height = double.RadiansToDegrees(angle);
        (int first, int last) = (Term.BandOf(center.Latitude - height), Term.BandOf(center.Latitude + height));
        double width = double.RadiansToDegrees(Math.Asin(Math.Sin(angle) / Math.Cos(double.DegreesToRadians(center.Latitude))));
        bool wraps = Math.Abs(center.Latitude) + height >= 90 || Math.Abs(center.Longitude) + width >= 180;
        return wraps || last - first >= BandsMax
            ? [(Term.Band(first), Term.Band(last))]
            : [.. Enumerable.Range(first, last - first + 1).Select(Term.Band).Select(band => (band + Term.Of(center.Longitude - width), band + Term.Of(center.Longitude + width)))];
    }
}
