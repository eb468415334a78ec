using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>How a call reads a <see cref="PagedValue"/>: what memory lacks is a cold miss.</summary>
/// <param name="data">The data.</param>
/// <param name="needs">The call's misses.</param>
/// <param name="readsDirectly">Whether the call reads the store itself instead, and keeps nothing.</param>
internal sealed class PagedValueReads(KeyspaceData data, ColdNeeds needs, Func<bool> readsDirectly)
{
    /// <summary>The key's value with its payload in one piece.</summary>
    /// <returns>False on a miss.</returns>
    public bool TryGetWhole(KeyEntry entry, out RecordState whole)
    {
        whole = entry.Value;
        if (whole.Paged is not { } value)
        {
            return true;
        }

        if (!readsDirectly() && ColdValue.IsMissing(value, 0, value.Length))
        {
            needs.Add(new ColdValue(entry));
            return false;
        }

        data.Room.Take(whole.PagedBytes);
        whole = whole.Load();
        if (!readsDirectly())
        {
            entry.Value = whole;
            data.ShardOf(entry.Partition).Account(entry);
        }

        return true;
    }

    /// <summary>See <see cref="Abstractions.Records.Key.ReadPart"/>.</summary>
    public ReadOnlySpan<byte> Read(KeyEntry entry, PagedValue value, int offset, int end) =>
        Has(entry, value, offset, offset + 1, readAhead: end) ? value.Read(offset, end) : default;

    /// <summary>Whether a range of bytes can be used now. If not, the pages up to <paramref name="readAhead"/> are requested.</summary>
    public bool Has(KeyEntry entry, PagedValue value, int from, int to, int readAhead)
    {
        if (readsDirectly() || !ColdValue.IsMissing(value, from, to))
        {
            return true;
        }

        needs.Add(ColdValue.Of(entry, value, from, readAhead));
        return false;
    }
}
