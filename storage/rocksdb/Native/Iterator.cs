using System.Runtime.InteropServices;
using static Marekvs.Storage.RocksDb.Native.CApi;

namespace Marekvs.Storage.RocksDb.Native;

/// <summary>How an <see cref="Iterator"/> reads.</summary>
internal enum ScanKind
{
    Forward,
    Reverse,

    /// <summary>Forward, and past the block cache.</summary>
    Once,
}

/// <summary>The rows between two bounds, as they were when it was made. It is disposed once, and before its database.</summary>
internal sealed unsafe class Iterator : IDisposable
{
    // The library keeps the addresses of options and bounds.
    private readonly Handle _options = new(rocksdb_readoptions_create(), rocksdb_readoptions_destroy);
    private readonly nint _bounds;
    private readonly nint _iterator;
    private readonly bool _reverse;
    private bool _started;
    private bool _isAtRow;

    public Iterator(Handle db, byte[] from, byte[] to, ScanKind kind, bool byPrefix)
    {
        _reverse = kind == ScanKind.Reverse;
        _bounds = Marshal.AllocHGlobal(from.Length + to.Length);
        Marshal.Copy(from, 0, _bounds, from.Length);
        Marshal.Copy(to, 0, _bounds + from.Length, to.Length);
        rocksdb_readoptions_set_iterate_lower_bound(_options, _bounds, (nuint)from.Length);
        rocksdb_readoptions_set_iterate_upper_bound(_options, _bounds + from.Length, (nuint)to.Length);
        rocksdb_readoptions_set_total_order_seek(_options, Convert.ToByte(!byPrefix));
        rocksdb_readoptions_set_fill_cache(_options, Convert.ToByte(kind != ScanKind.Once));

        // Files that only this iterator still needed are deleted in the background, not on the reader's time.
        rocksdb_readoptions_set_background_purge_on_iterator_cleanup(_options, 1);
        _iterator = rocksdb_create_iterator(db, _options);
    }

    public ReadOnlySpan<byte> Key => new(rocksdb_iter_key(_iterator, out nuint length), (int)length);

    public ReadOnlySpan<byte> Value => new(rocksdb_iter_value(_iterator, out nuint length), (int)length);

    public bool MoveNext()
    {
        Action<nint> step = _reverse
            ? _started ? rocksdb_iter_prev : rocksdb_iter_seek_to_last
            : _started ? rocksdb_iter_next : rocksdb_iter_seek_to_first;
        if (!_started || _isAtRow)
        {
            step(_iterator);
        }

        _started = true;
        _isAtRow = rocksdb_iter_valid(_iterator) != 0;
        if (!_isAtRow)
        {
            nint error = 0;
            rocksdb_iter_get_error(_iterator, ref error);
            RocksDbException.ThrowIf(error);
        }

        return _isAtRow;
    }

    public void Dispose()
    {
        rocksdb_iter_destroy(_iterator);
        _options.Dispose();
        Marshal.FreeHGlobal(_bounds);
    }
}
