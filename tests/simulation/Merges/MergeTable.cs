namespace Marekvs.Simulation.Tests.Merges;

/// <summary>The results that no serial order gives, each with its row in the manual's merge table.</summary>
internal static class MergeTable
{
    /// <summary>The commands that remove a whole key. The set has only one member.</summary>
    private static readonly string[] Deletes = ["DEL k", "GETDEL k", "SREM k a"];

    public static readonly Row[] Rows =
    [
        new("Two pops", NeedsTwoCoordinators: true, static pair =>
            pair.First == pair.Second && pair.First is "LPOP k" or "ZPOPMIN k" ? [.. pair.Setup, pair.First] : null),
        new("`SET XX` over another type and a delete or a new TTL", NeedsTwoCoordinators: false, static pair =>
            pair.Setup is [string creation, ..] && !IsOfString(creation) &&
            new[] { pair.Second, pair.First }.FirstOrDefault(IsSetXx) is { } write
                ? [.. pair.Setup, write]
                : null),
        new("`SET XX` and a later edit of a counter", NeedsTwoCoordinators: true, static pair =>
            pair.Setup is ["INCRBY k 55", ..] && pair.First.Contains(" XX KEEPTTL", StringComparison.Ordinal) &&
            pair.Second.StartsWith("APPEND", StringComparison.Ordinal)
                ? [.. pair.Setup, pair.Second]
                : null),
        new("A delete and a write to a key with a TTL", NeedsTwoCoordinators: false, static pair =>
            pair.Setup is [_, string expiry] && Beside(pair, Deletes) is { } write && IsAddition(write)
                ? [write, expiry]
                : null),
    ];

    /// <returns>The other command of a pair that has one of these; otherwise null.</returns>
    private static string? Beside(WritePair pair, params string[] commands) =>
        commands.Contains(pair.First) ? pair.Second : commands.Contains(pair.Second) ? pair.First : null;

    private static bool IsSetXx(string command) => command.Split(' ') is ["SET", _, _, "XX", ..];

    private static bool IsOfString(string command) => command.Split(' ')[0] is "SET" or "INCRBY" or "PFADD";

    /// <summary>Whether a command changes part of a key and keeps its TTL.</summary>
    private static bool IsAddition(string command) => !command.StartsWith("SET ", StringComparison.Ordinal);

    /// <param name="Name">The first cell of the row.</param>
    /// <param name="NeedsTwoCoordinators">Whether a common coordinator rules the result out.</param>
    /// <param name="Equivalent">
    /// The commands that give the row's result on a standalone node; null for a pair that the row does not cover.
    /// </param>
    public sealed record Row(string Name, bool NeedsTwoCoordinators, Func<WritePair, string[]?> Equivalent);
}
