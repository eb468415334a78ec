namespace Marekvs.Benchmarks.Size;

/// <summary>What is filled with what.</summary>
/// <param name="Shapes">The data.</param>
/// <param name="Count">How many of each.</param>
/// <param name="Rounds">How often.</param>
/// <param name="Valkey">The program valkey-server; empty for none.</param>
/// <param name="Garnet">The program garnet-server; empty for none.</param>
internal sealed record SizeOptions(IReadOnlyList<SizeShape> Shapes, int Count, int Rounds, string Valkey, string Garnet)
{
    public static SizeOptions From(Options options)
    {
        string known = string.Join(',', SizeShape.All.Select(shape => shape.Name));
        var size = new SizeOptions(
            [
                .. options.Words("shapes", known).Select(name => SizeShape.All.FirstOrDefault(shape => shape.Name == name) ??
                    throw new OptionException($"--shapes holds {name}; known are {known}")),
            ],
            options.Number("count", 1_000_000),
            options.Number("rounds", 1),
            options.Text("valkey", ""),
            options.Text("garnet", ""));
        options.RejectUnknown();
        return size;
    }
}
