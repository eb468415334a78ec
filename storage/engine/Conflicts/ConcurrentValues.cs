using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Finds the conflicts between the concurrent values of a record. A join reports the pairs of loser and winner that it creates, and
/// withdraws those of which it removes exactly one value: that value's side replaced it without having seen the other. So only the
/// last write of each side remains, in whatever order they arrive.
/// </summary>
internal sealed class ConcurrentValues(KeyspaceData data, ConflictReports reports)
{
    /// <summary>Whether a record has two writes that conflict. It allocates nothing.</summary>
    public static bool AreIn(Cell? record, ConflictForm form)
    {
        for (int i = 1; i < record?.Dots.Count; i++)
        {
            for (int j = 0; j < i; j++)
            {
                if (AreRivals(record.Dots[i], record.Dots[j], form))
                {
                    return true;
                }
            }
        }

        return false;
    }

    /// <summary>Whether clients see the same in two values. Paged ones are not read, and count as different.</summary>
    public static bool AreEqual(in RecordAddress at, in CellDot left, in CellDot right) =>
        left.Paged is null && right.Paged is null && at.Kind.Conflicts is { } form &&
        form.TryGetValue(at.Element, left.Payload.Span, out ReadOnlySpan<byte> first) &&
        form.TryGetValue(at.Element, right.Payload.Span, out ReadOnlySpan<byte> second) && first.SequenceEqual(second);

    public void Review(in RecordAddress at, in RecordState before, in RecordState after, Dot writer)
    {
        KeyEntry? entry = data.ShardOf(at.Partition).Find(data.HashOf(at.Key), at.Key);
        Stamp cut = at.Element.IsEmpty && at.Kind == data.Types.Single?.Kind ? Stamp.Zero : entry?.Cut ?? Stamp.Zero;
        List<Pair> earlier = PairsIn(before.Cell, at.Kind.Conflicts!, cut);
        List<Pair> current = PairsIn(after.Cell, at.Kind.Conflicts!, cut);
        foreach (Pair pair in earlier)
        {
            if (!current.Exists(pair.HasSameLoser) && IsUndone(pair, after, writer))
            {
                reports.Withdraw(ConflictReports.IdOf(at, pair.Kind, pair.Basis));
                ReviewDependents(at, entry, pair, isWithdrawn: true);
            }
        }

        foreach (Pair pair in current)
        {
            // A node that had neither write, such as a new one, only copies an old conflict.
            if (earlier.Exists(pair.IsSame) || !(Holds(before, pair.Loser) || Holds(before, pair.Winner)))
            {
                continue;
            }

            if (pair.Kind != ConflictKind.Value || !AreEqual(at, pair.Loser, pair.Winner))
            {
                reports.Report(at, pair.Kind, pair.Basis, pair.Loser, pair.Winner.Dot, ConflictReports.DeadlineOf(after.Cell, pair.Loser.Origin));
            }

            ReviewDependents(at, entry, pair, isWithdrawn: false);
        }
    }

    private static bool AreRivals(in CellDot left, in CellDot right, ConflictForm form)
    {
        if (!left.IsLive || !right.IsLive)
        {
            // One side has acknowledged its delivery already.
            return form.IsDelivery && (left.IsLive || right.IsLive) && (left.State == DotState.Final || right.State == DotState.Final);
        }

        return left.State == right.State && left.State != DotState.Live
            ? left.State == DotState.LiveIfFirst
            : form.IsDelivery || left.Paged is not null || right.Paged is not null || !left.Payload.Span.SequenceEqual(right.Payload.Span);
    }

    private static List<Pair> PairsIn(Cell? record, ConflictForm form, Stamp keyCut)
    {
        List<Pair> pairs = [];
        if (record is null)
        {
            return pairs;
        }

        Stamp cut = Stamp.Max(record.Cut, keyCut);
        CellDot winner = record.TryGetVisible(out CellDot visible) ? visible : record.Dots.FirstOrDefault(static dot => dot.State == DotState.Final);
        foreach (CellDot dot in record.Dots)
        {
            if (dot.IsLive && dot.Dot != winner.Dot && Stamp.Min(dot.Stamp, winner.Stamp) > cut && !record.IsFolded(dot.Dot) &&
                AreRivals(dot, winner, form))
            {
                bool isLock = dot.State == DotState.LiveIfFirst && winner.State == DotState.LiveIfFirst;
                pairs.Add(new Pair(form.IsDelivery ? ConflictKind.Delivery : isLock ? ConflictKind.Lock : ConflictKind.Value, dot, winner));
            }
        }

        return pairs;
    }

    private static bool Holds(in RecordState state, in CellDot write) => write.IsLive
        ? state.TryGetLive(write.Dot, out _)
        : PeerChange.Reaches(state.Cell, write.Dot);

    /// <summary>A lock was granted twice unless one side released it before the other took it.</summary>
    private static bool IsUndone(Pair pair, in RecordState after, Dot writer)
    {
        bool holdsLoser = Holds(after, pair.Loser);
        return holdsLoser != Holds(after, pair.Winner) && (pair.Kind == ConflictKind.Value ||
            (pair.Kind == ConflictKind.Lock && writer != default && writer.Stamp < (holdsLoser ? pair.Loser : pair.Winner).Stamp));
    }

    /// <summary>The changes inside a losing value are hidden with it.</summary>
    private void ReviewDependents(in RecordAddress at, KeyEntry? entry, Pair pair, bool isWithdrawn)
    {
        if (entry?.Elements is not { HasDependents: true } elements || pair.Loser.Paged is not null ||
            at.Kind.Conflicts!.DependentsOf(at.Element, pair.Loser.Payload.Span) is not { } prefix ||
            (pair.Winner.Paged is null && prefix.AsSpan().SequenceEqual(at.Kind.Conflicts.DependentsOf(at.Element, pair.Winner.Payload.Span))))
        {
            return;
        }

        int left = ConflictReports.HiddenRecordsMax;
        for (ElementTree.Position position = elements.Tree.First(); position.IsValid && left > 0; position = position.Next())
        {
            if (!position.IsVisible || data.Types.KindOf(position.Tag) is not { IsDependent: true, Conflicts: not null } kind ||
                !position.NameOf(kind).StartsWith(prefix))
            {
                continue;
            }

            left--;
            var dependent = RecordAddress.Of(entry, kind, position.NameOf(kind).ToArray());
            CellDot write = ConflictReports.WriteOf(position.State);
            if (isWithdrawn)
            {
                reports.Withdraw(ConflictReports.IdOf(dependent, ConflictKind.Update, write.Dot));
            }
            else
            {
                reports.Report(dependent, ConflictKind.Update, write.Dot, write, pair.Winner.Dot);
            }
        }
    }

    private sealed record Pair(ConflictKind Kind, CellDot Loser, CellDot Winner)
    {
        /// <summary>The two sides of a delivery may disagree about its loser.</summary>
        public Dot Basis => Kind == ConflictKind.Delivery ? default : Loser.Dot;

        public bool HasSameLoser(Pair other) => Kind == other.Kind && Loser.Dot == other.Loser.Dot;

        public bool IsSame(Pair other) => HasSameLoser(other) && Winner.Dot == other.Winner.Dot;
    }
}
