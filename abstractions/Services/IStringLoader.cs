using Marekvs.Abstractions.Crdt;

namespace Marekvs.Abstractions.Services;

/// <summary>Writes new strings straight to the journal and the store, which is several times faster than <c>MSET</c>.</summary>
public interface IStringLoader
{
    /// <summary>Creates all keys or none. It waits for the disk, and all calls wait meanwhile. It is fastest for keys in the order of
    /// their partitions.</summary>
    /// <param name="database">The database.</param>
    /// <param name="strings">One <see cref="LoadedString"/> after the other.</param>
    /// <param name="cancellation">Gives up waiting for a checkpoint.</param>
    /// <returns>False if they have to be written by commands: a key exists or is too large, the node is in a cluster or is being
    /// written to, or something has to be told of each change.</returns>
    /// <exception cref="RecordFormatException">The strings do not decode.</exception>
    /// <exception cref="Storage.StorageException">The store failed; no key was created.</exception>
    /// <exception cref="IOException">The journal failed.</exception>
    bool TryLoad(int database, ReadOnlyMemory<byte> strings, CancellationToken cancellation);
}

/// <summary>A key for <see cref="IStringLoader"/>.
/// <code>name length varint | name | value length varint | value | 0 u8, or 1 u8 and the deadline i64</code></summary>
/// <param name="name">The name that clients use.</param>
/// <param name="value">The value.</param>
/// <param name="deadline">Unix milliseconds, or <see cref="Cell.NoDeadline"/>.</param>
public readonly ref struct LoadedString(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, long deadline)
{
    /// <summary>The name that clients use.</summary>
    public ReadOnlySpan<byte> Name { get; } = name;

    /// <summary>The value.</summary>
    public ReadOnlySpan<byte> Value { get; } = value;

    /// <summary>Unix milliseconds, or <see cref="Cell.NoDeadline"/>.</summary>
    public long Deadline { get; } = deadline;

    /// <summary>Whether a load takes a key of this size.</summary>
    public bool IsSmall => Name.Length + Value.Length <= Limits.LoadedStringBytesMax;

    /// <summary>Reads the next one.</summary>
    /// <param name="reader">The source.</param>
    /// <exception cref="RecordFormatException">It is cut short.</exception>
    public static LoadedString Read(scoped ref RecordReader reader) => new(
        reader.ReadBytes(reader.ReadLength()), reader.ReadBytes(reader.ReadLength()), reader.ReadByte() == 0 ? Cell.NoDeadline : reader.ReadInt64());

    /// <summary>Appends it.</summary>
    /// <param name="writer">The target.</param>
    public void Write(RecordWriter writer)
    {
        ArgumentNullException.ThrowIfNull(writer);
        writer.WriteLength(Name.Length);
        writer.WriteBytes(Name);
        writer.WriteLength(Value.Length);
        writer.WriteBytes(Value);
        writer.WriteByte(Deadline == Cell.NoDeadline ? (byte)0 : (byte)1);
        if (Deadline != Cell.NoDeadline)
        {
            writer.WriteInt64(Deadline);
        }
    }
}
