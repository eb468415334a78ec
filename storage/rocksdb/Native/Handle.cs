using System.Runtime.InteropServices;

namespace Marekvs.Storage.RocksDb.Native;

/// <summary>An object of the library. It outlives the calls that use it, and later calls throw.</summary>
internal sealed class Handle : SafeHandle
{
    private readonly Action<nint> _destroy;

    public Handle(nint address, Action<nint> destroy)
        : base(0, ownsHandle: true) => (handle, _destroy) = (address, destroy);

    public override bool IsInvalid => handle == 0;

    protected override bool ReleaseHandle()
    {
        _destroy(handle);
        return true;
    }
}
