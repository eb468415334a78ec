using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>A key of a <see cref="PartitionPass"/>. It comes with all its rows or with none; they are valid until the next key is
/// asked for.</summary>
/// <param name="Name">Its name.</param>
internal readonly record struct PassedKey(byte[] Name)
{
    /// <summary>What its rows are.</summary>
    public PassedRows Form { get; init; }

    /// <summary>Those that are not derived, in their order: of each the suffix and then the value, both behind their lengths.</summary>
    public ReadOnlyMemory<byte> Rows { get; init; }

    /// <summary>How many they are.</summary>
    public int Count { get; init; }

    /// <summary>See <see cref="Shard.StoreVersion"/>; of a time before the rows were read.</summary>
    public long StoreVersion { get; init; }

    /// <summary>The record of a value, or the <see cref="ElementBundle"/> of a small collection.</summary>
    public ReadOnlySpan<byte> First => ValueOf(row: 0);

    /// <summary>The register beside a bundle; empty where there is none.</summary>
    public ReadOnlySpan<byte> Register => Count > 1 ? ValueOf(row: 1) : default;

    private ReadOnlySpan<byte> ValueOf(int row)
    {
        var reader = new RecordReader(Rows.Span);
        for (int passed = 0; passed <= 2 * row; passed++)
        {
            reader.ReadBytes(reader.ReadLength());
        }

        return reader.ReadBytes(reader.ReadLength());
    }
}

/// <summary>What the rows of a <see cref="PassedKey"/> are.</summary>
internal enum PassedRows : byte
{
    /// <summary>They have not come: memory knows better, or they are too many.</summary>
    None,

    /// <summary>A value and nothing else.</summary>
    Value,

    /// <summary>A bundle, and maybe a register.</summary>
    Bundle,

    /// <summary>Other records, each in a row.</summary>
    Records,
}
