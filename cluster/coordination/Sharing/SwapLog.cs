using System.Buffers.Binary;
using Marekvs.Abstractions;

namespace Marekvs.Cluster.Coordination;

/// <summary>
/// The swaps of databases as entries of a shared map. Every node carries out all that it knows in the order of their
/// keys, so each takes effect, and a swap comes after those that its node knew.
/// <code>
/// unix milliseconds u64 | node u16, big-endian  ->  1 | database u16 | database u16      a swap
///                                               ->  2 | { space u16 }                    what all before it came to
/// "spaces", "logged"                            ->  { space u16 }
/// </code>
/// Values are little-endian; databases beyond the end stand for the space of their number.
/// </summary>
/// <remarks>"spaces" and "logged" are only read from old data. If they differ, "spaces" was written without a log entry, and is
/// the current outcome.</remarks>
/// <param name="entries">The map.</param>
/// <param name="databases">How many there are on this node.</param>
internal sealed class SwapLog(IReadOnlyDictionary<byte[], byte[]> entries, int databases)
{
    private const int KeyBytes = sizeof(long) + sizeof(ushort);
    private const byte Swap = 1;
    private const byte Outcome = 2;

    private static readonly byte[] SpacesKey = [.. "spaces"u8];
    private static readonly byte[] LoggedKey = [.. "logged"u8];

    private readonly byte[][] _keys =
    [
        .. entries.Keys.Where(static key => key.Length == KeyBytes)
            .Order(Comparer<byte[]>.Create(static (x, y) => x.AsSpan().SequenceCompareTo(y))),
    ];

    /// <summary>The space that each database stands for.</summary>
    public int[] Spaces => Replay(Unlogged is { } spaces ? [[Outcome, .. spaces]] : _keys.Select(key => entries[key]));

    private byte[]? Unlogged =>
        entries.GetValueOrDefault(SpacesKey) is { } spaces && !spaces.AsSpan().SequenceEqual(entries.GetValueOrDefault(LoggedKey))
            ? spaces
            : null;

    /// <summary>The changes of the map that add a swap.</summary>
    public Dictionary<byte[], byte[]?> Append(int first, int second, long now, ushort node)
    {
        Dictionary<byte[], byte[]?> changes = new(BytesComparer.Instance);
        long last = _keys.Length == 0 ? 0 : BinaryPrimitives.ReadInt64BigEndian(_keys[^1]);
        if (Unlogged is { } unlogged)
        {
            changes[KeyOf(++last, node: 0)] = [Outcome, .. unlogged];
            changes[SpacesKey] = null;
        }

        if (_keys.Length >= 2 * Limits.SwapsKept)
        {
            byte[][] old = _keys[..^Limits.SwapsKept];
            Array.ForEach(old, key => changes[key] = null);
            changes[old[^1]] = [Outcome, .. Write(Replay(old.Select(key => entries[key])))];
        }

        changes[KeyOf(Math.Max(now, last + 1), node)] = [Swap, .. Write([first, second])];
        return changes;
    }

    /// <summary>What is neither a swap nor gives each database a space of its own is passed over.</summary>
    private int[] Replay(IEnumerable<byte[]> steps)
    {
        int[] spaces = [];
        foreach (byte[] step in steps)
        {
            int[] numbers = [.. step.Skip(1).Chunk(sizeof(ushort)).Select(static pair => pair[0] | (pair[^1] << 8))];
            if (step is [Swap, ..] && numbers is [int first, int second])
            {
                spaces = Extend(spaces, Math.Max(first, second) + 1);
                (spaces[first], spaces[second]) = (spaces[second], spaces[first]);
            }
            else if (step is [Outcome, ..] && numbers.Order().SequenceEqual(Extend([], numbers.Length)))
            {
                spaces = numbers;
            }
        }

        return Extend(spaces, databases);
    }

    private static int[] Extend(int[] spaces, int length) =>
        spaces.Length >= length ? spaces : [.. spaces, .. Enumerable.Range(spaces.Length, length - spaces.Length)];

    private static byte[] Write(int[] numbers) => [.. numbers.SelectMany(static number => (byte[])[(byte)number, (byte)(number >> 8)])];

    private static byte[] KeyOf(long milliseconds, ushort node)
    {
        byte[] key = new byte[KeyBytes];
        BinaryPrimitives.WriteInt64BigEndian(key, milliseconds);
        BinaryPrimitives.WriteUInt16BigEndian(key.AsSpan(sizeof(long)), node);
        return key;
    }
}
