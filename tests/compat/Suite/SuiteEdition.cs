namespace Marekvs.Compat.Suite;

/// <summary>The suite of one version of Redis.</summary>
/// <param name="Version">What <c>fetch-suite.sh</c> is asked for.</param>
/// <param name="Exceptions">The file of the tests that are known not to pass.</param>
/// <param name="Preludes">Files of Tcl that are sent ahead of a unit.</param>
/// <param name="Units">The units whose subject the node has.</param>
internal sealed record SuiteEdition(
    string Version, string Exceptions, IReadOnlyList<string> Preludes, IReadOnlyList<string> Units)
{
    /// <summary>Always the same, so that tests may rely on it.</summary>
    public static SuiteEdition Pinned { get; } = new("7.0.15", "exceptions.tsv", ["blocks.tcl", "old-words.tcl"],
    [
        "dump", "auth", "protocol", "keyspace", "scan", "info", "type/string", "type/incr", "type/list", "type/list-2",
        "type/list-3", "type/set", "type/zset", "type/hash", "type/stream", "type/stream-cgroups", "sort", "hyperloglog",
        "expire", "other", "multi", "acl", "acl-v2", "latency-monitor", "pubsub", "pubsubshard", "slowlog",
        "introspection", "introspection-2", "limits", "querybuf", "tracking", "scripting", "functions", "bitops",
        "bitfield", "geo",
    ]);

    /// <summary>The newest that Debian has, testing and unstable included.</summary>
    public static SuiteEdition Newest { get; } = new("newest", "exceptions-newest.tsv", ["blocks.tcl"],
        [.. Pinned.Units, "type/hash-field-expire", "info-command", "pause", "quit"]);
}
