using System.Runtime.InteropServices;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>
/// Ascending keys that divide all keys into parts: ranges, sections or blocks. Each part but the first begins at its separator.
/// <code>count u32 | common length u32 | end of each rest u32 | the bytes that all begin with | the rest of each</code>
/// </summary>
internal readonly ref struct Separators
{
    private readonly ReadOnlySpan<int> _ends;
    private readonly ReadOnlySpan<byte> _common;
    private readonly ReadOnlySpan<byte> _rests;

    /// <param name="bytes">The encoded separators, and anything after them.</param>
    public Separators(ReadOnlySpan<byte> bytes)
    {
        ReadOnlySpan<int> words = MemoryMarshal.Cast<byte, int>(bytes);
        _ends = words.Slice(2, words[0]);
        _common = bytes.Slice(sizeof(int) * (2 + _ends.Length), words[1]);
        _rests = bytes[((sizeof(int) * (2 + _ends.Length)) + _common.Length)..];
    }

    public int Parts => _ends.Length + 1;

    /// <summary>The bytes after them.</summary>
    public ReadOnlySpan<byte> After => _rests[(_ends.IsEmpty ? 0 : _ends[^1])..];

    /// <summary>The shortest key that is above one key, and not above a greater one.</summary>
    public static byte[] Between(ReadOnlySpan<byte> low, ReadOnlySpan<byte> high) => high[..(low.CommonPrefixLength(high) + 1)].ToArray();

    public static byte[] Encode(List<byte[]> keys)
    {
        (var to, int end) = (new RecordWriter(), 0);
        int common = keys.Count == 0 ? 0 : keys[0].AsSpan().CommonPrefixLength(keys[^1]);
        to.WriteUInt32((uint)keys.Count);
        to.WriteUInt32((uint)common);
        keys.ForEach(key => to.WriteUInt32((uint)(end += key.Length - common)));
        to.WriteBytes(keys.Count == 0 ? [] : keys[0].AsSpan(..common));
        keys.ForEach(key => to.WriteBytes(key.AsSpan(common)));
        return to.ToArray();
    }

    /// <summary>The part that has a key.</summary>
    public int PartOf(ReadOnlySpan<byte> key) => Count(key, orderMax: 0);

    /// <summary>The last part that has keys below one.</summary>
    public int PartBefore(ReadOnlySpan<byte> key) => Count(key, orderMax: -1);

    /// <summary>The keys of a part, among those that are divided.</summary>
    public KeyInterval KeysOf(int part, KeyInterval all) =>
        new(part == 0 ? all.From : [.. _common, .. RestOf(part - 1)], part == _ends.Length ? all.To : [.. _common, .. RestOf(part)]);

    private ReadOnlySpan<byte> RestOf(int separator) => _rests[(separator == 0 ? 0 : _ends[separator - 1]).._ends[separator]];

    private int Count(ReadOnlySpan<byte> key, int orderMax)
    {
        if (!key.StartsWith(_common))
        {
            return key.SequenceCompareTo(_common) < 0 ? 0 : _ends.Length;
        }

        key = key[_common.Length..];
        (int low, int high) = (0, _ends.Length);
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            (low, high) = RestOf(middle).SequenceCompareTo(key) <= orderMax ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}
