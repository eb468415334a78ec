using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Writes the commands for one changed key: what holds for every type itself, the rest through its module.</summary>
/// <remarks>The change cannot be put aside any more, so what a module asks of a collection larger than memory is read from the
/// store at once.</remarks>
internal sealed class KeyCommands(KeyspaceData data, ColdReader reader, EngineCall call, ReplicaCommands commands)
{
    private const long ResentBytesMax = 256L * Limits.ResentElementsMax;

    /// <summary>After a network partition, each edit that arrives would have all later ones sent again.</summary>
    private const int ReorderedEditsMax = 4096;

    private readonly CallTicket _ticket = new();

    /// <param name="entry">The key as it is.</param>
    /// <param name="was">What it was.</param>
    /// <param name="passed">Replicas may have let go of keys with deadlines up to here.</param>
    /// <exception cref="NotSupportedException">It would take too many.</exception>
    public ReplicaCommands Write(KeyEntry entry, KeyDifference was, long passed)
    {
        var key = new Key(call, StoredName.ForClients(entry.Name), entry);
        KeyType? type = entry.IsAnnounced ? null : data.Types.TypeOf(entry);
        if (type is null or { Rdb: null or { IsPrivate: true }, Propagate: null })
        {
            return was.Existed ? commands.Begin("DEL", key) : commands;
        }

        bool wasExpired = was.Existed && was.Deadline <= passed;
        if (wasExpired && entry.Deadline == was.Deadline)
        {
            // Nobody sees it. Should a peer have prolonged its life, it is sent whole.
            return commands;
        }

        if (was.ReorderedEdits > ReorderedEditsMax)
        {
            throw TooMany(entry);
        }

        bool isNew = wasExpired || was.Type != type;
        KeyChange change = (isNew || was.IsValueReplaced) && entry.Value.PagedLength is > 0 and int length && data.LargeKeys.IsLarge(length, data.Memory.BytesMax)
            ? new(isNew: true, [], PagesOf(entry.Value, length) ?? throw TooMany(entry))
            : isNew ? new(isNew, AllOf(entry, type), []) : new(isNew, was.Elements, was.Patches);
        entry.IsHollow = false;
        try
        {
            bool isTold;
            do
            {
                commands.Clear();
                call.Begin(Moment.At(-1), dot: default, readOnly: false, _ticket);
                isTold = TryWrite(key, type, was, change);
                call.End();
            }
            while (call.Pages.LoadMissing());

            return isTold ? commands : throw TooMany(entry);
        }
        finally
        {
            _ticket.Finish();
        }
    }

    private static NotSupportedException TooMany(KeyEntry entry) =>
        new($"'{Encoding.UTF8.GetString(StoredName.ForClients(entry.Name))}' would take too many commands");

    private bool TryWrite(Key key, KeyType type, KeyDifference was, KeyChange change)
    {
        if (type.Propagate is not { } write)
        {
            return commands.TryRestore(key);
        }

        if (type.IsSingle && change.Patches.Count == 0 && (change.IsNew || was.IsValueReplaced))
        {
            return write(key, change, commands);
        }

        if (change.IsNew && was.Existed)
        {
            commands.Begin("DEL", key);
        }

        bool isTold = change.Elements.Count + change.Patches.Count == 0 || write(key, change, commands);
        if (change.IsNew || key.Deadline != was.Deadline)
        {
            commands.Expire(key);
            if (!change.IsNew && key.Deadline == Cell.NoDeadline)
            {
                commands.Begin("PERSIST", key);
            }
        }

        return isTold;
    }

    private ElementChange[] AllOf(KeyEntry entry, KeyType type) =>
        type.IsSingle ? []
        : entry.Elements is { IsPaged: true } and ({ Counts.Total: > Limits.ResentElementsMax } or { PayloadBytes: > ResentBytesMax })
            ? throw TooMany(entry)
        : Listed(reader.ElementsOf(entry), type);

    /// <summary>The patches that make a value: its last page, and the others that are not all zeros.</summary>
    /// <returns>Null if they exceed the working memory.</returns>
    private List<Range>? PagesOf(in RecordState value, int length)
    {
        List<Range> pages = [];
        long left = Limits.WorkingBytes(data.Memory.BytesMax);
        for (int from = 0; from < length && left >= 0;)
        {
            ReadOnlySpan<byte> page = value.ReadPart(from, length);
            int to = from + page.Length;
            if (to == length || page.ContainsAnyExcept((byte)0))
            {
                pages.Add(from..to);
                left -= page.Length;
            }

            from = to;
        }

        return left >= 0 ? pages : null;
    }

    private ElementChange[] Listed(IEnumerable<StoredElement> elements, KeyType type) =>
    [
        .. elements.Where(element => element.State.IsVisible && data.Types.TypeOf(element.Suffix[0]) == type)
            .Order(Comparer<StoredElement>.Create(static (left, right) => left.Suffix.AsSpan().SequenceCompareTo(right.Suffix)))
            .Select(element => KeyDifference.Between(data.Types.KindOf(element.Suffix[0])!, element.Suffix, default, element.State)),
    ];
}
