using static Marekvs.Storage.RocksDb.Native.CApi;

namespace Marekvs.Storage.RocksDb.Native;

/// <summary>Rows that the library writes as one.</summary>
internal readonly ref struct NativeBatch(long reservedBytes)
{
    public nint Address { get; } = rocksdb_writebatch_create_with_params((nuint)reservedBytes, 0, 0, 0);

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        rocksdb_writebatch_put(Address, key, (nuint)key.Length, value, (nuint)value.Length);

    public void Delete(ReadOnlySpan<byte> key) => rocksdb_writebatch_delete(Address, key, (nuint)key.Length);

    public void DeleteRange(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to) =>
        rocksdb_writebatch_delete_range(Address, from, (nuint)from.Length, to, (nuint)to.Length);

    public void Dispose() => rocksdb_writebatch_destroy(Address);
}
