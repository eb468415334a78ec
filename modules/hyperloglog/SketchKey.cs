using System.Buffers.Binary;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Sketches;

namespace Marekvs.Modules.HyperLogLogs;

/// <summary>
/// A key that holds a sketch or nothing. A sketch is a string as any other, so every command of strings works on it; in a
/// cluster, what is added to it is an edit of that string.
/// </summary>
internal readonly ref struct SketchKey
{
    /// <summary>No valid sketch is as long. So many bytes of a longer string answer every read as all of it would.</summary>
    private const int PrefixBytes = Limits.LoadedValueBytesMax;

    private readonly Key _key;
    private readonly RecordKind _kind;
    private readonly bool _isOverlong;

    private SketchKey(Key key, RecordKind kind, bool exists, HyperLogLogView sketch, bool isOverlong)
    {
        _key = key;
        _kind = kind;
        _isOverlong = isOverlong;
        Exists = exists;
        Sketch = sketch;
    }

    /// <summary>What the string says of data that does not follow the format.</summary>
    internal static ReadOnlySpan<byte> CorruptError => "INVALIDOBJ Corrupted HLL object detected"u8;

    internal bool Exists { get; }

    /// <summary>The sketch of an existing key, where it lies: valid until the key is written.</summary>
    internal HyperLogLogView Sketch { get; }

    /// <summary>Opens a key.</summary>
    /// <param name="call">The call.</param>
    /// <param name="name">The key.</param>
    /// <param name="opened">The key with its sketch.</param>
    /// <param name="error">What to answer when it holds something else.</param>
    /// <param name="isSource">Whether the key is only read.</param>
    internal static bool TryOpen(
        scoped in CommandCall call, ReadOnlySpan<byte> name, out SketchKey opened, out Reply error, bool isSource = false)
    {
        opened = default;
        error = default;
        if (StringsOf(call.Keyspace) is not KeyType strings)
        {
            error = Reply.Error("ERR HyperLogLogs are strings, and no module that brings strings is loaded"u8);
            return false;
        }

        Key key = isSource ? call.Keyspace.OpenToRead(name) : call.Open(name);
        if (key.Type is { } type && type != strings)
        {
            error = Reply.WrongType;
            return false;
        }

        HyperLogLogView sketch = default;
        (bool exists, bool isOverlong) = (key.Exists, false);
        if (exists && !TryRead(key, strings.Kind, out sketch, out isOverlong))
        {
            error = Reply.Error("WRONGTYPE Key is not a valid HyperLogLog string value."u8);
            return false;
        }

        opened = new SketchKey(key, strings.Kind, exists, sketch, isOverlong);
        return true;
    }

    /// <summary>The sketch to change; an empty one when the key does not exist.</summary>
    /// <exception cref="RecordFormatException">The string is too long for a sketch.</exception>
    internal HyperLogLog Copy() => !Exists ? HyperLogLog.Create()
        : _isOverlong ? throw new RecordFormatException("a HyperLogLog has more registers than it must")
        : Sketch.Copy();

    /// <summary>Describes the runs of a sparse sketch, of any length.</summary>
    internal string DescribeRuns() =>
        _key.TryGet(_kind, default, out ElementValue value) && HyperLogLogView.TryOpen(value.Payload, out HyperLogLogView whole) ? whole.DescribeRuns() : "";

    /// <summary>Keeps the count of the registers with them, until they change.</summary>
    internal void Keep(long count)
    {
        Span<byte> kept = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(kept, count);
        _key.Memoize(_kind, HyperLogLog.CountAt, kept);
    }

    /// <summary>Writes a sketch; the key keeps its time to live.</summary>
    /// <param name="sketch">The result.</param>
    /// <param name="additions">What has made it; null on a standalone node.</param>
    internal void Write(HyperLogLog sketch, SketchAdditions? additions)
    {
        if (additions is null || !additions.TryGetEdit(sketch.View, out StringEdit edit) || !_key.TryEdit(_kind, edit))
        {
            _key.Put(_kind, default, sketch.Bytes, new PutOptions(keepDeadline: true, state: DotState.LiveUnion));
        }
    }

    /// <summary>Writes a sketch and tells that something was added.</summary>
    internal void WriteAdded(scoped in CommandCall call, HyperLogLog sketch, SketchAdditions? additions)
    {
        sketch.MarkStale();
        Write(sketch, additions);
        call.Keyspace.Notify(KeyspaceEvents.String, "pfadd", _key.Name);
    }

    private static bool TryRead(Key key, RecordKind kind, out HyperLogLogView sketch, out bool isOverlong)
    {
        sketch = default;
        isOverlong = key.PagedLength(kind) > PrefixBytes;
        if (isOverlong)
        {
            return HyperLogLogView.TryOpen(ReadPrefix(key, kind), out sketch);
        }

        bool isValid = key.TryGet(kind, default, out ElementValue value) && HyperLogLogView.TryOpen(value.Payload, out sketch);
        isOverlong = value.Payload.Length > PrefixBytes;
        return isValid;
    }

    /// <remarks>After a miss the rest is zeros, and the command runs again.</remarks>
    private static byte[] ReadPrefix(Key key, RecordKind kind)
    {
        byte[] prefix = new byte[PrefixBytes];
        for (int at = 0; at < prefix.Length && key.ReadPart(kind, at, prefix.Length) is { IsEmpty: false } part; at += part.Length)
        {
            part.CopyTo(prefix.AsSpan(at));
        }

        return prefix;
    }

    private static KeyType? StringsOf(KeyspaceCall keyspace)
    {
        IReadOnlyList<KeyType> types = keyspace.Types;
        for (int i = 0; i < types.Count; i++)
        {
            if (types[i].IsSingle)
            {
                return types[i];
            }
        }

        return null;
    }
}
