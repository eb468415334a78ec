#pragma warning disable MSTESTEXP // A default on the command line could not be combined with a filter of the user.
using Marekvs.Testing;

[assembly: TestFilterProvider<TierFilter>]

namespace Marekvs.Testing;

/// <summary>Leaves out the tests of later tiers, unless <c>--filter</c> selects the tests. Compiled into every test assembly.</summary>
public sealed class TierFilter : ITestFilter
{
    private static readonly bool HasFilter = Environment.GetCommandLineArgs().Any(static word => word.StartsWith("--filter", StringComparison.Ordinal));

    public TestFilterResult Filter(TestFilterContext context) =>
        HasFilter || Tier.Includes(Tier.Selected, context.Categories) ? TestFilterResult.Run : TestFilterResult.Drop;
}
