namespace Marekvs.Testing;

/// <summary>Selects seed ranges, rounds and data sizes by the <see cref="Tier"/> of the run. Assertions are the same for all.</summary>
public static class TestSize
{
    /// <summary>The value for this run.</summary>
    public static T Of<T>(T normal, T whenLong) => Of(normal, normal, whenLong);

    /// <inheritdoc cref="Of{T}(T, T)"/>
    public static T Of<T>(T quick, T integration, T whenLong) => Tier.Selected switch
    {
        Tier.Quick => quick,
        Tier.Integration => integration,
        _ => whenLong,
    };
}
