namespace Marekvs.Storage.Engine;

/// <summary>Offers the processor to other threads again and again during a long pass over keys. Else one that has a command to run
/// waits milliseconds for it, or for the shard. Where all processors are busy, the pass gets about half as far.</summary>
internal struct PassYield
{
    private const int KeysInARow = 32;

    private int _keys;

    /// <summary>To be called while no lock is held.</summary>
    public void After(int keys)
    {
        _keys += keys;
        if (_keys >= KeysInARow)
        {
            _keys = 0;
            Thread.Yield();
        }
    }
}
