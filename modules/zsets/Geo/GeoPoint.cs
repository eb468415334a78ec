namespace Marekvs.Modules.Zsets.Geo;

/// <summary>A place on the earth, which is taken for a sphere, in degrees.</summary>
/// <param name="Longitude">Up to 180 east and west.</param>
/// <param name="Latitude">North and south, as far as square maps reach.</param>
internal readonly record struct GeoPoint(double Longitude, double Latitude)
{
    internal const double LongitudeMax = 180;
    internal const double LatitudeMax = 85.05112878;

    private const double EarthRadius = 6372797.560856;
    private const double Radian = Math.PI / 180;

    internal bool IsOnMap => Math.Abs(Longitude) <= LongitudeMax && Math.Abs(Latitude) <= LatitudeMax;

    /// <summary>Degrees of latitude in some metres.</summary>
    internal static double LatitudesIn(double metres) => metres / EarthRadius / Radian;

    /// <summary>Degrees of longitude in some metres at a latitude.</summary>
    internal static double LongitudesIn(double metres, double latitude) =>
        metres / EarthRadius / Math.Cos(latitude * Radian) / Radian;

    /// <summary>Metres along the surface.</summary>
    internal double DistanceTo(GeoPoint other)
    {
        double v = Math.Sin(RadiansBetween(Longitude, other.Longitude) / 2);
        if (v == 0)
        {
            return LatitudeDistanceTo(other);
        }

        double u = Math.Sin(RadiansBetween(Latitude, other.Latitude) / 2);
        double a = (u * u) + (Math.Cos(Latitude * Radian) * Math.Cos(other.Latitude * Radian) * v * v);
        return 2 * EarthRadius * Math.Asin(Math.Sqrt(a));
    }

    /// <summary>Metres to the other's latitude.</summary>
    internal double LatitudeDistanceTo(GeoPoint other) =>
        EarthRadius * Math.Abs(RadiansBetween(Latitude, other.Latitude));

    /// <summary>Converts before subtracting, which rounds as Redis does: STOREDIST exposes every digit.</summary>
    private static double RadiansBetween(double from, double to) => (to * Radian) - (from * Radian);
}
