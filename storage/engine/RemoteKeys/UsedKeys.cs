using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>The distinct keys of one run of a call, in order of first use. It is reused, so that a run allocates nothing.</summary>
internal sealed class UsedKeys
{
    private const int CapacityKept = 1024;

    private readonly RecordWriter _names = new();
    private List<(ulong Hash, ushort Partition, Range Name)> _keys = [];

    // All but the first, since most calls have one key.
    private HashSet<ulong> _hashes = [];

    public int Count => _keys.Count;

    public KeyIdentity this[int index] => new(_names.Written[_keys[index].Name], _keys[index].Partition, _keys[index].Hash);

    /// <returns>False if the key was used before.</returns>
    public bool Add(scoped in KeyIdentity key)
    {
        if (Count > 0 && (key.Hash == _keys[0].Hash || !_hashes.Add(key.Hash)))
        {
            return false;
        }

        _keys.Add((key.Hash, key.Partition, _names.Length..(_names.Length + key.Name.Length)));
        _names.WriteBytes(key.Name);
        return true;
    }

    public KeyName[] ToArray() => [.. _keys.Select(key => new KeyName(key.Partition, _names.Written[key.Name].ToArray()))];

    public void Clear()
    {
        if (Count > CapacityKept)
        {
            (_keys, _hashes) = ([], []);
        }

        _keys.Clear();
        _hashes.Clear();
        _names.Clear();
    }
}
