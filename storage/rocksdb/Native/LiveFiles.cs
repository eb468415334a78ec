using static Marekvs.Storage.RocksDb.Native.CApi;

namespace Marekvs.Storage.RocksDb.Native;

/// <summary>The files of a database at one moment, ordered by level, and below level 0 by key.</summary>
internal sealed unsafe class LiveFiles(Handle db) : IDisposable
{
    private readonly Handle _list = new(rocksdb_livefiles(db), rocksdb_livefiles_destroy);

    public int Count => rocksdb_livefiles_count(_list);

    public int LevelOf(int file) => rocksdb_livefiles_level(_list, file);

    public long BytesOf(int file) => (long)rocksdb_livefiles_size(_list, file);

    public ReadOnlySpan<byte> FirstKeyOf(int file) => new(rocksdb_livefiles_smallestkey(_list, file, out nuint length), (int)length);

    public ReadOnlySpan<byte> LastKeyOf(int file) => new(rocksdb_livefiles_largestkey(_list, file, out nuint length), (int)length);

    /// <summary>Whether a file's range includes a key between two others, both included.</summary>
    public bool Overlaps(int file, ReadOnlySpan<byte> first, ReadOnlySpan<byte> last) =>
        LastKeyOf(file).SequenceCompareTo(first) >= 0 && FirstKeyOf(file).SequenceCompareTo(last) <= 0;

    public void Dispose() => _list.Dispose();
}
