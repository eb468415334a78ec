using System.Runtime.InteropServices;

namespace Marekvs.Storage.RocksDb.Native;

/// <summary>A status of the library, in its words.</summary>
internal sealed class RocksDbException(string? message) : Exception(message)
{
    /// <summary>Frees the text that a call has left, if it has, and throws it.</summary>
    public static void ThrowIf(nint error)
    {
        if (error != 0)
        {
            string? text = Marshal.PtrToStringUTF8(error);
            CApi.rocksdb_free(error);
            throw new RocksDbException(text);
        }
    }
}
