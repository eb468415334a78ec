using System.Collections.Concurrent;
using System.Security.Cryptography;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Hosting;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Distribution;

/// <summary>Keeps things under random IDs until they have been idle for their time.</summary>
/// <param name="what">Names them in errors.</param>
/// <param name="countMax">How many there may be.</param>
/// <param name="time">The clock.</param>
internal sealed class IdleTable<T>(string what, int countMax, TimeProvider time)
    where T : class
{
    private readonly ConcurrentDictionary<long, Entry> _entries = new();

    public int Count => _entries.Count;

    /// <returns>Positive, and exact as a double, because clients in JavaScript send it back.</returns>
    public long Add(T item, TimeSpan idle)
    {
        if (!HeapRoom.OfProcess.HasSome)
        {
            throw new QueryException($"OOM there is no memory for more {what}");
        }

        while (_entries.Count < countMax)
        {
            long id = RandomNumberGenerator.GetInt32(1, int.MaxValue) * (1L << 20) | (uint)RandomNumberGenerator.GetInt32(1 << 20);
            if (_entries.TryAdd(id, new Entry(item, idle) { UsedAt = time.GetTimestamp() }))
            {
                return id;
            }
        }

        throw Errors.TooMany(what, countMax);
    }

    /// <summary>Finds one, and counts that as a use.</summary>
    public T? Use(long id)
    {
        if (!_entries.TryGetValue(id, out Entry? entry) || IsIdle(entry))
        {
            return null;
        }

        entry.UsedAt = time.GetTimestamp();
        return entry.Item;
    }

    public T? Remove(long id) => _entries.TryRemove(id, out Entry? entry) ? entry.Item : null;

    public List<T> RemoveIdle() => [.. _entries.Where(one => IsIdle(one.Value)).Select(one => Remove(one.Key)).OfType<T>()];

    private bool IsIdle(Entry entry) => time.GetElapsedTime(entry.UsedAt) > entry.Idle;

    private sealed record Entry(T Item, TimeSpan Idle)
    {
        public long UsedAt { get; set; }
    }
}
