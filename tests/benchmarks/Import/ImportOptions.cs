namespace Marekvs.Benchmarks.Import;

/// <summary>How much is brought in.</summary>
/// <param name="Keys">Strings in the file.</param>
/// <param name="Megabytes">The node's bound of memory.</param>
/// <param name="Rate">Writes a second at the master that is followed.</param>
/// <param name="Seconds">For how long.</param>
internal sealed record ImportOptions(int Keys, int Megabytes, int Rate, int Seconds)
{
    public static ImportOptions From(Options options)
    {
        var import = new ImportOptions(
            options.Number("keys", 2_000_000), options.Number("memory", 1024), options.Number("rate", 50_000), options.Number("seconds", 10));
        options.RejectUnknown();
        return import;
    }
}
