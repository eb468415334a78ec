using System.Runtime.InteropServices;

namespace Marekvs.Storage.RocksDb.Native;

/// <summary>
/// The functions of <c>rocksdb/c.h</c> that the store calls. The package's own binding generates code for all there are at
/// every start, which a native program cannot do. An <c>error</c> goes in as zero, and then to
/// <see cref="RocksDbException.ThrowIf"/>.
/// </summary>
internal static unsafe partial class CApi
{
    static CApi() => NativeLibrary.SetDllImportResolver(typeof(CApi).Assembly, Library.Resolve);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_free(nint memory);

    [LibraryImport(Library.Name)]
    public static partial nint rocksdb_options_create();

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_options_destroy(nint options);

    [LibraryImport(Library.Name, StringMarshalling = StringMarshalling.Utf8)]
    public static partial void rocksdb_get_options_from_string(Handle defaults, string text, Handle options, ref nint error);

    [LibraryImport(Library.Name)]
    public static partial nint rocksdb_eventlistener_create(
        nint state, delegate* unmanaged<nint, void> destroy, nint flushBegin, nint flushEnd, nint compactionBegin, nint compactionEnd,
        nint subcompactionBegin, nint subcompactionEnd, nint fileIngested, delegate* unmanaged<nint, uint, nint, void> backgroundError,
        nint stallChanged, nint memtableSealed);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_options_add_eventlistener(Handle options, nint listener);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_status_ptr_get_error(nint status, ref nint error);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_reset_status(nint status);

    [LibraryImport(Library.Name)]
    public static partial nint rocksdb_lru_cache_options_create();

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_lru_cache_options_destroy(nint options);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_lru_cache_options_set_capacity(Handle options, nuint bytes);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_lru_cache_options_set_num_shard_bits(Handle options, int bits);

    [LibraryImport(Library.Name)]
    public static partial nint rocksdb_cache_create_lru_opts(Handle options);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_cache_destroy(nint cache);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_cache_set_capacity(Handle cache, nuint bytes);

    [LibraryImport(Library.Name)]
    public static partial nuint rocksdb_cache_get_usage(Handle cache);

    [LibraryImport(Library.Name)]
    public static partial nint rocksdb_block_based_options_create();

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_block_based_options_destroy(nint options);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_block_based_options_set_block_cache(Handle options, Handle cache);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_options_set_block_based_table_factory(Handle options, Handle tableOptions);

    [LibraryImport(Library.Name)]
    public static partial nint rocksdb_readoptions_create();

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_readoptions_destroy(nint options);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_readoptions_set_read_tier(Handle options, int tier);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_readoptions_set_fill_cache(Handle options, byte isOn);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_readoptions_set_total_order_seek(Handle options, byte isOn);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_readoptions_set_iterate_lower_bound(Handle options, nint key, nuint keyLength);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_readoptions_set_iterate_upper_bound(Handle options, nint key, nuint keyLength);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_readoptions_set_background_purge_on_iterator_cleanup(Handle options, byte isOn);

    [LibraryImport(Library.Name)]
    public static partial nint rocksdb_writeoptions_create();

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_writeoptions_destroy(nint options);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_writeoptions_disable_WAL(Handle options, int isDisabled);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_writeoptions_set_no_slowdown(Handle options, byte isOn);

    [LibraryImport(Library.Name)]
    public static partial nint rocksdb_flushoptions_create();

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_flushoptions_destroy(nint options);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_flushoptions_set_allow_write_stall(Handle options, byte isOn);

    [LibraryImport(Library.Name)]
    public static partial nint rocksdb_compactoptions_create();

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_compactoptions_destroy(nint options);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_compactoptions_set_exclusive_manual_compaction(Handle options, byte isOn);

    [LibraryImport(Library.Name)]
    public static partial nint rocksdb_ingestexternalfileoptions_create();

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_ingestexternalfileoptions_destroy(nint options);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_ingestexternalfileoptions_set_move_files(Handle options, byte isOn);

    [LibraryImport(Library.Name)]
    public static partial nint rocksdb_envoptions_create();

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_envoptions_destroy(nint options);

