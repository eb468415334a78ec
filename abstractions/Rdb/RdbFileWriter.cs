using System.Text;
using Marekvs.Abstractions.Records;

namespace Marekvs.Abstractions.Rdb;

/// <summary>Writes an RDB file, as <see cref="RdbOpcode"/> draws it. No more of it is held than a part, or one element.
/// </summary>
/// <remarks>The version stands first, before anybody knows which encodings the data will need. It is that of Redis 7.0:
/// later versions go by the type of each value, so every Redis loads the file that knows all that is in it.</remarks>
public sealed class RdbFileWriter
{
    private readonly RdbWriter _writer;
    private ulong _checksum;
    private int _database;

    /// <summary>Begins a file.</summary>
    /// <param name="file">Receives it.</param>
    /// <param name="isForValkey">See <see cref="RdbWriter.IsForValkey"/>.</param>
    public RdbFileWriter(Stream file, bool isForValkey)
    {
        _writer = new RdbWriter { IsStreamed = true, Sink = part => Take(part, file), IsForValkey = isForValkey };
        _writer.WriteBytes(isForValkey ? "VALKEY080"u8 : "REDIS0010"u8);
    }

    private RdbFileWriter(RdbWriter writer) => _writer = writer;

    /// <summary>Writes a fragment: keys without a header or an end, to be inserted into a file with <see cref="AppendFragment"/>.</summary>
    /// <param name="sink">Receives it part by part.</param>
    /// <param name="isForValkey">See <see cref="RdbWriter.IsForValkey"/>.</param>
    /// <param name="writeKeys">Writes the keys.</param>
    public static void WriteFragment(Action<ReadOnlySpan<byte>> sink, bool isForValkey, Action<RdbFileWriter> writeKeys)
    {
        ArgumentNullException.ThrowIfNull(writeKeys);
        var fragment = new RdbFileWriter(new RdbWriter { IsStreamed = true, Sink = sink, IsForValkey = isForValkey });
        fragment.Select(0);
        writeKeys(fragment);
        fragment.Select(0);
        fragment._writer.Drain();
    }

    /// <summary>Inserts the next bytes of a fragment. Nothing else may be written until it is complete, and no key before it.</summary>
    /// <param name="part">The bytes.</param>
    public void AppendFragment(ReadOnlySpan<byte> part)
    {
        _writer.Drain();
        _writer.Sink!(part);
    }

    /// <summary>Tells something of the file.</summary>
    /// <param name="name">What.</param>
    /// <param name="value">Its value.</param>
    public void WriteAux(string name, string value)
    {
        _writer.WriteBytes([RdbOpcode.Aux]);
        _writer.WriteString(Encoding.UTF8.GetBytes(name));
        _writer.WriteString(Encoding.UTF8.GetBytes(value));
    }

    /// <summary>Writes a library of functions.</summary>
    /// <param name="code">Its text.</param>
    public void WriteLibrary(ReadOnlySpan<byte> code)
    {
        _writer.WriteBytes([RdbOpcode.Function]);
        _writer.WriteString(code);
    }

    /// <summary>Lets the reader make room.</summary>
    /// <param name="database">A database.</param>
    /// <param name="keys">About how many keys it has.</param>
    /// <param name="keysWithDeadline">And how many of them expire.</param>
    public void WriteSize(int database, long keys, long keysWithDeadline)
    {
        Select(database);
        _writer.WriteBytes([RdbOpcode.DatabaseSize]);
        _writer.WriteLength((ulong)keys);
        _writer.WriteLength((ulong)keysWithDeadline);
    }

    /// <summary>Writes a key.</summary>
    /// <param name="database">Its database.</param>
    /// <param name="key">An existing key whose type has an <see cref="KeyType.Rdb"/>.</param>
    /// <exception cref="NotSupportedException">The reader has no encoding for it.</exception>
    public void WriteKey(int database, Key key)
    {
        if (database != _database)
        {
            Select(database);
        }

        _writer.NextKey = (key.Name.ToArray(), key.Deadline);
        key.Type!.Rdb!.Write(key, _writer);
    }

    /// <summary>Shows a reader who waits for the next key that the file goes on.</summary>
    public void KeepAlive()
    {
        Select(_database);
        _writer.Drain();
    }

    /// <summary>Ends the file.</summary>
    public void End()
    {
        _writer.WriteBytes([RdbOpcode.End]);
        _writer.Drain();
        _writer.WriteInt64(unchecked((long)_checksum));
        _writer.Drain();
    }

    internal RdbModuleWriter BeginModuleData(RdbModuleType type)
    {
        _writer.WriteBytes([RdbOpcode.ModuleData]);
        _writer.WriteLength(type.Id);
        return new RdbModuleWriter(_writer);
    }

    private void Select(int database)
    {
        _database = database;
        _writer.WriteBytes([RdbOpcode.SelectDatabase]);
        _writer.WriteLength((ulong)database);
    }

    private void Take(ReadOnlySpan<byte> part, Stream file)
    {
        _checksum = Crc64.Append(_checksum, part);
        file.Write(part);
    }
}
