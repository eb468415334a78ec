using System.Buffers.Binary;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Sketches;

namespace Marekvs.Modules.Probabilistic.Common;

/// <summary>
/// The two record kinds of a type.
/// <code>
/// part   name: ID u64, and what the type adds
/// page   name: array ID u64 | index u32          big-endian. An array's ID is that of its part, plus a small number.
/// </code>
/// </summary>
internal static class SketchRecords
{
    public const int IdBytes = sizeof(ulong);
    public const int PageNameBytes = IdBytes + sizeof(uint);

    /// <param name="tag">The record tag.</param>
    /// <param name="name">The name of the kind.</param>
    /// <param name="check">Throws <see cref="RecordFormatException"/> for an invalid record.</param>
    public static RecordKind Parts<T>(byte tag, string name, PartReader<T> check) => Kind(tag, name, merge: null, isPart: true, (element, payload) =>
    {
        check(element, payload);
        return true;
    });

    public static RecordKind Pages(byte tag, string name, RecordTest test, MergeFunction? merge = null) => Kind(tag, name, merge, isPart: false, test);

    public static List<T> ReadParts<T>(Key key, RecordKind kind, PartReader<T> read)
    {
        List<T> parts = [];
        for (ElementCursor walk = key.Scan(kind); walk.MoveNext();)
        {
            parts.Add(read(walk.Element, walk.Value.Payload));
        }

        return parts;
    }

    /// <summary>An ID that no other part has.</summary>
    public static ulong NewId(Key key)
    {
        key.RenewDot();
        return Hash(key.Dot.Stamp.Value, key.Dot.Origin);
    }

    public static ulong IdIn(ReadOnlySpan<byte> name) => BinaryPrimitives.ReadUInt64BigEndian(name);

    public static long IndexIn(ReadOnlySpan<byte> name) => BinaryPrimitives.ReadUInt32BigEndian(name[IdBytes..]);

    public static byte[] PageName(ulong array, long index) => WritePageName(new byte[PageNameBytes], array, index);

    public static byte[] WritePageName(byte[] name, ulong array, long index)
    {
        BinaryPrimitives.WriteUInt64BigEndian(name, array);
        BinaryPrimitives.WriteUInt32BigEndian(name.AsSpan(IdBytes), (uint)index);
        return name;
    }

    /// <summary>A page as it is stored: without trailing zeros, but not empty.</summary>
    public static ReadOnlySpan<byte> Trim(ReadOnlySpan<byte> page) => page[..Math.Max(1, page.LastIndexOfAnyExcept((byte)0) + 1)];

    private static RecordKind Kind(byte tag, string name, MergeFunction? merge, bool isPart, RecordTest test)
    {
        RecordKind kind = null!;
        return kind = new RecordKind(tag, name, merge)
        {
            MergeVersion = merge is null ? 0 : 1,
            Test = test,
            IsScannedOften = isPart,
            Copy = (_, element, payload, destination) => destination.Put(kind, NameOfCopy(element, destination.Call), payload),
        };
    }

    /// <summary>Shifts all IDs of a key by one amount. Otherwise a copy would conflict with concurrent writes to an earlier copy.</summary>
    private static byte[] NameOfCopy(ReadOnlySpan<byte> element, KeyspaceCall call)
    {
        byte[] name = element.ToArray();
        if (name.Length >= IdBytes)
        {
            BinaryPrimitives.WriteUInt64BigEndian(name, IdIn(name) + Hash((ulong)call.StartedAt, call.Origin));
        }

        return name;
    }

    private static ulong Hash(ulong time, Origin origin)
    {
        Span<byte> bytes = stackalloc byte[sizeof(ulong) + sizeof(uint)];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, time);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[sizeof(ulong)..], origin.Value);
        return MurmurHash64.Of(bytes, seed: 0);
    }
}

/// <summary>Decodes a part.</summary>
/// <exception cref="RecordFormatException">It is invalid.</exception>
internal delegate T PartReader<out T>(ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload);