    [LibraryImport(Library.Name, StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint rocksdb_open(Handle options, string path, ref nint error);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_close(nint db);

    [LibraryImport(Library.Name, StringMarshalling = StringMarshalling.Utf8)]
    public static partial void rocksdb_set_options(Handle db, int count, string[] names, string[] values, ref nint error);

    [LibraryImport(Library.Name, StringMarshalling = StringMarshalling.Utf8)]
    public static partial void rocksdb_set_db_options(Handle db, int count, string[] names, string[] values, ref nint error);

    [LibraryImport(Library.Name, StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint rocksdb_property_value(Handle db, string name);

    [LibraryImport(Library.Name)]
    public static partial nint rocksdb_livefiles(Handle db);

    [LibraryImport(Library.Name)]
    public static partial int rocksdb_livefiles_count(Handle files);

    [LibraryImport(Library.Name)]
    public static partial int rocksdb_livefiles_level(Handle files, int index);

    [LibraryImport(Library.Name)]
    public static partial nuint rocksdb_livefiles_size(Handle files, int index);

    [LibraryImport(Library.Name)]
    public static partial byte* rocksdb_livefiles_smallestkey(Handle files, int index, out nuint length);

    [LibraryImport(Library.Name)]
    public static partial byte* rocksdb_livefiles_largestkey(Handle files, int index, out nuint length);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_livefiles_destroy(nint files);

    [LibraryImport(Library.Name)]
    public static partial nint rocksdb_get_pinned(Handle db, Handle options, ReadOnlySpan<byte> key, nuint keyLength, ref nint error);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_batched_multi_get_cf(
        Handle db, Handle options, Handle family, nuint count, ReadOnlySpan<nint> keys, ReadOnlySpan<nint> keyLengths,
        Span<nint> values, Span<nint> errors, byte isSorted);

    [LibraryImport(Library.Name)]
    public static partial byte* rocksdb_pinnableslice_value(nint slice, out nuint length);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_pinnableslice_destroy(nint slice);

    [LibraryImport(Library.Name)]
    public static partial nint rocksdb_get_default_column_family_handle(Handle db);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_column_family_handle_destroy(nint family);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_write(Handle db, Handle options, nint batch, ref nint error);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_flush(Handle db, Handle options, ref nint error);

    [LibraryImport(Library.Name, StringMarshalling = StringMarshalling.Utf8)]
    public static partial void rocksdb_ingest_external_file(
        Handle db, string[] files, nuint count, Handle options, ref nint error);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_approximate_sizes(
        Handle db, int count, byte** from, in nuint fromLength, byte** to, in nuint toLength, out ulong size, ref nint error);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_compact_range_opt(
        Handle db, Handle options, ReadOnlySpan<byte> from, nuint fromLength, ReadOnlySpan<byte> to, nuint toLength);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_disable_manual_compaction(Handle db);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_enable_manual_compaction(Handle db);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_disable_file_deletions(Handle db, ref nint error);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_enable_file_deletions(Handle db, ref nint error);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_delete_file_in_range(
        Handle db, ReadOnlySpan<byte> first, nuint firstLength, ReadOnlySpan<byte> last, nuint lastLength, ref nint error);

    [LibraryImport(Library.Name)]
    public static partial nint rocksdb_create_iterator(Handle db, Handle options);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_iter_destroy(nint iterator);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_iter_seek_to_first(nint iterator);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_iter_seek_to_last(nint iterator);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_iter_next(nint iterator);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_iter_prev(nint iterator);

    [LibraryImport(Library.Name)]
    public static partial byte rocksdb_iter_valid(nint iterator);

    [LibraryImport(Library.Name)]
    public static partial byte* rocksdb_iter_key(nint iterator, out nuint length);

    [LibraryImport(Library.Name)]
    public static partial byte* rocksdb_iter_value(nint iterator, out nuint length);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_iter_get_error(nint iterator, ref nint error);

    [LibraryImport(Library.Name)]
    public static partial nint rocksdb_writebatch_create_with_params(
        nuint reservedBytes, nuint bytesMax, nuint protectionBytes, nuint timestampBytes);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_writebatch_destroy(nint batch);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_writebatch_put(
        nint batch, ReadOnlySpan<byte> key, nuint keyLength, ReadOnlySpan<byte> value, nuint valueLength);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_writebatch_delete(nint batch, ReadOnlySpan<byte> key, nuint keyLength);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_writebatch_delete_range(
        nint batch, ReadOnlySpan<byte> from, nuint fromLength, ReadOnlySpan<byte> to, nuint toLength);

    [LibraryImport(Library.Name)]
    public static partial nint rocksdb_sstfilewriter_create(Handle environment, Handle options);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_sstfilewriter_destroy(nint writer);

    [LibraryImport(Library.Name, StringMarshalling = StringMarshalling.Utf8)]
    public static partial void rocksdb_sstfilewriter_open(nint writer, string path, ref nint error);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_sstfilewriter_put(
        nint writer, ReadOnlySpan<byte> key, nuint keyLength, ReadOnlySpan<byte> value, nuint valueLength, ref nint error);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_sstfilewriter_delete(
        nint writer, ReadOnlySpan<byte> key, nuint keyLength, ref nint error);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_sstfilewriter_delete_range(
        nint writer, ReadOnlySpan<byte> from, nuint fromLength, ReadOnlySpan<byte> to, nuint toLength, ref nint error);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_sstfilewriter_finish(nint writer, ref nint error);

    [LibraryImport(Library.Name)]
    public static partial void rocksdb_sstfilewriter_file_size(nint writer, out ulong bytes);
}
