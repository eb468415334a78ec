using Marekvs.Testing;

namespace Marekvs.Modules.Tests;

/// <summary>Redis 8.8, to compare with where Redis 7.0 lacks a command.</summary>
internal static class Redis8
{
    private const string Variable = "MAREKVS_TEST_REDIS8";

    /// <summary>Starts one; where there is none, the test ends as skipped.</summary>
    internal static RedisServer Start()
    {
        string? program = Environment.GetEnvironmentVariable(Variable);
        if (string.IsNullOrEmpty(program))
        {
            Assert.Inconclusive($"There is no Redis 8.8 to compare with: set {Variable} to the path of its redis-server");
        }

        return new RedisServer(program);
    }
}
