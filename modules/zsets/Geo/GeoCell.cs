namespace Marekvs.Modules.Zsets.Geo;

/// <summary>
/// A cell of the map: at each step every cell is cut in two along both axes, and a bit for each axis tells the half.
/// The bits of the two take turns, so cells near each other have numbers near each other, mostly. The number of a cell of
/// the finest step is the score of a member of a sorted set.
/// </summary>
/// <param name="Number">The bits; that of the latitude is the lowest.</param>
/// <param name="Step">How often the map was cut.</param>
internal readonly record struct GeoCell(ulong Number, int Step)
{
    internal const int StepMax = 26;

    private const string Alphabet = "0123456789bcdefghjkmnpqrstuvwxyz";

    /// <summary>Characters in the name of a place. The last tells nothing: the cells here are a little too large for
    /// it.</summary>
    private const int TextLength = 11;

    private const int BitsInCharacter = 5;

    /// <summary>The cell that a place lies in.</summary>
    internal static GeoCell Of(GeoPoint place, int step = StepMax, double latitudeMax = GeoPoint.LatitudeMax)
    {
        double y = (place.Latitude + latitudeMax) / (latitudeMax + latitudeMax);
        double x = (place.Longitude + GeoPoint.LongitudeMax) / (GeoPoint.LongitudeMax + GeoPoint.LongitudeMax);
        return new GeoCell(Spread((uint)(y * (1UL << step))) | (Spread((uint)(x * (1UL << step))) << 1), step);
    }

    /// <summary>The cell that a score names.</summary>
    internal static GeoCell Of(double score) => new(unchecked((ulong)(long)score), StepMax);

    /// <summary>The number as a score.</summary>
    internal double Score => Number;

    /// <summary>The number of the first of the finest cells in this one.</summary>
    internal ulong First => Number << (2 * (StepMax - Step));

    /// <summary>That of the last.</summary>
    internal ulong Last => ((Number + 1) << (2 * (StepMax - Step))) - 1;

    internal GeoArea Area
    {
        get
        {
            uint y = Gather(Number);
            uint x = Gather(Number >> 1);
            return new GeoArea(
                At(x, GeoPoint.LongitudeMax), At(y, GeoPoint.LatitudeMax),
                At(x + 1, GeoPoint.LongitudeMax), At(y + 1, GeoPoint.LatitudeMax));
        }
    }

    /// <summary>The middle.</summary>
    internal GeoPoint Center
    {
        get
        {
            GeoArea area = Area;
            return new GeoPoint(
                Math.Clamp((area.West + area.East) / 2, -GeoPoint.LongitudeMax, GeoPoint.LongitudeMax),
                Math.Clamp((area.South + area.North) / 2, -GeoPoint.LatitudeMax, GeoPoint.LatitudeMax));
        }
    }

    /// <summary>The name of a place that others use, who cut the whole globe.</summary>
    internal static byte[] TextOf(GeoPoint place)
    {
        ulong number = Of(place, latitudeMax: 90).Number;
        byte[] text = new byte[TextLength];
        for (int i = 0; i < TextLength; i++)
        {
            int shift = (2 * StepMax) - ((i + 1) * BitsInCharacter);
            text[i] = (byte)Alphabet[shift < 0 ? 0 : (int)((number >> shift) & 0x1F)];
        }

        return text;
    }

    /// <summary>The cell some cells further east and north; the map is round in both directions. Places on its last
    /// edge lie in cells of their own, behind the others.</summary>
    internal GeoCell Beside(int east, int north) =>
        new(Spread(Moved(Gather(Number), north)) | (Spread(Moved(Gather(Number >> 1), east)) << 1), Step);

    private uint Moved(uint index, int by) => by == 0 ? index : (uint)(index + by) & (uint)((1UL << Step) - 1);

    private double At(uint index, double max) => -max + (index * 1.0 / (1UL << Step) * (max + max));

    /// <summary>Puts a zero in front of each bit.</summary>
    private static ulong Spread(uint bits)
    {
        ulong spread = bits;
        spread = (spread | (spread << 16)) & 0x0000FFFF0000FFFF;
        spread = (spread | (spread << 8)) & 0x00FF00FF00FF00FF;
        spread = (spread | (spread << 4)) & 0x0F0F0F0F0F0F0F0F;
        spread = (spread | (spread << 2)) & 0x3333333333333333;
        return (spread | (spread << 1)) & 0x5555555555555555;
    }

    /// <summary>Takes every second bit.</summary>
    private static uint Gather(ulong spread)
    {
        ulong bits = spread & 0x5555555555555555;
        bits = (bits | (bits >> 1)) & 0x3333333333333333;
        bits = (bits | (bits >> 2)) & 0x0F0F0F0F0F0F0F0F;
        bits = (bits | (bits >> 4)) & 0x00FF00FF00FF00FF;
        bits = (bits | (bits >> 8)) & 0x0000FFFF0000FFFF;
        return (uint)(bits | (bits >> 16));
    }
}

/// <summary>What lies between two longitudes and two latitudes.</summary>
internal readonly record struct GeoArea(double West, double South, double East, double North);
