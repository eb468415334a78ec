using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Hosting;

namespace Marekvs.Modules.Diagnostics.Conflicts;

/// <summary>One side of a conflict.</summary>
/// <param name="Dot">The write; default if it is not known.</param>
/// <param name="Region">The region of its node.</param>
internal readonly record struct ConflictSide(Dot Dot, string Region)
{
    public bool IsKnown => Dot != default;

    public long Time => Dot.Stamp.UnixMilliseconds;
}

/// <summary>An entry of the conflict log. See <see cref="Conflict"/> for its fields.</summary>
internal sealed record LoggedConflict(ulong Id, ConflictKind Kind, byte[] Key, string Type, ConflictSide Loser, ConflictSide Winner)
{
    public const string Routine = "routine";

    /// <summary>Connected nodes of a region see each other's writes well within this time.</summary>
    private const long RaceMilliseconds = 3000;

    /// <summary>The memory of an entry in the log, besides its byte strings.</summary>
    private const int FixedBytes = 512;

    /// <summary>The names of the kinds in the order of <see cref="ConflictKind"/>, and then <see cref="Routine"/>.</summary>
    public static IReadOnlyList<string> Labels { get; } = ["value", "lock", "update", "type", "pop", "delivery", Routine];

    public byte[]? Element { get; init; }

    public byte[]? Value { get; init; }

    public int Length { get; init; }

    public long Deadline { get; init; } = Cell.NoDeadline;

    /// <summary>Whether only nodes of the loser's region have found it.</summary>
    public bool IsLocal { get; init; }

    /// <summary>Whether a node of the loser's region has found it too late for a race between connected nodes.</summary>
    public bool IsLate { get; init; }

    /// <summary>Whether it is a race within a connected region. On a single Redis, one write would have replaced the other too.</summary>
    public bool IsRoutine => Kind is ConflictKind.Value or ConflictKind.Update or ConflictKind.Pop && !IsLate &&
        (Winner.IsKnown ? Winner.Region == Loser.Region && Math.Abs(Winner.Time - Loser.Time) <= RaceMilliseconds : IsLocal);

    public string Label => IsRoutine ? Routine : Labels[(int)Kind];

    public long Bytes => FixedBytes + (long)Key.Length + (Element?.Length ?? 0) + (Value?.Length ?? 0);

    /// <param name="conflict">The conflict.</param>
    /// <param name="regionOf">Finds the region of a node.</param>
    /// <param name="self">The node that has found it.</param>
    /// <param name="now">Unix milliseconds.</param>
    public static LoggedConflict Of(Conflict conflict, Func<ushort, string> regionOf, ushort self, long now)
    {
        var loser = new ConflictSide(conflict.Loser, regionOf(conflict.Loser.Origin.Node));
        var winner = new ConflictSide(conflict.Winner, regionOf(conflict.Winner.Origin.Node));
        bool isLocal = loser.Region == regionOf(self);
        return new LoggedConflict(conflict.Id, conflict.Kind, conflict.Key, conflict.Type, loser, winner)
        {
            Element = conflict.Element,
            Value = conflict.Value,
            Length = conflict.Length,
            Deadline = conflict.Deadline,
            IsLocal = isLocal,
            IsLate = isLocal && now - Math.Max(loser.Time, winner.Time) > RaceMilliseconds,
        };
    }

    /// <summary>Combines two reports of one conflict: the later writes count. Each side of a pop knows only the other's.</summary>
    public static LoggedConflict Merge(LoggedConflict left, LoggedConflict right)
    {
        bool isLeftLater = (left.Loser.Dot, left.Winner.Dot).CompareTo((right.Loser.Dot, right.Winner.Dot)) >= 0;
        (LoggedConflict later, LoggedConflict earlier) = isLeftLater ? (left, right) : (right, left);
        bool hasSameLoser = later.Loser.Dot == earlier.Loser.Dot;
        return later with
        {
            Winner = later.Winner.IsKnown ? later.Winner : later.Kind == ConflictKind.Pop && !hasSameLoser ? earlier.Loser : earlier.Winner,
            Value = later.Value ?? (hasSameLoser ? earlier.Value : null),
            IsLocal = left.IsLocal && right.IsLocal,
            IsLate = left.IsLate || right.IsLate,
        };
    }
}
