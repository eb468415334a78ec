using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Backup.Format;

/// <summary>One <see cref="JournalPart"/> in the archive, as its name describes it.
/// <code>
/// archive/CLUSTER/NODE/NEWEST-AFTER-THROUGH-SEQUENCE     a SealedFile: header length varint | SegmentHeader in JSON | entries
/// </code></summary>
internal sealed partial record Segment(string Cluster, ushort Node, Stamp Newest, Stamp After, Stamp Through, uint Sequence)
{
    public const string Root = "archive/";

    public string Key => $"{Root}{Cluster}/{Node}/{Newest.Value:x16}-{After.Value:x16}-{Through.Value:x16}-{Sequence:x8}";

    /// <returns>Null for another file.</returns>
    public static Segment? Parse(string key)
    {
        GroupCollection parts = KeyPattern().Match(key).Groups;
        Stamp Hex(int index) => new(ulong.Parse(parts[index].ValueSpan, NumberStyles.HexNumber, CultureInfo.InvariantCulture));
        return ushort.TryParse(parts[2].ValueSpan, CultureInfo.InvariantCulture, out ushort node)
            ? new Segment(parts[1].Value, node, Hex(3), Hex(4), Hex(5), (uint)Hex(6).Value)
            : null;
    }

    public static byte[] Encode(SegmentHeader header, ReadOnlySpan<byte> entries)
    {
        byte[] json = JsonSerializer.SerializeToUtf8Bytes(header, BackupJson.Default.SegmentHeader);
        var content = new RecordWriter(json.Length + entries.Length + sizeof(long));
        content.WriteLength(json.Length);
        content.WriteBytes(json);
        content.WriteBytes(entries);
        return SealedFile.Seal(content.Written);
    }

    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    public (SegmentHeader Header, ReadOnlyMemory<byte> Entries) Decode(byte[] file)
    {
        byte[] content = SealedFile.Open(file, Key);
        var reader = new RecordReader(content);
        SegmentHeader? header = JsonSerializer.Deserialize(reader.ReadBytes(reader.ReadLength()), BackupJson.Default.SegmentHeader);
        return header?.Key == Key ? (header, content.AsMemory(reader.Position)) : throw new InvalidDataException($"{Key} is damaged: it has another file's content");
    }

    [GeneratedRegex("^archive/([^/]+)/([0-9]+)/([0-9a-f]{16})-([0-9a-f]{16})-([0-9a-f]{16})-([0-9a-f]{8})$")]
    private static partial Regex KeyPattern();
}

/// <param name="Key">The file's own name.</param>
/// <param name="IsFirst">See <see cref="JournalPart.IsFirst"/>.</param>
/// <param name="PeersUp">The other nodes that were up.</param>
/// <param name="Received">See <see cref="JournalPart.Received"/>.</param>
/// <param name="Flushes">See <see cref="JournalPart.Flushes"/>.</param>
/// <param name="Maps">The shared maps, if they have changed.</param>
internal sealed record SegmentHeader(string Key, bool IsFirst, ushort[] PeersUp, ReceivedWrites[] Received, ulong[] Flushes, byte[]? Maps);

/// <summary>The timestamps of the first and the last of some writes of a node.</summary>
internal sealed record ReceivedWrites(ushort Node, ulong First, ulong Last);
