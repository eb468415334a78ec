using Marekvs.Abstractions.Rdb;

namespace Marekvs.Abstractions.Propagation;

/// <summary>All keys at one moment.</summary>
public interface IDataSnapshot : IDisposable
{
    /// <summary>The number of keys that were written.</summary>
    long Keys { get; }

    /// <summary>The number of keys without an RDB encoding, by type. If other values of the type have one, the key is named after the type.</summary>
    IReadOnlyDictionary<string, long> LeftOut { get; }

    /// <summary>Writes the keys.</summary>
    /// <param name="file">Receives them.</param>
    /// <param name="openScratch">Creates a temporary file.</param>
    /// <param name="cancellation">Aborts the export.</param>
    void WriteTo(RdbFileWriter file, Func<FileStream> openScratch, CancellationToken cancellation);
}
