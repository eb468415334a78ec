using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Services;

namespace Marekvs.Abstractions.Hosting;

/// <summary>Rebuilds the keys of an <see cref="IPartitionSnapshot"/> in a temporary directory. It takes all rows first, and then entries.
/// It fails with <see cref="IOException"/>, <see cref="InvalidDataException"/> or <see cref="Storage.StorageException"/>.</summary>
public interface IScratchStore : IDisposable
{
    /// <summary>Adds the next row in key order.</summary>
    void AddRow(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

    /// <summary>Adds what a journal entry says about the snapshot's partitions. Each origin's entries must come in their order.</summary>
    /// <param name="entry">One entry.</param>
    /// <param name="cut">Later writes were left out, whatever the entry claims.</param>
    void AddEntry(ReadOnlySpan<byte> entry, Stamp cut);

    /// <summary>Replays the entries and writes all keys, once.</summary>
    /// <param name="file">Receives the keys.</param>
    /// <param name="databases">The number of databases.</param>
    /// <param name="swaps">The entries of the shared map "databases".</param>
    /// <returns>The numbers of keys that were left out, by the name of their type, which has no RDB form.</returns>
    IReadOnlyDictionary<string, long> Export(RdbFileWriter file, int databases, IReadOnlyDictionary<byte[], byte[]> swaps);
}
