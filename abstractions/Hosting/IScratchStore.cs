using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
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

    /// <summary>Replays the entries and reads all keys, once.</summary>
    /// <param name="receive">Takes each key and its database. The key is read-only, and valid during the call. It has no
    /// <see cref="Key.Type"/> if its module is not loaded.</param>
    /// <param name="databases">The number of databases.</param>
    /// <param name="swaps">The entries of the shared map "databases".</param>
    void ReadKeys(Action<int, Key> receive, int databases, IReadOnlyDictionary<byte[], byte[]> swaps);
}
