using Marekvs.Cluster.Tests.Histories;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Soak;

/// <summary>Writes a line for each round, and the sum of all.</summary>
internal sealed class SoakReport(ProcessCluster cluster, TextWriter output)
{
    private const int Megabyte = 1024 * 1024;

    /// <summary>It breaks no promise, but somebody will want to know why.</summary>
    private static readonly TimeSpan Slow = TimeSpan.FromSeconds(12);

    private readonly long _began = TimeProvider.System.GetTimestamp();
    private readonly List<TimeSpan> _agreements = [];
    private readonly List<string> _errors = [];
    private long _calls;
    private int _connected;

    public void Begin() => output.WriteLine(
        "Times are in seconds. Agreed: from the last call until all nodes showed the same. As one: no connection broke\n" +
        "(within a region, if the fault is a wan one), so that all guarantees were checked. Memory and disk: megabytes of the largest node.\n\n" +
        " time round fault    as one calls    p50    p99   most agreed memory  disk errors");

    public void Add(Round round, string fault, bool wasConnected, IReadOnlyList<(TimeSpan Took, Operation Call)> waits, TimeSpan agreed)
    {
        double[] seconds = [.. waits.Select(wait => wait.Took.TotalSeconds).Order().DefaultIfEmpty()];
        string[] errors =
            [.. round.History.Where(o => o.Outcome != Outcome.Acknowledged).Select(o => o.Answer?.Split(' ')[0] ?? "unanswered")];
        _calls += seconds.Length;
        _connected += wasConnected ? 1 : 0;
        _errors.AddRange(errors);
        _agreements.Add(agreed);
        long memory = cluster.Running.Select(node => node.WorkingSet).DefaultIfEmpty().Max();
        output.WriteLine(
            $"{TimeProvider.System.GetElapsedTime(_began).TotalSeconds,5:F0} {round.Number,5} {fault,-8} " +
            $"{(wasConnected ? "yes" : "no"),-6} {seconds.Length,5} {seconds[seconds.Length / 2],6:F3} " +
            $"{seconds[seconds.Length * 99 / 100],6:F3} {seconds[^1],6:F1} {agreed.TotalSeconds,6:F1} " +
            $"{memory / Megabyte,6} {cluster.Nodes.Max(DiskOf) / Megabyte,5} {Count(errors)}");
        string[] slow = [.. waits.Where(wait => wait.Took >= Slow).Select(wait => $"      {wait.Took.TotalSeconds:F1} s: {wait.Call}")];
        if (slow.Length > 0 || agreed >= Slow)
        {
            Array.ForEach(slow, output.WriteLine);
            output.WriteLine($"      Logs: {KeepLogs([round])}");
        }
    }

    /// <summary>Sums up; after a violation the logs of the nodes and the calls of the last rounds are kept.</summary>
    public void End(IReadOnlyList<string> violations, IEnumerable<Round> last)
    {
        TimeSpan[] agreed = [.. _agreements.Order().DefaultIfEmpty()];
        output.WriteLine(
            $"\n{_agreements.Count} rounds, {_connected} of them as one; {_calls} calls; errors: {Count(_errors)}\n" +
            $"Agreed after {agreed[agreed.Length / 2].TotalSeconds:F1} s in the median, {agreed[^1].TotalSeconds:F1} s at most");
        Conclude(violations, last);
    }

    /// <summary>Writes the verdict.</summary>
    public void Conclude(IReadOnlyList<string> violations, IEnumerable<Round> last)
    {
        if (violations.Count == 0)
        {
            output.WriteLine("No violation");
            return;
        }

        output.WriteLine($"{HistoryCheck.Describe(violations)}\nLogs: {KeepLogs(last)}");
    }

    private static string Count(IEnumerable<string> errors) =>
        string.Join(", ", errors.CountBy(error => error).Select(error => $"{error.Value} {error.Key}").DefaultIfEmpty("none"));

    /// <returns>The folder.</returns>
    private string KeepLogs(IEnumerable<Round> rounds)
    {
        string folder = Directory.CreateTempSubdirectory("marekvs-soak-").FullName;
        File.WriteAllLines(Path.Combine(folder, "calls.log"), rounds.SelectMany(round => round.History).Select(o => $"{o}"));
        foreach ((int index, NodeProcess node) in cluster.Nodes.Index())
        {
            File.WriteAllText(Path.Combine(folder, $"node{index + 1}.log"), node.Log);
        }

        return folder;
    }

    private long DiskOf(NodeProcess node) => new DirectoryInfo(cluster.DirectoryOf(node))
        .EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Exists ? file.Length : 0);
}
