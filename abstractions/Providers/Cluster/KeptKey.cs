namespace Marekvs.Abstractions.Cluster;

/// <summary>A key that stays in memory until this is disposed, so that nobody has to wait for a disk.</summary>
/// <remarks>Keys are brought into memory before they are sent, hashed or dropped, and of larger ones the next piece
/// into the cache of the store: the thread that replicates would wait for the disk once for each.</remarks>
/// <param name="release">Lets go of it.</param>
public sealed class KeptKey(Action release) : IDisposable
{
    private volatile bool _isHere;

    /// <summary>Whether it is in memory, is known not to exist, or <see cref="HasFailed"/>; any thread may ask.</summary>
    public bool IsHere => _isHere || Poll?.Invoke() == true;

    /// <summary>An alternative to <see cref="Arrive"/>, for a key that may have to be loaded again.</summary>
    public Func<bool>? Poll { get; init; }

    /// <summary>Whether the wait has ended without the key. Using it would then read the store.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>The memory that sending the key takes, once it <see cref="IsHere"/>. Parts that are loaded one by one do not count.</summary>
    public long Bytes { get; set; }

    /// <summary>It is there now.</summary>
    public void Arrive() => _isHere = true;

    /// <summary>Ends the wait, because the key cannot be loaded.</summary>
    public void Fail()
    {
        HasFailed = true;
        Arrive();
    }

    /// <inheritdoc/>
    public void Dispose() => release();
}
