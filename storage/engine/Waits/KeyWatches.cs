using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>The keys of one shard that clients watch (WATCH).</summary>
internal sealed class KeyWatches
{
    private readonly Dictionary<byte[], List<KeyWatch>> _byName = new(SuffixComparer.Instance);

    public int Count => _byName.Count;

    public bool Has(byte[] name) => _byName.ContainsKey(name);

    public void Add(KeyWatch watch)
    {
        if (!_byName.TryGetValue(watch.Name, out List<KeyWatch>? watches))
        {
            _byName.Add(watch.Name, watches = []);
        }

        watches.Add(watch);
    }

    public void Remove(KeyWatch watch)
    {
        if (_byName.TryGetValue(watch.Name, out List<KeyWatch>? watches) && watches.Remove(watch) && watches.Count == 0)
        {
            _byName.Remove(watch.Name);
        }
    }

    /// <summary>A key was changed.</summary>
    public void Change(ReadOnlySpan<byte> name)
    {
        if (_byName.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(name, out List<KeyWatch>? watches))
        {
            watches.ForEach(watch => watch.Change());
        }
    }

    /// <summary>A key is gone. Who began to watch when its time was up already sees no change.</summary>
    public void ChangeExisting(ReadOnlySpan<byte> name)
    {
        if (_byName.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(name, out List<KeyWatch>? watches))
        {
            ChangeExisting(watches);
        }
    }

    /// <summary>Keys were flushed. One that did not exist, and was not made since, does not change by that.</summary>
    public void ChangeExisting(Predicate<byte[]> isFlushed)
    {
        foreach ((byte[] name, List<KeyWatch> watches) in _byName)
        {
            if (isFlushed(name))
            {
                ChangeExisting(watches);
            }
        }
    }

    /// <summary>The databases of some keys have been swapped: who watches a key that neither has goes on with the
    /// other.
    /// </summary>
    /// <param name="renamed">The name that a key has now; the same where nothing has changed.</param>
    /// <param name="mayExist">Whether there may be a key of a name.</param>
    public void Rename(Func<byte[], byte[]> renamed, Predicate<byte[]> mayExist)
    {
        foreach (KeyWatch watch in _byName.Values.SelectMany(watches => watches).ToArray())
        {
            byte[] name = renamed(watch.Name);
            if (ReferenceEquals(name, watch.Name))
            {
                continue;
            }

            if (mayExist(watch.Name) || mayExist(name))
            {
                watch.Change();
                continue;
            }

            Remove(watch);
            watch.Rename(name);
            Add(watch);
        }
    }

    private static void ChangeExisting(List<KeyWatch> watches)
    {
        foreach (KeyWatch watch in watches)
        {
            if (watch.Existed)
            {
                watch.Change();
            }
        }
    }
}
