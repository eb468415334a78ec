using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Finds the elements that another type under the same key hides.</summary>
internal sealed class HiddenTypes(KeyspaceData data, CausalContext context, ConflictReports reports)
{
    /// <summary>Reviews a key that has changed.</summary>
    /// <param name="entry">The key.</param>
    /// <param name="isOfPeer">Whether a peer's write or repair has changed it.</param>
    /// <param name="streamed">The newest timestamp of that write.</param>
    public void Review(KeyEntry entry, bool isOfPeer, Stamp streamed)
    {
        if (HasSeveralTypes(entry))
        {
            if (isOfPeer && entry.TypeConflicts is null && entry.FirstDeadline > context.Clock.NowMilliseconds &&
                reports.Includes(entry.Partition, entry.Name))
            {
                entry.TypeConflicts = Report(entry);
            }
        }
        else if (entry.TypeConflicts is { } reported)
        {
            entry.TypeConflicts = null;

            // The delete of one type has arrived late, unless this write has replaced both.
            if (isOfPeer && entry.HasContent && !(entry.Value.IsVisible && entry.Value.Stamp == streamed))
            {
                Array.ForEach(reported, reports.Withdraw);
            }
        }
    }

    private bool HasSeveralTypes(KeyEntry entry)
    {
        KeyType? first = entry.Value.IsVisible ? data.Types.Single : null;
        for (int i = 0; i < entry.Elements?.Counts.Kinds; i++)
        {
            (byte tag, long count) = entry.Elements.Counts[i];
            if (count > 0 && data.Types.IsContent(tag) && data.Types.TypeOf(tag) is { } type && (first ??= type) != type)
            {
                return true;
            }
        }

        return false;
    }

    /// <returns>The IDs of the conflicts.</returns>
    private ulong[] Report(KeyEntry entry)
    {
        KeyType? shown = data.Types.TypeOf(entry);
        Dot winner = entry.Value.IsVisible ? ConflictReports.WriteOf(entry.Value).Dot : default;
        List<(RecordKind Kind, byte[] Name, RecordState State)> hidden = [];
        for (ElementTree.Position at = entry.Elements!.Tree.First(); at.IsValid; at = at.Next())
        {
            if (!at.IsVisible || data.Types.TypeOf(at.Tag) is not { } type || type.Kind.Tag != at.Tag)
            {
                continue;
            }

            if (type == shown)
            {
                winner = winner == default ? ConflictReports.WriteOf(at.State).Dot : winner;
            }
            else if (hidden.Count < (type.Kind.Conflicts is null ? 1 : ConflictReports.HiddenRecordsMax))
            {
                hidden.Add((type.Kind, at.NameOf(type.Kind).ToArray(), at.State));
            }
        }

        // The copy of a key has both types under one dot, and is no new conflict.
        List<ulong> ids = [];
        foreach ((RecordKind kind, byte[] name, RecordState state) in hidden.Where(record => ConflictReports.WriteOf(record.State).Dot != winner))
        {
            var address = RecordAddress.Of(entry, kind, name);
            reports.Report(address, ConflictKind.Type, basis: default, ConflictReports.WriteOf(state), winner, state.Deadline);
            ids.Add(ConflictReports.IdOf(address, ConflictKind.Type, basis: default));
        }

        return [.. ids];
    }
}
