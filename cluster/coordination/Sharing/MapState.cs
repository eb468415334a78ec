using System.Collections.Immutable;
using System.IO.Hashing;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Coordination;

/// <summary>
/// All registers of a shared map, removed keys among them; a value that never changes. States are joined key by key, in
/// any order and as often as one likes.
/// <code>
/// state = count varint x { key length varint | key | stamp u64 | node u16 | 0: removed, or 1 | length varint | value }
/// </code>
/// </summary>
internal sealed class MapState
{
    private static readonly Comparer<byte[]> KeyOrder = Comparer<byte[]>.Create((x, y) => x.AsSpan().SequenceCompareTo(y));

    private static readonly Comparer<(MapRegister Register, byte[] Key)> OldestFirst = Comparer<(MapRegister Register, byte[] Key)>.Create(
        (x, y) => x.Register.CompareTo(y.Register) is not 0 and int order ? order : KeyOrder.Compare(x.Key, y.Key));

    // Persistent trees, so that a change does not copy the map.
    private readonly ImmutableSortedDictionary<byte[], MapRegister> _registers;
    private readonly ImmutableSortedDictionary<byte[], byte[]> _entries;
    private readonly ImmutableSortedSet<(MapRegister Register, byte[] Key)> _tombstones;

    private MapState()
    {
        _registers = ImmutableSortedDictionary.Create<byte[], MapRegister>(KeyOrder);
        _entries = ImmutableSortedDictionary.Create<byte[], byte[]>(KeyOrder);
        _tombstones = ImmutableSortedSet.Create<(MapRegister, byte[])>(OldestFirst);
    }

    /// <summary>A copy of a state in which some registers are overwritten and only the newest tombstones are kept.</summary>
    private MapState(MapState before, IEnumerable<KeyValuePair<byte[], MapRegister>> changes, int tombstonesMax = int.MaxValue)
    {
        var registers = before._registers.ToBuilder();
        var entries = before._entries.ToBuilder();
        var tombstones = before._tombstones.ToBuilder();
        (Hash, Bytes, Newest) = (before.Hash, before.Bytes, before.Newest);
        foreach ((byte[] key, MapRegister register) in changes)
        {
            if (registers.TryGetValue(key, out MapRegister old))
            {
                Hash -= HashOf(key, old);
                Bytes -= old.Value is null ? 0 : key.Length + old.Value.Length;
                entries.Remove(key);
                tombstones.Remove((old, key));
            }

            registers[key] = register;
            Hash += HashOf(key, register);
            Newest = Stamp.Max(Newest, register.Stamp);
            if (register.Value is null)
            {
                tombstones.Add((register, key));
            }
            else
            {
                entries.Add(key, register.Value);
                Bytes += key.Length + register.Value.Length;
            }
        }

        // The order is total, so every node drops the same ones.
        while (tombstones.Count > tombstonesMax)
        {
            (MapRegister register, byte[] key) = tombstones.Min;
            tombstones.Remove((register, key));
            registers.Remove(key);
            Hash -= HashOf(key, register);
        }

        (_registers, _entries, _tombstones) = (registers.ToImmutable(), entries.ToImmutable(), tombstones.ToImmutable());
    }

    public static MapState Empty { get; } = new();

    /// <summary>What is set.</summary>
    public IReadOnlyDictionary<byte[], byte[]> Entries => _entries;

    /// <summary>The keys that are set or removed.</summary>
    public IEnumerable<byte[]> Keys => _registers.Keys;

    /// <summary>Bytes of keys and values that are set.</summary>
    public long Bytes { get; }

    /// <summary>The same for the same registers, on every node; 0 when there are none.</summary>
    public ulong Hash { get; }

    /// <summary>The latest stamp in it.</summary>
    public Stamp Newest { get; }

    /// <summary>Registers set at one time.</summary>
    public static MapState Of(IEnumerable<KeyValuePair<byte[], byte[]?>> changes, Stamp stamp, ushort node) =>
        new(Empty, changes.Select(change => KeyValuePair.Create(change.Key, new MapRegister(stamp, node, change.Value))));

    /// <summary>Both together.</summary>
    /// <returns>This object when the other has nothing new.</returns>
    public MapState Join(MapState other) =>
        other._registers.Any(IsNew) ? new MapState(this, other._registers.Where(IsNew), Limits.SharedMapRemovedMax) : this;

    /// <summary>The part of another state that would change this one.</summary>
    public MapState ChangesIn(MapState other) => new(Empty, other._registers.Where(IsNew));

    public void Write(RecordWriter writer)
    {
        writer.WriteLength(_registers.Count);
        foreach ((byte[] key, MapRegister register) in _registers)
        {
            writer.WriteLength(key.Length);
            writer.WriteBytes(key);
            writer.WriteUInt64(register.Stamp.Value);
            writer.WriteUInt16(register.Node);
            writer.WriteByte(register.Value is null ? (byte)0 : (byte)1);
            if (register.Value is { } value)
            {
                writer.WriteLength(value.Length);
                writer.WriteBytes(value);
            }
        }
    }

    /// <exception cref="RecordFormatException">That is none.</exception>
    public static MapState Read(ReadOnlySpan<byte> bytes)
    {
        var reader = new RecordReader(bytes);
        int count = reader.ReadLength();
        Dictionary<byte[], MapRegister> registers = new(BytesComparer.Instance);
        for (int i = 0; i < count; i++)
        {
            byte[] key = reader.ReadBytes(reader.ReadLength()).ToArray();
            (var stamp, ushort node) = (new Stamp(reader.ReadUInt64()), reader.ReadUInt16());
            byte[]? value = reader.ReadByte() switch
            {
                0 => null,
                1 => reader.ReadBytes(reader.ReadLength()).ToArray(),
                _ => throw new RecordFormatException("a key of a shared map is neither set nor removed"),
            };
            if (!registers.TryAdd(key, new MapRegister(stamp, node, value)))
            {
                throw new RecordFormatException("a shared map has a key twice");
            }
        }

        return reader.Remaining == 0
            ? new MapState(Empty, registers)
            : throw new RecordFormatException("trailing bytes after a shared map");
    }

    private bool IsNew(KeyValuePair<byte[], MapRegister> other) =>
        !_registers.TryGetValue(other.Key, out MapRegister own) || other.Value.CompareTo(own) > 0;

    private static ulong HashOf(byte[] key, MapRegister register)
    {
        var hash = new XxHash3();
        var head = new RecordWriter(32);
        head.WriteUInt64(register.Stamp.Value);
        head.WriteUInt16(register.Node);
        head.WriteByte(register.Value is null ? (byte)0 : (byte)1);
        head.WriteUInt32((uint)key.Length);
        hash.Append(head.Written);
        hash.Append(key);
        hash.Append((register.Value ?? []).AsSpan());
        return hash.GetCurrentHashAsUInt64();
    }
}
