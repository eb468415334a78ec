using System.Globalization;
using Marekvs.Benchmarks.Compare;

namespace Marekvs.Benchmarks.Sustained;

/// <summary>A Markdown table of each workload's medians, their ratios (node to peer) and the ratios' geometric means.</summary>
internal sealed class SustainedTable(string peerName)
{
    private static readonly Metric[] Metrics =
    [
        new("1,000/s", "N0", result => result.RequestsPerSecond / 1000),
        new("CPU µs", "F1", result => result.ServerMicroseconds),
        new("p99 ms", "F1", result => result.Percentile99Milliseconds),
    ];

    private readonly List<Row> _rounds = [];

    public void Add(string workload, LoadResult node, LoadResult peer) => _rounds.Add(new Row(workload, node, peer));

    public void Print(TextWriter output)
    {
        Row[] medians =
        [
            .. _rounds.GroupBy(row => row.Workload).Select(rounds => new Row(
                rounds.Key, ComparisonTable.Median(rounds.Select(row => row.Node)), ComparisonTable.Median(rounds.Select(row => row.Peer)))),
        ];
        WriteLine("Workload", metric => $"Marekvs, {metric.Unit} | {peerName} | Ratio");
        WriteLine("---", _ => "--: | --: | --:");
        foreach (Row row in medians)
        {
            WriteLine(row.Workload, metric => $"{metric.Text(row.Node)} | {metric.Text(row.Peer)} | {RatioText(metric.Ratio(row))}");
        }

        WriteLine("**Geometric mean**", metric => $"| | **{RatioText(Math.Exp(medians.Select(metric.Ratio).Average(Math.Log)))}**");

        void WriteLine(string label, Func<Metric, string> cells) =>
            output.WriteLine($"| {label} | {string.Join(" | ", Metrics.Select(cells))} |");
    }

    /// <summary>CPU time has a resolution of 10 ms, so a very short run can measure zero.</summary>
    private static string RatioText(double ratio) => double.IsNormal(ratio) ? ratio.ToString("F2", CultureInfo.InvariantCulture) : "n/a";

    private sealed record Row(string Workload, LoadResult Node, LoadResult Peer);

    private sealed record Metric(string Unit, string Format, Func<LoadResult, double> Value)
    {
        public string Text(LoadResult result) => Value(result).ToString(Value(result) < 1 ? "F2" : Format, CultureInfo.InvariantCulture);

        public double Ratio(Row row) => Value(row.Node) / Value(row.Peer);
    }
}
