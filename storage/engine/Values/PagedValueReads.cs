using Marekvs.Abstractions;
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
        if (PagesOf(entry) is not { } value)
        {
            TakeRoomForEdited(whole);
            return true;
        }

        if (!readsDirectly() && value.IsMissing(0, value.Length))
        {
            needs.Add(new ColdValue(entry));
            return false;
        }

        data.Room.Take(whole.PagedBytes);
        whole = whole.Load();
        TakeRoomForEdited(whole);
        if (!readsDirectly())
        {
            entry.Value = whole;
            data.ShardOf(entry.Partition).Account(entry);
        }

        return true;
    }

    /// <summary>See <see cref="Abstractions.Records.Key.PagedLength"/>. After a miss it is only an estimate.</summary>
    public int LengthOf(KeyEntry entry) => HasEdited(entry) ? entry.Value.PagedLength : entry.Value.Length;

    /// <summary>See <see cref="Abstractions.Records.Key.ReadPart"/>.</summary>
    public ReadOnlySpan<byte> Read(KeyEntry entry, int offset, int end) =>
        HasEdited(entry) && (PagesOf(entry) is not { } value || Has(entry, value, offset, offset + 1, readAhead: end))
            ? entry.Value.ReadPart(offset, end)
            : default;

    /// <summary>Whether a range of bytes can be used now. If not, the pages up to <paramref name="readAhead"/> are requested.</summary>
    public bool Has(KeyEntry entry, PagedValue value, int from, int to, int readAhead)
    {
        if (readsDirectly() || !value.IsMissing(from, to))
        {
            return true;
        }

        needs.Add(ColdValue.Of(entry, value, from, readAhead));
        return false;
    }

    private static PagedValue? PagesOf(KeyEntry entry) => entry.Value.TryGetBase(out CellDot value) ? value.Paged : null;

    /// <summary>Applies the pending edits, unless one of them reads a page that has to be loaded.</summary>
    private bool HasEdited(KeyEntry entry) =>
        entry.Value.Edited is not { PagedBase: { } value } edited || edited.Prepare() is not { } missing ||
        Has(entry, value, missing.Start.Value, missing.End.Value, readAhead: missing.End.Value);

    /// <summary>An edited value is put together for each read.</summary>
    private void TakeRoomForEdited(in RecordState value)
    {
        if (value.Length >= HeapRoom.AskFrom && value.Edited is not null)
        {
            data.Room.Take(value.Length);
        }
    }
}
