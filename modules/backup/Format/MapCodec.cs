using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Modules.Backup.Format;

/// <summary>Shared maps, such as functions and users: <c>{ map name | key | value }</c>, each with its length.</summary>
internal static class MapCodec
{
    /// <summary>It says which space of keys each database stands for. A restore resolves that, and does not copy the map.</summary>
    public const string Swaps = "databases";

    public static byte[] Write(IEnumerable<(string Name, IReadOnlyDictionary<byte[], byte[]> Entries)> maps)
    {
        var bytes = new RecordWriter();
        foreach ((string name, IReadOnlyDictionary<byte[], byte[]> entries) in maps)
        {
            foreach (byte[] field in entries.SelectMany(entry => (byte[][])[Encoding.ASCII.GetBytes(name), entry.Key, entry.Value]))
            {
                bytes.WriteLength(field.Length);
                bytes.WriteBytes(field);
            }
        }

        return bytes.ToArray();
    }

    /// <exception cref="RecordFormatException">They do not decode.</exception>
    public static Dictionary<string, Dictionary<byte[], byte[]>> Read(ReadOnlySpan<byte> bytes)
    {
        Dictionary<string, Dictionary<byte[], byte[]>> maps = [];
        for (var reader = new RecordReader(bytes); reader.Remaining > 0;)
        {
            string name = Encoding.ASCII.GetString(reader.ReadBytes(reader.ReadLength()));
            byte[] key = reader.ReadBytes(reader.ReadLength()).ToArray();
            maps.TryAdd(name, new(BytesComparer.Instance));
            maps[name][key] = reader.ReadBytes(reader.ReadLength()).ToArray();
        }

        return maps;
    }
}
