namespace Marekvs.Abstractions.Modules;

/// <summary>What a stream remembers of its producers unless XCFGSET says otherwise. The host sets it, the module of
/// streams asks for it.</summary>
public sealed class IdempotencyDefaults
{
    /// <summary>How long an idempotent id is remembered (<c>stream-idmp-duration</c>).</summary>
    public int Seconds { get; set; } = 100;

    /// <summary>How many are remembered of each producer (<c>stream-idmp-maxsize</c>).</summary>
    public int IdsMax { get; set; } = 100;
}
