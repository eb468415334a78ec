namespace Marekvs.Modules.Zsets.Geo;

/// <summary>What a search looks into.</summary>
internal abstract class GeoShape
{
    /// <summary>From where distances are measured.</summary>
    internal abstract GeoPoint Center { get; }

    /// <summary>Metres from there to the farthest place.</summary>
    internal abstract double Radius { get; }

    /// <summary>All of it lies in this.</summary>
    internal abstract GeoArea Bounds { get; }

    /// <summary>Whether a place lies in it.</summary>
    /// <param name="place">The place.</param>
    /// <param name="distance">Metres from the center, if it does.</param>
    internal abstract bool Has(GeoPoint place, out double distance);

    /// <summary>What lies within some metres of a place, to each side.</summary>
    protected static GeoArea Around(GeoPoint center, double width, double height)
    {
        double y = GeoPoint.LatitudesIn(height);

        // Degrees of longitude are shortest on the side of the pole.
        double x = GeoPoint.LongitudesIn(width, center.Latitude < 0 ? center.Latitude - y : center.Latitude + y);
        return new GeoArea(center.Longitude - x, center.Latitude - y, center.Longitude + x, center.Latitude + y);
    }
}

/// <summary>Places within some metres of one.</summary>
internal sealed class GeoCircle(GeoPoint center, double radius) : GeoShape
{
    internal override GeoPoint Center => center;

    internal override double Radius => radius;

    internal override GeoArea Bounds => Around(center, radius, radius);

    internal override bool Has(GeoPoint place, out double distance) => (distance = center.DistanceTo(place)) <= radius;
}

/// <summary>A box that follows the axes, some metres wide and high.</summary>
internal sealed class GeoBox(GeoPoint center, double width, double height) : GeoShape
{
    internal override GeoPoint Center => center;

    internal override double Radius => Math.Sqrt((width / 2 * (width / 2)) + (height / 2 * (height / 2)));

    internal override GeoArea Bounds => Around(center, width / 2, height / 2);

    internal override bool Has(GeoPoint place, out double distance)
    {
        bool isInside = place.LatitudeDistanceTo(center) <= height / 2 &&
            place.DistanceTo(new GeoPoint(center.Longitude, place.Latitude)) <= width / 2;
        distance = isInside ? center.DistanceTo(place) : 0;
        return isInside;
    }
}

/// <summary>What lies between places, as on a map.</summary>
internal sealed class GeoPolygon : GeoShape
{
    private readonly GeoPoint[] _corners;
    private readonly GeoPoint _measuredFrom;

    /// <summary>Makes one.</summary>
    /// <param name="corners">Each is joined to the next, and the last to the first.</param>
    internal GeoPolygon(GeoPoint[] corners)
    {
        _corners = corners;
        _measuredFrom = CentroidOf(corners);
        Center = new GeoPoint(corners.Average(corner => corner.Longitude), corners.Average(corner => corner.Latitude));
        Bounds = new GeoArea(
            corners.Min(corner => corner.Longitude), corners.Min(corner => corner.Latitude),
            corners.Max(corner => corner.Longitude), corners.Max(corner => corner.Latitude));
        Radius = corners.Max(Center.DistanceTo);
    }

    internal override GeoPoint Center { get; }

    internal override double Radius { get; }

    internal override GeoArea Bounds { get; }

    internal override bool Has(GeoPoint place, out double distance)
    {
        // A line from the place to the east crosses the border an odd number of times.
        bool isInside = false;
        GeoPoint from = _corners[^1];
        foreach (GeoPoint to in _corners)
        {
            if ((from.Latitude > place.Latitude) != (to.Latitude > place.Latitude) &&
                place.Longitude < from.Longitude + ((to.Longitude - from.Longitude) *
                    (place.Latitude - from.Latitude) / (to.Latitude - from.Latitude)))
            {
                isInside = !isInside;
            }

            from = to;
        }

        distance = isInside ? _measuredFrom.DistanceTo(place) : 0;
        return isInside;
    }

    /// <summary>The place above the mean of the corners in space. It may lie far outside, so no search begins there.</summary>
    private static GeoPoint CentroidOf(GeoPoint[] corners)
    {
        (double x, double y, double z) = (0, 0, 0);
        foreach (GeoPoint corner in corners)
        {
            (double east, double ahead) = Math.SinCos(double.DegreesToRadians(corner.Longitude));
            (double up, double across) = Math.SinCos(double.DegreesToRadians(corner.Latitude));
            (x, y, z) = (x + (across * ahead), y + (across * east), z + up);
        }

        return new GeoPoint(double.RadiansToDegrees(Math.Atan2(y, x)), double.RadiansToDegrees(Math.Atan2(z, double.Hypot(x, y))));
    }
}
