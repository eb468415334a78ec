using System.Reflection;
using System.Runtime.InteropServices;

namespace Marekvs.Storage.RocksDb.Native;

/// <summary>Finds the library among the provider's files. That for musl has a name of its own.</summary>
internal static class Library
{
    public const string Name = "rocksdb";

    /// <returns>Zero for another library, which the runtime then looks for.</returns>
    public static nint Resolve(string name, Assembly assembly, DllImportSearchPath? paths)
    {
        nint library = 0;
        try
        {
            return name == Name ? NativeLibrary.Load(Name, assembly, paths) : library;
        }
        catch (DllNotFoundException) when (NativeLibrary.TryLoad(Name + "-musl", assembly, paths, out library))
        {
            return library;
        }
    }
}
