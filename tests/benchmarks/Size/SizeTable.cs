using System.Globalization;

namespace Marekvs.Benchmarks.Size;

/// <summary>Medians of what servers need for shapes, and their ratios to those of the first server, as a Markdown table.
/// </summary>
internal sealed class SizeTable
{
    private readonly List<(string Shape, string Server, double[] Figures)> _results = [];

    /// <summary>The figures. A restart is NaN when data was missing after it.</summary>
    public static IReadOnlyList<string> Columns { get; } =
        ["bytes each", "1,000/s", "processor µs each", "p99 ms", "p99.9 ms", "longest ms", "restart s"];

    public static string Describe(IEnumerable<double> figures) =>
        string.Join(" | ", figures.Select(figure => figure.ToString(figure < 10 ? "F2" : "F0", CultureInfo.InvariantCulture)));

    public void Add(string shape, string server, double[] figures) => _results.Add((shape, server, figures));

    public void Print(TextWriter output)
    {
        output.WriteLine($"\n| Shape | Server | {string.Join(" | ", Columns)} |");
        output.WriteLine($"|---|---|{string.Concat(Columns.Select(_ => "--:|"))}");
        List<(string Server, double[] Ratios)> ratios = [];
        foreach (var shape in _results.GroupBy(result => result.Shape))
        {
            double[]? first = null;
            foreach (IGrouping<string, double[]> server in shape.GroupBy(result => result.Server, result => result.Figures))
            {
                double[] medians = ByColumn(server, figures => figures.Order().ElementAt(server.Count() / 2));
                first ??= medians;
                ratios.Add((server.Key, [.. medians.Zip(first, (own, other) => own / other)]));
                output.WriteLine($"| {shape.Key} | {server.Key} | {Describe(medians)} |");
            }
        }

        foreach (IGrouping<string, double[]> server in ratios.GroupBy(row => row.Server, row => row.Ratios).Skip(1))
        {
            double[] means = ByColumn(server, column => Math.Exp(column.Average(Math.Log)));
            output.WriteLine($"| geometric mean against {ratios[0].Server} | {server.Key} | {Describe(means)} |");
        }
    }

    private static double[] ByColumn(IEnumerable<double[]> rows, Func<IEnumerable<double>, double> sumUp) =>
        [.. Columns.Select((_, column) => sumUp(rows.Select(row => row[column])))];
}
