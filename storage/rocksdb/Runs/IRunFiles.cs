namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>The numbered files of a <see cref="RunStore"/>. Every operation may throw <see cref="IOException"/>.</summary>
internal interface IRunFiles
{
    /// <summary>What messages call the directory.</summary>
    string Path { get; }

    /// <summary>Unlimited if the file system does not tell.</summary>
    long FreeBytes { get; }

    long[] List();

    IRunFile Create(long id);

    IRunFile Open(long id);

    /// <summary>An open file stays readable.</summary>
    void Delete(long id);

    /// <summary>Makes the names of new files survive a power loss.</summary>
    void SyncNames();
}

/// <summary>A file that is written once, and then read by many threads.</summary>
internal interface IRunFile : IDisposable
{
    string Name { get; }

    void Write(ReadOnlySpan<byte> bytes, long offset);

    void Sync();

    /// <exception cref="EndOfStreamException">The file is too short.</exception>
    void Read(Span<byte> bytes, long offset);

    /// <summary>Reads only if that needs no wait for the disk.</summary>
    bool TryRead(Span<byte> bytes, long offset);

    /// <summary>Starts to load bytes into the page cache.</summary>
    void Prefetch(long offset, int count);
}
