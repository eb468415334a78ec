using System.Buffers.Binary;
using System.IO.Hashing;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;
using Microsoft.Win32.SafeHandles;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>
/// The writes of one command that runs in slices. Renaming the synced draft to <c>*.redo</c> commits the command.
/// <code>
/// file, little-endian   "MKVREDO7" | marks u32 | marks x u8: 1 if a client has since deleted the n-th key that the frames name | frames
/// frame                 length u32 | low half of XxHash3(body) u32 | body
/// body                  kind u8 | klen varint | stored name | content, see RedoFrameKind
/// </code>
/// The last mark belongs to no key. It is 2 if the command only removes data.
/// </summary>
internal sealed class RedoFile : IDisposable
{
    public const string Extension = ".redo";
    public const string DraftExtension = ".redo-draft";

    private const int MagicBytes = 8;
    private const int MarksAt = MagicBytes + sizeof(int);
    private const int MarksMin = 64;
    private const int FrameHeaderBytes = 8;
    private const byte FreesSpaceMark = 2;

    private readonly RecordWriter _frame = new(kept: Limits.LargeKeyBytes);
    private readonly Dictionary<byte[], int> _indexes = new(BytesComparer.Instance);
    private byte[] _marks = [];
    private SafeFileHandle _file;
    private string _path;

    private RedoFile(string path, FileMode mode) => (_path, _file) = (path, OpenHandle(path, mode));

    private static ReadOnlySpan<byte> Magic => "MKVREDO7"u8;

    /// <summary>The stored names of the keys, in the order of their first frames.</summary>
    public List<byte[]> Keys { get; } = [];

    public long FirstFrame => MarksAt + _marks.Length;

    public long Length { get; private set; }

    /// <summary>Whether the command only removes data, and so may use the disk's reserve, also after a restart.</summary>
    public bool FreesSpace => _marks[^1] == FreesSpaceMark;

    /// <param name="path">Without an extension.</param>
    /// <param name="names">The number of keys that the command names. It may write a few of them in a second database.</param>
    /// <param name="freesSpace">See <see cref="FreesSpace"/>.</param>
    public static RedoFile Create(string path, int names, bool freesSpace)
    {
        var file = new RedoFile(path + DraftExtension, FileMode.Create) { _marks = [freesSpace ? FreesSpaceMark : (byte)0] };
        file.ExpectKeys(names);
        return file;
    }

