namespace Marekvs.Abstractions.Records;

/// <summary>A map of byte strings in bounded memory. The entries that do not fit are kept in a scratch file.</summary>
/// <remarks>Each member throws <see cref="IOException"/> if that file fails.</remarks>
/// <param name="bytesMax">About the memory that it may take.</param>
/// <param name="createFile">Creates the scratch file.</param>
public sealed class ScratchMap(long bytesMax, Func<Stream> createFile) : IDisposable
{
    /// <summary>Two arrays and a slot of the dictionary.</summary>
    private const int EntryBytes = 104;

    /// <summary>The file's directory gets one in so many bytes.</summary>
    private const int DirectoryShare = 4;

    private readonly Dictionary<byte[], byte[]> _held = new(BytesComparer.Instance);
    private long _room = bytesMax - (bytesMax / DirectoryShare);
    private HashFile? _file;

    /// <summary>All entries. The map must not change meanwhile.</summary>
    public IEnumerable<KeyValuePair<byte[], byte[]>> Entries => _held.Concat(_file?.ReadAll() ?? []);

    /// <summary>Looks a key up.</summary>
    /// <param name="key">The key.</param>
    /// <returns>Its value, which must not be changed, or null.</returns>
    public byte[]? Find(ReadOnlySpan<byte> key) => _held.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out byte[]? value) ? value : _file?.Find(key);

    /// <summary>Adds or replaces an entry.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The value.</param>
    /// <returns>Whether the key is new.</returns>
    public bool Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        bool wasHeld = _held.GetAlternateLookup<ReadOnlySpan<byte>>().Remove(key, out byte[]? heldKey, out byte[]? old);
        long growth = wasHeld ? value.Length - old!.Length : (long)EntryBytes + key.Length + value.Length;

        // Once there is a file, any key that memory lacks may be in it.
        if (growth <= _room && (wasHeld || _file is null))
        {
            _room -= growth;
            _held[heldKey ?? key.ToArray()] = value.ToArray();
            return !wasHeld;
        }

        return (_file ??= new HashFile(createFile(), bytesMax / DirectoryShare)).Put(key, value) && !wasHeld;
    }

    /// <summary>Deletes the scratch file.</summary>
    public void Dispose() => _file?.Dispose();
}
