using Marekvs.Abstractions.Hosting;

namespace Marekvs.Modules.TimeSeries.Samples;

/// <summary>Error replies. Client libraries compare them with Redis's, some of which have no error code.</summary>
internal static class Errors
{
    public const string TooOld = "ERR TSDB: Timestamp is older than retention";

    public const string Duplicate = "ERR TSDB: Error at upsert, update is not supported when DUPLICATE_POLICY is set to BLOCK mode, " +
        "or either current or new value is NaN and DUPLICATE_POLICY is MAX/MIN/SUM";

    public const string NotASeries = "ERR TSDB: the key is not a TSDB key";

    public static QueryException WrongType => new("ERR WRONGTYPE Operation against a key holding the wrong kind of value");

    public static QueryException NoPermission =>
        new("NOPERM TSDB: current user doesn't have read permission to one or more keys that match the specified filter");

    /// <summary>The exception that a handler throws to reply with an error.</summary>
    public static QueryException Of(string message) => new("ERR TSDB: " + message);

    public static QueryException WithoutCode(string message) => new("TSDB: " + message);
}
