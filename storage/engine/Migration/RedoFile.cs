using System.Buffers.Binary;
using System.IO.Hashing;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;
using Microsoft.Win32.SafeHandles;

namespace Marekvs.Storage.Engine;

/// <summary>
/// Reads the file in which a node of format 3 kept the writes of one large command.
/// <code>
/// file, little-endian   "MKVREDO7" | marks u32 | marks x u8: 1 if a client has since deleted the n-th key that the frames name | frames
/// frame                 length u32 | low half of XxHash3(body) u32 | body
/// body                  kind u8 | klen varint | stored name | content, see RedoFrameKind
/// </code>
/// The last mark belongs to no key. It is 2 if the command only removes data.
/// </summary>
internal sealed class RedoFile(string path) : IDisposable
{
    public const string Extension = ".redo";
    public const string DraftExtension = ".redo-draft";

    private const int MagicBytes = 8;
    private const int MarksAt = MagicBytes + sizeof(int);
    private const int FrameHeaderBytes = 8;
    private const byte FreesSpaceMark = 2;

    private readonly SafeFileHandle _file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
    private readonly Dictionary<byte[], int> _indexes = new(BytesComparer.Instance);
    private byte[] _marks = [];

    /// <summary>The stored names of the keys, in the order of their first frames.</summary>
    public List<byte[]> Keys { get; } = [];

    public long FirstFrame => MarksAt + _marks.Length;

    /// <summary>Whether the command only removes data, and so may use the disk's reserve.</summary>
    public bool FreesSpace => _marks[^1] == FreesSpaceMark;

    /// <summary>Opens a committed file and verifies all its frames.</summary>
    /// <exception cref="JournalException">It is damaged.</exception>
    public static RedoFile Open(string path)
    {
        var file = new RedoFile(path);
        try
        {
            byte[] header = file.Read(0, MarksAt);
            file.Require(header.AsSpan().StartsWith("MKVREDO7"u8));
            file._marks = file.Read(MarksAt, BinaryPrimitives.ReadInt32LittleEndian(header.AsSpan(MagicBytes)));
            file.Require(file.Frames(file.FirstFrame).All(frame => frame.Key < file._marks.Length - 1));
            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    public IEnumerable<RedoFrame> Frames(long position)
    {
        while (position < RandomAccess.GetLength(_file))
        {
            RedoFrame frame = ReadFrame(position);
            position = frame.End;
            yield return frame;
        }
    }

    public bool IsDeleted(int key) => _marks[key] != 0;

    /// <summary>Removes the file durably: if it came back, it would overwrite later writes.</summary>
    public void Remove()
    {
        File.Delete(path);
        DiskSync.SyncDirectory(Path.GetDirectoryName(path)!);
    }

    public void Dispose() => _file.Dispose();

    private RedoFrame ReadFrame(long position)
    {
        byte[] header = Read(position, FrameHeaderBytes);
        byte[] body = Read(position + FrameHeaderBytes, BinaryPrimitives.ReadInt32LittleEndian(header));
        Require((uint)XxHash3.HashToUInt64(body) == BinaryPrimitives.ReadUInt32LittleEndian(header.AsSpan(sizeof(int))));
        var reader = new RecordReader(body);
        var kind = (RedoFrameKind)reader.ReadByte();
        byte[] key = reader.ReadBytes(reader.ReadLength()).ToArray();
        if (_indexes.TryAdd(key, Keys.Count))
        {
            Keys.Add(key);
        }

        return new RedoFrame(kind, _indexes[key], reader.ReadRest().ToArray(), position + FrameHeaderBytes + body.Length);
    }

    private byte[] Read(long position, int length)
    {
        Require(length > 0 && position + length <= RandomAccess.GetLength(_file));
        byte[] bytes = new byte[length];
        Require(RandomAccess.Read(_file, bytes, position) == length);
        return bytes;
    }

    private void Require(bool isIntact)
    {
        if (!isIntact)
        {
            throw new JournalException(
                $"The redo file {path} is damaged. Remove it to start anyway; the key that its command wrote may then be incomplete.");
        }
    }
}

/// <summary>What is applied to one key in one journal entry.</summary>
internal sealed record RedoFrame(RedoFrameKind Kind, int Key, byte[] Content, long End);

internal enum RedoFrameKind : byte
{
    /// <summary>Operations; see <see cref="RedoOperations"/>.</summary>
    Writes = 1,

    /// <summary>Operations that remove the records which a delete has observed. They run only if the key has changed since.</summary>
    Observed = 2,

    /// <summary>Deletes the key. The content is empty, or in a cluster the key's digest (u64) before it was observed.</summary>
    Delete = 3,

    /// <summary>See <see cref="RedoRange"/>. It is applied until its range is empty.</summary>
    Range = 4,

    /// <summary>Extends the key's deadline. The content is the old and the new one (i64).</summary>
    Prolong = 5,

    /// <summary>Operations that write the key again. They run only if its old deadline had passed at the last Prolong frame.</summary>
    Restore = 6,
}
