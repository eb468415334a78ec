using System.Security.Cryptography;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.TimeSeries.Records;

namespace Marekvs.Modules.TimeSeries.Indexing;

/// <summary>
/// The node-wide rows of one space. They only name candidates: a query checks the labels of the key itself.
/// <code>
/// 'k' space u16 | partition u16 | name       the labels of a series
/// 'l' space u16 | hash of a label | name     nothing
/// 'p' space u16 | name                       nothing; the sealer has to look at the series
/// </code>
/// </summary>
internal readonly struct IndexRows(INodeIndex index, int space)
{
    private const int HashBytes = 8;

    public byte[] SeriesRow(byte[] name) => [.. Prefix('k'), .. Partitioned(name)];

    public byte[] LabelRow(Label label, byte[] name) => [.. LabelPrefix(label), .. name];

    public byte[] PendingRow(byte[] name) => [.. Prefix('p'), .. name];

    public byte[]? LabelsOf(byte[] name) => index.Find(SeriesRow(name));

    /// <summary>All series after one, by partition and name.</summary>
    public IEnumerable<IndexedSeries> Series(byte[]? after)
    {
        byte[] prefix = Prefix('k');
        return Rows(prefix, after is null ? null : Partitioned(after))
            .Select(row => new IndexedSeries(row.Key[(prefix.Length + sizeof(ushort))..], row.Value));
    }

    public IEnumerable<byte[]> SeriesIn(ushort partition) => Suffixes([.. Prefix('k'), .. BigEndian(partition)], after: null);

    /// <summary>The series with a label, by name.</summary>
    public IEnumerable<byte[]> SeriesWith(Label label, byte[]? after) => Suffixes(LabelPrefix(label), after);

    public IEnumerable<byte[]> Pending(byte[]? after) => Suffixes(Prefix('p'), after);

    private static byte[] Partitioned(byte[] name) => [.. BigEndian(KeyAddress.PartitionOf(name)), .. name];

    private static byte[] BigEndian(int number) => [(byte)(number >> 8), (byte)number];

    private byte[] Prefix(char table) => [(byte)table, .. BigEndian(space)];

    private byte[] LabelPrefix(Label label) => [.. Prefix('l'), .. SHA256.HashData([.. label.Name, 0, .. label.Value]).AsSpan(0, HashBytes)];

    private IEnumerable<byte[]> Suffixes(byte[] prefix, byte[]? after) => Rows(prefix, after).Select(row => row.Key[prefix.Length..]);

    private IEnumerable<(byte[] Key, byte[] Value)> Rows(byte[] prefix, byte[]? after)
    {
        byte[] limit = prefix[..(prefix.AsSpan().LastIndexOfAnyExcept(byte.MaxValue) + 1)];
        limit[^1]++;
        return index.Scan(after is null ? prefix : [.. prefix, .. after, 0], limit);
    }
}

/// <summary>A series that the index names, with its labels if those were read on the way.</summary>
internal sealed record IndexedSeries(byte[] Name, byte[]? Labels = null);
