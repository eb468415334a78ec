namespace Marekvs.Testing;

/// <summary>The test categories that decide when a test runs. <c>MAREKVS_TEST_TIER</c> selects a tier, which includes those before it.</summary>
public static class Tier
{
    /// <summary>Runs in <c>dotnet test</c>. It is the default, so only tests that start a process name it.</summary>
    public const string Quick = "quick";

    /// <summary>Runs in <c>.ci/run</c>: it starts processes, needs root or another program, or takes over a second.</summary>
    public const string Integration = "integration";

    /// <summary>Runs in <c>./dev.sh test long</c>.</summary>
    public const string Extended = "long";

    private static readonly string[] InOrder = [Quick, Integration, Extended];

    /// <summary>The tier of this run.</summary>
    public static string Selected { get; } = Environment.GetEnvironmentVariable("MAREKVS_TEST_TIER") switch
    {
        null or "" => Quick,
        string name when InOrder.Contains(name) => name,
        string name => throw new InvalidOperationException($"MAREKVS_TEST_TIER is {name}; use {string.Join(", ", InOrder)}"),
    };

    /// <summary>Whether a test with these categories belongs to a tier. The latest tier among them counts.</summary>
    public static bool Includes(string tier, IEnumerable<string> categories) =>
        categories.All(category => InOrder.IndexOf(category) <= InOrder.IndexOf(tier));
}
