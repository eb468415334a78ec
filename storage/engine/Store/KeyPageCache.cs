namespace Marekvs.Storage.Engine;

/// <summary>A run of head rows: every stored key of a space with a hash from <paramref name="From"/> up to,
/// not including, <paramref name="To"/> (null: to the end). <paramref name="Rows"/> is how many were asked for.</summary>
internal sealed record KeyPage(int Space, ulong From, int Rows, ulong? To, long StoreVersion, IReadOnlyList<StoredKey> Keys);

/// <summary>A key as the store's row tells it.</summary>
internal sealed record StoredKey(ulong Hash, byte[] Name, ushort Partition, byte TypeOrder, long Deadline);

/// <summary>Pages a call was given, kept until it ends, so that running again makes progress.</summary>
internal sealed class KeyPageCache
{
    private readonly List<KeyPage> _pages = [];

    public int Count => _pages.Count;

    /// <summary>Where the newest page begins.</summary>
    public ulong Latest => _pages[^1].From;

    public void Add(KeyPage page) => _pages.Add(page);

    public KeyPage? Find(KeyPageRequest rows, long storeVersion) =>
        _pages.Find(page => page.Space == rows.Space && page.From == rows.From && page.StoreVersion == storeVersion &&
            (page.To is null || page.Rows >= rows.Rows));
}
