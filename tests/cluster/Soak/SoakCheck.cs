using Marekvs.Cluster.Tests.Histories;

namespace Marekvs.Cluster.Tests.Soak;

/// <summary>
/// Judges a round by what its clients were told and what is there in the end. It knows the promises of
/// docs/consistency.md, and nothing of how nodes keep them. No rule speaks of time.
/// </summary>
internal static class SoakCheck
{
    /// <summary>Errors by which a node says that it cannot serve now.</summary>
    private static readonly string[] Refusals = ["LOADING", "CLUSTERDOWN", "TRYAGAIN", "EXECABORT"];

    /// <summary>What must not be in the end, whatever has happened: something lost, made up, or back again.</summary>
    public static IEnumerable<string> OfState(IReadOnlyList<Operation> history, ObservedState state)
    {
        // Both sides of a cut may have got a job, and so may a call without an answer: it then lies in two lists.
        HashSet<string> shared =
        [
            .. history.Where(o => o.Verb == Verb.Take).GroupBy(o => o.Place)
                .Where(takes => takes.Any(o => o.Outcome == Outcome.Indeterminate) || GivenTwice(takes).Any())
                .Select(takes => takes.Key),
        ];
        return HistoryCheck.OfState(
            history.Where(o => o.Verb is Verb.Increment or Verb.Add or Verb.Remove or Verb.Write).Select(o =>
                o is { Verb: Verb.Remove, Outcome: Outcome.Acknowledged } && shared.Contains(o.Place)
                    ? o with { Outcome = Outcome.Indeterminate }
                    : o),
            state with
            {
                Collections = state.Collections.ToDictionary(
                    c => c.Key, c => shared.Contains(c.Key) ? [.. c.Value.Distinct()] : c.Value),
            });
    }

    /// <summary>Answers that must never be given.</summary>
    public static IEnumerable<string> OfAnswers(IReadOnlyList<Operation> history)
    {
        var written = history.Where(o => o.Verb == Verb.Write && o.Outcome != Outcome.Failed)
            .Select(o => (o.Place, o.Value)).ToHashSet();
        return history.Where(o => o switch
        {
            { Outcome: Outcome.Failed } => !Refusals.Contains(o.Answer!.Split(' ')[0]),
            { Outcome: Outcome.Acknowledged, Verb: Verb.Expect } => o.Answer != o.Value,
            { Outcome: Outcome.Acknowledged, Verb: Verb.Read, Answer: { } read } => !written.Contains((o.Place, read)),
            _ => false,
        }).Select(o => $"client {o.Client} was told {o.Answer ?? "nil"} of {o.Place}");
    }

    /// <summary>Answers that must not be given while all nodes are connected, when they are to answer as one.</summary>
    public static IEnumerable<string> OfConnected(IReadOnlyList<Operation> history, ObservedState state)
    {
        Operation[] answered = [.. history.Where(o => o.Outcome == Outcome.Acknowledged)];
        return
        [
            .. HistoryCheck.OfSessions(history),
            .. HistoryCheck.OfCounting(history),
            .. GivenTwice(answered.Where(o => o.Verb is Verb.Take or Verb.Increment)),
            .. answered.Where(o => o.Verb == Verb.Remove && o.Answer == "0")
                .Select(o => $"client {o.Client} did not find its own {o.Value} in {o.Place}"),
            .. answered.Where(o => o.Verb == Verb.ReadBoth && o.Answer!.Split(' ').Distinct().Count() > 1)
                .Select(o => $"client {o.Client} saw half a transaction in {o.Place}: {o.Answer}"),
            .. answered.Where(o => o is { Verb: Verb.Follow, Answer: not null }).GroupBy(o => (o.Client, o.Place))
                .Where(read => !read.Select(o => o.Answer).SequenceEqual(state.Elements(read.Key.Place).Take(read.Count())))
                .Select(read => $"client {read.Key.Client} skipped an entry of {read.Key.Place}"),
            .. HeldTwice(answered),
        ];
    }

    /// <summary>The same within each region. The global lock is unique only while the regions are connected; while they are not,
    /// all other calls must still succeed.</summary>
    public static IEnumerable<string> OfRegions(Round round, ObservedState state, bool wereConnected)
    {
        ILookup<bool, Operation> byIsGlobal = round.History.ToLookup(o => o.Place == round.GlobalLock);
        return byIsGlobal[false].GroupBy(o => round.Layout.RegionOfClient(o.Client)).SelectMany(region => OfConnected([.. region], state))
            .Concat(wereConnected ? OfConnected([.. byIsGlobal[true]], state) : OfAvailability(byIsGlobal[false]));
    }

    /// <summary>Calls that did not succeed.</summary>
    public static IEnumerable<string> OfAvailability(IEnumerable<Operation> history) =>
        history.Where(o => o.Outcome != Outcome.Acknowledged).Select(o => $"client {o.Client} got {o.Answer ?? "no reply"} for {o.Place}");

    public static string? FindUnserved(IEnumerable<Operation> calls) => Enumerable.Range(0, SoakRun.Clients)
        .Except(calls.Where(o => o is { Outcome: Outcome.Acknowledged, Answer: not null }).Select(o => o.Client))
        .Select(client => $"client {client} is not served").FirstOrDefault();

    private static IEnumerable<string> GivenTwice(IEnumerable<Operation> takes) =>
        takes.Where(o => o is { Outcome: Outcome.Acknowledged, Answer: not null }).CountBy(o => (o.Place, o.Answer))
            .Where(given => given.Value > 1).Select(given => $"{given.Key.Place} gave {given.Key.Answer} out {given.Value} times");

    private static IEnumerable<string> HeldTwice(Operation[] answered)
    {
        var holders = new Dictionary<string, int>();
        foreach (Operation operation in answered)
        {
            if (operation is { Verb: Verb.Lock, Answer: not null } && !holders.TryAdd(operation.Place, operation.Client))
            {
                yield return $"client {operation.Client} got {operation.Place} while {holders[operation.Place]} had it";
            }
            else if (operation.Verb == Verb.Unlock && holders.GetValueOrDefault(operation.Place, -1) == operation.Client)
            {
                holders.Remove(operation.Place);
            }
        }
    }
}
