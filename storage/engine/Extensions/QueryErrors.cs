using Marekvs.Abstractions.Hosting;

namespace Marekvs.Storage.Engine;

internal static class QueryErrors
{
    public static QueryException NotOpen => new("LOADING the data is not open");

    public static QueryException NotHeld => new("TRYAGAIN a partition of the query is not on this node");

    public static QueryException WasReset => new("TRYAGAIN a partition of the query was flushed, has moved or is being rebuilt");

    public static QueryException Unavailable => new("CLUSTERDOWN no node answers for a part of the keys");
}
