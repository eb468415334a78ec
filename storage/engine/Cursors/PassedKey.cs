namespace Marekvs.Storage.Engine;

/// <summary>A key of a <see cref="PartitionPass"/>.</summary>
/// <param name="Name">Its name.</param>
internal readonly record struct PassedKey(byte[] Name)
{
    /// <summary>Its <see cref="HeadRow"/>, valid until the next key is asked for; empty if memory is ahead of the store.</summary>
    public ReadOnlyMemory<byte> Head { get; init; }

    /// <summary>See <see cref="Shard.StoreVersion"/>; of a time before the row was read.</summary>
    public long StoreVersion { get; init; }

    /// <summary>What the row holds.</summary>
    public PassedRows Form => Head.IsEmpty ? PassedRows.None : HeadRow.Read(Head.Span) switch
    {
        { HasLargeValue: true } or { PagedValues.IsEmpty: false } => PassedRows.None,
        { HasCollection: false } => PassedRows.Value,
        { Value.IsEmpty: true, Bundle.IsEmpty: false } => PassedRows.Bundle,
        _ => PassedRows.None,
    };

    /// <summary>The record of a value, or the <see cref="ElementBundle"/> of a small collection.</summary>
    public ReadOnlySpan<byte> First => HeadRow.Read(Head.Span) is var head && head.Value.IsEmpty ? head.Bundle : head.Value;

    /// <summary>The register beside a bundle; empty where there is none.</summary>
    public ReadOnlySpan<byte> Register => HeadRow.Read(Head.Span).Register;
}

/// <summary>What the head row of a <see cref="PassedKey"/> holds.</summary>
internal enum PassedRows : byte
{
    /// <summary>The key has to be looked up: memory is ahead of the store, or the key is large or has several types.</summary>
    None,

    /// <summary>A value and nothing else.</summary>
    Value,

    /// <summary>A bundle, and maybe a register.</summary>
    Bundle,
}
