namespace Marekvs.Modules.Zsets.Geo;

/// <summary>
/// The finest cells between two corners, by their numbers. A search looks only into the window around its shape, which is
/// a small part of the cells that cover it. The bits of one axis compare as they stand, and no cell of a window has a
/// number below that of its first corner or above that of its last.
/// </summary>
/// <param name="First">The cell in the south-west.</param>
/// <param name="Last">The cell in the north-east.</param>
internal readonly record struct GeoWindow(ulong First, ulong Last)
{
    private const ulong Latitude = 0x5555555555555555;
    private const ulong Longitude = ~Latitude;

    // Within so many degrees the bounds of a shape are right to much less than the margin.
    private const double WidthMax = 10;
    private const double LatitudeMax = 80;
    private const double MarginPart = 0.01;
    private const double MarginAtLeast = 1e-5;

    internal bool IsEmpty => !Has(First);

    /// <summary>A window that a shape lies in: all of the map where it is large, or near an edge.</summary>
    internal static GeoWindow Around(GeoShape shape)
    {
        (double west, double south, double east, double north) = shape.Bounds;
        double margin = ((east - west) * MarginPart) + MarginAtLeast;
        var first = new GeoPoint(west - margin, south - margin);
        var last = new GeoPoint(east + margin, north + margin);
        return east - west is >= 0 and < WidthMax && south > -LatitudeMax && north < LatitudeMax &&
            first.IsOnMap && last.Longitude < GeoPoint.LongitudeMax
                ? new GeoWindow(GeoCell.Of(first).Number, GeoCell.Of(last).Number)
                : new GeoWindow(0, ulong.MaxValue);
    }

    /// <summary>The part of it that lies in a cell.</summary>
    internal GeoWindow Within(GeoCell cell)
    {
        (ulong first, ulong last) = (cell.First, cell.Last);
        return new GeoWindow(
            Math.Max(First & Latitude, first & Latitude) | Math.Max(First & Longitude, first & Longitude),
            Math.Min(Last & Latitude, last & Latitude) | Math.Min(Last & Longitude, last & Longitude));
    }

    internal bool Has(ulong number) => Has(number, Latitude) && Has(number, Longitude);

    private bool Has(ulong number, ulong axis) => (First & axis) <= (number & axis) && (number & axis) <= (Last & axis);
}
