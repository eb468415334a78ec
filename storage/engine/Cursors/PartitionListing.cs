using System.IO.Hashing;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Answers a <see cref="KeyQuery"/> from what is here, while calls go on: a key that stays meanwhile is listed.
/// </summary>
/// <remarks>Nothing is stored in the order of positions, so a slice of a partition costs a pass over all of it. That is
/// why a slice is not as small as a client may ask for.</remarks>
internal sealed class PartitionListing(KeyspaceData data, ColdReader reader, KeyQuery query, Moment now)
{
    private const long SliceKeysLeast = 1000;
    private const long SliceKeysMax = 65_536;
    private const int Slices = 16;

    /// <summary>An answer ends at about so many keys that were looked at, or bytes of names.</summary>
    private const long AnswerKeys = 16_384;
    private const long AnswerBytes = 4 * 1024 * 1024;

    private readonly List<ListedKey> _keys = [];
    private long _looked;
    private long _nameBytes;

    public static ulong PositionOf(ushort partition, ReadOnlySpan<byte> stored) =>
        (partition * KeyQuery.PartitionWidth) + (uint)XxHash3.HashToUInt64(stored);

    public static bool Matches(ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> name) =>
        pattern is [(byte)'*'] || GlobPattern.Matches(pattern, name);

    /// <summary>Counts, and waits for no disk.</summary>
    public KeyListing Count() => new(query.Partitions.Members.Sum(CountIn), KeyQuery.End, []);

    /// <exception cref="Abstractions.Storage.StorageException">The store failed.</exception>
    public KeyListing List()
    {
        long limit = Math.Min(query.Limit, AnswerKeys);
        foreach (ushort partition in query.Partitions.Members.SkipWhile(p => p < query.From / KeyQuery.PartitionWidth))
        {
            ulong from = Math.Max(query.From, partition * KeyQuery.PartitionWidth);
            ulong end = (partition + 1UL) * KeyQuery.PartitionWidth;
            long count;
            lock (data.ShardOf(partition).Lock)
            {
                count = CountIn(partition);
            }

            if (count == 0)
            {
                continue;
            }

            if (_looked >= limit || _nameBytes > AnswerBytes)
            {
                return EndAt(from);
            }

            long slice = Math.Clamp(Math.Max(limit, count / Slices), SliceKeysLeast, SliceKeysMax);
            ulong to = AddSlice(partition, from, Math.Min(end, from + (KeyQuery.PartitionWidth * (ulong)slice / (ulong)count) + 1));
            if (to < end)
            {
                return EndAt(to);
            }
        }

        return EndAt(KeyQuery.End);
    }

    private long CountIn(ushort partition) => data.CountIn(query.Space, partition);

    /// <returns>The position before which the answer is complete.</returns>
    private ulong AddSlice(ushort partition, ulong from, ulong to)
    {
        foreach (PassedKey key in reader.Keys.Pass(query.Space, partition))
        {
            ulong position = PositionOf(partition, key.Name);
            if (position < from || position >= to)
            {
                continue;
            }

            _looked++;
            ReadOnlySpan<byte> name = StoredName.ForClients(key.Name);
            if (Matches(query.Pattern, name) && FindType(partition, key) is byte type)
            {
                _keys.Add(new ListedKey(position, type, name.ToArray()));
                _nameBytes += name.Length;
                to = _nameBytes > AnswerBytes + (AnswerBytes / 2) ? Truncate(to) : to;
            }
        }

        return to;
    }

    /// <summary>The type of a key that readers see. The key stays where it is.</summary>
    private byte? FindType(ushort partition, in PassedKey passed)
    {
        var key = new ColdKey(data.HashOf(partition, passed.Name), partition, passed.Name);
        Shard shard = data.ShardOf(key.Partition);
        lock (shard.Lock)
        {
            if (shard.Table.Find(key.Hash, key.Name) is { } entry)
            {
                return entry.IsLive(now) ? data.Types.TypeOf(entry)!.Order : null;
            }

            if (shard.Table.FindBlock(key.Hash, key.Name) is not 0 and uint block)
            {
                ReadOnlySpan<byte> resting = shard.Blocks.At(block);
                return now.IsPast(KeyBlock.DeadlineIn(resting)) ? null : KeyBlock.TypeIn(resting);
            }

            if (!shard.MayHaveCold(key.Hash, key.Name))
            {
                return null;
            }

            if (!passed.Head.IsEmpty && passed.StoreVersion == shard.StoreVersion)
            {
                HeadRow head = HeadRow.Read(passed.Head.Span);
                return now.IsPast(head.Deadline) ? null : head.TypeOrder;
            }
        }

        return reader.Keys.FindKeyRow(key) is { } row && !now.IsPast(row.Deadline) ? row.TypeOrder : null;
    }

    private KeyListing EndAt(ulong next) => new(_looked, Truncate(next), _keys);

    /// <summary>Sorts the keys, and drops those that do not fit into an answer.</summary>
    /// <returns>The position of the first of those, or else <paramref name="next"/>.</returns>
    private ulong Truncate(ulong next)
    {
        _keys.Sort(static (left, right) => left.Position.CompareTo(right.Position));
        long bytes = 0;
        for (int i = 0; i < _keys.Count; bytes += _keys[i++].Name.Length)
        {
            if (bytes > AnswerBytes && _keys[i].Position != _keys[i - 1].Position)
            {
                (next, _nameBytes) = (_keys[i].Position, bytes);
                _keys.RemoveRange(i, _keys.Count - i);
                break;
            }
        }

        return next;
    }
}
