using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Turns what clients call a key into its stored name and its address, without allocating or hashing twice.</summary>
internal sealed class CallNames(KeyspaceData data)
{
    private const int HintBytesMax = 64;

    private readonly byte[] _hintName = new byte[HintBytesMax];
    private int _hintLength = -1;
    private ulong _hintHash;
    private ushort _hintPartition;
    private byte[] _storedName = new byte[HintBytesMax + StoredName.PrefixBytes];

    /// <summary>Remembers an address already computed to find the shard.</summary>
    public void Hint(in KeyIdentity key)
    {
        _hintLength = key.Name.Length is > 0 and <= HintBytesMax && !StoredName.IsMarked(key.Name)
            ? key.Name.Length
            : -1;
        if (_hintLength >= 0)
        {
            key.Name.CopyTo(_hintName);
            _hintHash = key.Hash;
            _hintPartition = key.Partition;
        }
    }

    /// <summary>Finds where a key of a space is; good as long as what <see cref="In"/> gives.</summary>
    public KeyIdentity Identify(int space, ReadOnlySpan<byte> name) => space == 0 && IsHinted(name)
        ? new KeyIdentity(name, _hintPartition, _hintHash)
        : data.Identify(In(space, name));

    /// <summary>The name under which a key of a space is stored; good until the next one is asked for.</summary>
    public ReadOnlySpan<byte> In(int space, ReadOnlySpan<byte> name)
    {
        if (StoredName.IsPlain(space, name))
        {
            return name;
        }

        int length = StoredName.PrefixBytes + name.Length;
        if (_storedName.Length < length ||
            (_storedName.Length > Limits.ScratchBytesKept && length < _storedName.Length / 2))
        {
            _storedName = new byte[length];
        }

        StoredName.Write(space, name, _storedName);
        return _storedName.AsSpan(0, length);
    }

    private bool IsHinted(ReadOnlySpan<byte> name) =>
        _hintLength == name.Length && name.SequenceEqual(_hintName.AsSpan(0, _hintLength));
}
