namespace Marekvs.Modules.Search.Values;

/// <summary>A place on the sphere that Redis's GEO commands use.</summary>
internal readonly record struct GeoPoint(double Longitude, double Latitude)
{
    public const double EarthRadiusMeters = 6372797.560856;

    private const double LatitudeMax = 85.05112878;

    public bool IsValid => Math.Abs(Longitude) <= 180 && Math.Abs(Latitude) <= LatitudeMax;

    /// <summary>Reads "longitude,latitude"; a space may separate them too.</summary>
    public static GeoPoint? Parse(string text) =>
        text.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries) is [string first, string second] &&
        ByteText.TryParseNumber(first, out double longitude) && ByteText.TryParseNumber(second, out double latitude) &&
        new GeoPoint(longitude, latitude) is { IsValid: true } point ? point : null;

    /// <summary>By the haversine formula.</summary>
    public double MetersTo(GeoPoint other)
    {
        double north = Math.Sin(double.DegreesToRadians(other.Latitude - Latitude) / 2);
        double east = Math.Sin(double.DegreesToRadians(other.Longitude - Longitude) / 2);
        double cosines = Math.Cos(double.DegreesToRadians(Latitude)) * Math.Cos(double.DegreesToRadians(other.Latitude));
        return 2 * EarthRadiusMeters * Math.Asin(Math.Min(1, Math.Sqrt((north * north) + (cosines * east * east))));
    }
}
