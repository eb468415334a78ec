using Marekvs.Testing;

namespace Marekvs.Modules.Tests;

/// <summary>Redis 8.8, to compare with where Redis 7.0 lacks a command.</summary>
internal static class Redis8
{
    /// <summary>Starts one; where there is none, the test ends as skipped.</summary>
    internal static RedisServer Start() => new(Prerequisites.Redis8);
}