    /// <summary>Opens a committed file and verifies all its frames.</summary>
    /// <exception cref="InvalidDataException">It is damaged.</exception>
    public static RedoFile Open(string path)
    {
        var file = new RedoFile(path, FileMode.Open);
        try
        {
            file.Length = RandomAccess.GetLength(file._file);
            file.ReadHeader();
            for (long at = file.FirstFrame; at < file.Length;)
            {
                at = file.Read(at).End;
            }

            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>Makes room for the marks of some keys in a draft without frames.</summary>
    public void ExpectKeys(int count)
    {
        _marks = [.. new byte[MarksMin + count - 1], _marks[^1]];
        Length = FirstFrame;
    }

    public void Append(RedoFrameKind kind, byte[] key, ReadOnlySpan<byte> content)
    {
        IndexOf(key);
        _frame.Clear();
        _frame.Reserve(FrameHeaderBytes);
        _frame.WriteByte((byte)kind);
        _frame.WriteLength(key.Length);
        _frame.WriteBytes(key);
        _frame.WriteBytes(content);
        ReadOnlySpan<byte> body = _frame.Written[FrameHeaderBytes..];
        BinaryPrimitives.WriteInt32LittleEndian(_frame.At(0, 4), body.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(_frame.At(4, 4), (uint)XxHash3.HashToUInt64(body));
        RandomAccess.Write(_file, _frame.Written, Length);
        Length += _frame.Length;
    }

    /// <summary>Reads a frame, whose content is valid until the next one is read.</summary>
    public RedoFrame Read(long position)
    {
        Span<byte> header = stackalloc byte[FrameHeaderBytes];
        ReadExactly(header, position);
        int length = BinaryPrimitives.ReadInt32LittleEndian(header);
        long end = position + FrameHeaderBytes + length;
        Require(length > 0 && end <= Length);
        _frame.Clear();
        ReadExactly(_frame.Reserve(length), position + FrameHeaderBytes);
        Require((uint)XxHash3.HashToUInt64(_frame.Written) == BinaryPrimitives.ReadUInt32LittleEndian(header[4..]));
        var reader = new RecordReader(_frame.Written);
        var kind = (RedoFrameKind)reader.ReadByte();
        int key = IndexOf(reader.ReadBytes(reader.ReadLength()).ToArray());
        return new RedoFrame(kind, key, _frame.WrittenMemory[reader.Position..], end);
    }

    /// <summary>Discards all frames of a draft.</summary>
    public void Clear()
    {
        if (Length > FirstFrame)
        {
            RandomAccess.SetLength(_file, Length = FirstFrame);
            Keys.Clear();
            _indexes.Clear();
        }
    }

    public void Sync()
    {
        byte[] header = [.. Magic, .. new byte[sizeof(int)], .. _marks];
        BinaryPrimitives.WriteInt32LittleEndian(header.AsSpan(MagicBytes), _marks.Length);
        RandomAccess.Write(_file, header, 0);
        DiskSync.SyncFile(_file, _path);
    }

    public void Commit()
    {
        _file.Dispose();
        (string draft, _path) = (_path, Path.ChangeExtension(_path, Extension));
        DiskSync.Rename(draft, _path);
        _file = OpenHandle(_path, FileMode.Open);
    }

    public bool IsDeleted(int key) => Volatile.Read(ref _marks[key]) != 0;

    /// <summary>Marks a key in place, which needs no room on the disk.</summary>
    public void MarkDeleted(int key)
    {
        Volatile.Write(ref _marks[key], 1);
        RandomAccess.Write(_file, [1], MarksAt + key);
        DiskSync.SyncFile(_file, _path);
    }

    /// <summary>Removes the file durably: if it came back, it would overwrite later writes.</summary>
    public void Remove()
    {
        _file.Dispose();
        File.Delete(_path);
        DiskSync.SyncDirectory(Path.GetDirectoryName(_path)!);
    }

    public void Dispose() => _file.Dispose();

    private static SafeFileHandle OpenHandle(string path, FileMode mode) => File.OpenHandle(path, mode, FileAccess.ReadWrite, FileShare.ReadWrite);

    private void ReadHeader()
    {
        Span<byte> header = stackalloc byte[MarksAt];
        ReadExactly(header, 0);
        int marks = header.StartsWith(Magic) ? BinaryPrimitives.ReadInt32LittleEndian(header[MagicBytes..]) : 0;
        Require(marks >= MarksMin && marks < Length - MarksAt);
        ReadExactly(_marks = new byte[marks], MarksAt);
    }

    private int IndexOf(byte[] key)
    {
        if (_indexes.TryGetValue(key, out int index))
        {
            return index;
        }

        Invariant.That(Keys.Count < _marks.Length - 1, "a sliced command writes only the keys that it names");
        Keys.Add(key);
        return _indexes[key] = Keys.Count - 1;
    }

    private void ReadExactly(Span<byte> bytes, long position) => Require(RandomAccess.Read(_file, bytes, position) == bytes.Length);

    private void Require(bool isIntact)
    {
        if (!isIntact)
        {
            throw new InvalidDataException($"The redo file {_path} is damaged.");
        }
    }
}

/// <summary>One slice: what is applied to one key in one journal entry.</summary>
internal readonly record struct RedoFrame(RedoFrameKind Kind, int Key, ReadOnlyMemory<byte> Content, long End);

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
