using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.TimeSeries.Records;

/// <summary>Follows compaction rules. A rule holds while both series name each other, so deleting or copying one needs no cleanup.</summary>
internal static class Links
{
    /// <summary>A series that has a source feeds no other, so concurrently created rules cannot form a cycle.</summary>
    public static Rule[] RulesOf(Series series) => series.Source is null ? series.Rules : [];

    public static Series? DestinationOf(Series source, Rule rule) =>
        source.Source is null && Open(source, rule.Destination) is { Source: { } name } destination && name.AsSpan().SequenceEqual(source.Name) ? destination : null;

    public static (Series Series, Rule Rule)? SourceOf(Series destination) =>
        destination.Source is { } name && Open(destination, name) is { Source: null } source && source.RuleFor(destination.Name) is { } rule ? (source, rule) : null;

    public static void Rename(Key key, ReadOnlySpan<byte> newName)
    {
        var series = new Series(key);
        if (SourceOf(series) is var (source, feeding))
        {
            source.RemoveRule(feeding);
            source.PutRule(feeding with { Destination = newName.ToArray() });
        }

        foreach (Rule rule in series.Rules)
        {
            DestinationOf(series, rule)?.Key.Put(SeriesRecords.Metadata, [SeriesRecords.Source], newName);
        }
    }

    private static Series? Open(Series from, byte[] name) => from.Call.TryOpenUnnamed(name, out Key key) && SeriesRecords.IsSeries(key) ? new Series(key) : null;
}
