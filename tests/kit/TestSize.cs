namespace Marekvs.Testing;

/// <summary>Selects seed ranges, rounds and data sizes: small ones by default, large ones with <c>MAREKVS_TEST_LONG=1</c>.
/// Assertions are the same for both.</summary>
public static class TestSize
{
    private static readonly bool IsLong = Environment.GetEnvironmentVariable("MAREKVS_TEST_LONG") == "1";

    /// <summary>The value for this run.</summary>
    public static T Of<T>(T normal, T whenLong) => IsLong ? whenLong : normal;
}
