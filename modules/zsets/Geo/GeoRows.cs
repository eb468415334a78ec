using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Modules;
using static Marekvs.Abstractions.Commands.CommandFlags;
using static Marekvs.Abstractions.Commands.CommandRows;
using static Marekvs.Abstractions.Commands.KeyUse;

namespace Marekvs.Modules.Zsets.Geo;

/// <summary>The commands about places.</summary>
internal static class GeoRows
{
    private const string Search =
        "O(N+log(M)) where N is the number of locations in the cells around what is searched and M that of those in it.";

    private static readonly KeySpec ReadsAndStores = KeySpec.One.Used(RO | Access, OW | Update);
    private static readonly KeySpec PointMayStore = ReadsAndStores.AndBehind(6, "STORE", "STOREDIST");
    private static readonly KeySpec MemberMayStore = ReadsAndStores.AndBehind(5, "STORE", "STOREDIST");

    internal static void Add(IModuleRegistry registry) => registry.AddCommands(
        "geo",
        Row("GEOADD", -5, Write | DenyOom, KeySpec.One.Used(RW | Update), GeoMembers.Add, "3.2.0",
            "O(log(N)) for each location added, where N is the number of locations there are.",
            "Adds locations to a sorted set or moves them; creates it when absent.")
            .Plain(AddOptions.IsPlainForPlaces).Blind(AddOptions.IsBlindForPlaces),
        Row("GEODIST", -4, ReadOnly, KeySpec.One, GeoMembers.Distance, "3.2.0", "O(1)",
            "Returns the distance between two locations."),
        Row("GEOHASH", -2, ReadOnly, KeySpec.One, GeoMembers.Hashes, "3.2.0", "O(1) for each location.",
            "Returns the geohash of locations as text."),
        Row("GEOPOS", -2, ReadOnly, KeySpec.One, GeoMembers.Positions, "3.2.0", "O(1) for each location.",
            "Returns the longitude and latitude of locations."),
        Row("GEORADIUS", -6, Write | DenyOom | MovableKeys, PointMayStore, GeoSearches.AroundPoint, "3.2.0", Search,
            "Finds locations within a distance of a point, and returns or stores them.").Plain(),
        Row("GEORADIUSBYMEMBER", -5, Write | DenyOom | MovableKeys, MemberMayStore, GeoSearches.AroundMember, "3.2.0", Search,
            "Finds locations within a distance of another, and returns or stores them.").Plain(),
        Row("GEORADIUSBYMEMBER_RO", -5, ReadOnly, KeySpec.One, GeoSearches.AroundMemberReadOnly, "3.2.10", Search,
            "Finds locations within a distance of another."),
        Row("GEORADIUS_RO", -6, ReadOnly, KeySpec.One, GeoSearches.AroundPointReadOnly, "3.2.10", Search,
            "Finds locations within a distance of a point."),
        Row("GEOSEARCH", -7, ReadOnly, KeySpec.One, GeoSearches.Search, "6.2.0", Search,
            "Finds locations in a circle, a box or a polygon."),
        Row("GEOSEARCHSTORE", -8, Write | DenyOom, KeySpec.Range(1, 2).Used(OW | Update, RO | Access),
            GeoSearches.Store, "6.2.0", Search,
            "Stores the locations in a circle, a box or a polygon.").Plain());
}
