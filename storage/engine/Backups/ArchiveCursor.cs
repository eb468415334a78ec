using System.IO.Hashing;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Services;

namespace Marekvs.Storage.Engine;

/// <summary>How far the journal is archived; the file "archived" beside it.
/// <code>journal identity 16 | position i64 | through u64 | newest u64 | sequence u32 | is first u8 | XxHash3 u64</code></summary>
internal sealed record ArchiveCursor(long Position, Stamp Through, Stamp Newest, uint Sequence, bool IsFirst)
{
    private const int Bytes = 16 + (3 * sizeof(ulong)) + sizeof(uint) + 1;

    /// <returns>Null if the file is missing, damaged or of another journal. The archive then has a gap.</returns>
    public static ArchiveCursor? Load(string directory, Guid journal)
    {
        byte[] file = File.Exists(PathIn(directory)) ? File.ReadAllBytes(PathIn(directory)) : [];
        var reader = new RecordReader(file);
        if (file.Length != Bytes + sizeof(ulong) || new Guid(reader.ReadBytes(16)) != journal)
        {
            return null;
        }

        var cursor = new ArchiveCursor(
            reader.ReadInt64(), new Stamp(reader.ReadUInt64()), new Stamp(reader.ReadUInt64()), reader.ReadUInt32(), reader.ReadByte() == 1);
        return reader.ReadUInt64() == XxHash3.HashToUInt64(file.AsSpan(0, Bytes)) ? cursor : null;
    }

    public void Save(string directory, Guid journal)
    {
        var file = new RecordWriter();
        journal.TryWriteBytes(file.Reserve(16));
        file.WriteInt64(Position);
        file.WriteUInt64(Through.Value);
        file.WriteUInt64(Newest.Value);
        file.WriteUInt32(Sequence);
        file.WriteByte(IsFirst ? (byte)1 : (byte)0);
        file.WriteUInt64(XxHash3.HashToUInt64(file.Written));
        FileReplacement.Write(PathIn(directory), file.ToArray(), UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }

    private static string PathIn(string directory) => Path.Combine(directory, "archived");
}
