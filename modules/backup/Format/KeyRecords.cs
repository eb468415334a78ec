using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Backup.Format;

/// <summary>The visible records of a key of any type, as <c>SNAPSHOT LOAD</c> takes them.
/// <code>
/// { kind u8 | name length varint | name | payload length varint | payload | expiry time i64 | 0, or: 1 | CounterSum }
/// </code></summary>
internal static class KeyRecords
{
    /// <summary>Encodes an existing key, in parts of about <see cref="Limits.ImportedBytes"/> that must be loaded in order.</summary>
    public static void Write(Key key, Action<ReadOnlySpan<byte>> receive)
    {
        var part = new RecordWriter();
        KeyType type = key.Type!;
        if (type.IsSingle && key.TryGet(type.Kind, [], out ElementValue value))
        {
            WriteRecord(part, type.Kind, [], value, Cell.NoDeadline);
        }

        foreach (RecordKind kind in type.IsSingle ? [] : type.Kinds.OrderBy(static kind => kind.IsDependent).ToArray())
        {
            for (ElementCursor walk = key.ScanInserted(kind) ?? key.Scan(kind); walk.MoveNext();)
            {
                if (part.Length >= Limits.ImportedBytes)
                {
                    receive(part.Written);
                    part.Clear();
                }

                WriteRecord(part, kind, walk.Element, walk.Value, walk.Value.Deadline);
            }
        }

        receive(part.Written);
    }

    /// <summary>Adds the records of one part to a key, as new writes.</summary>
    /// <exception cref="RecordFormatException">The type's module could not have written them.</exception>
    public static void Load(ReadOnlySpan<byte> part, KeyType type, Key key)
    {
        for (var reader = new RecordReader(part); reader.Remaining > 0;)
        {
            RecordKind kind = FindKind(type, reader.ReadByte());
            ReadOnlySpan<byte> name = reader.ReadBytes(reader.ReadLength());
            ReadOnlySpan<byte> payload = reader.ReadBytes(reader.ReadLength());
            long deadline = reader.ReadInt64();
            CounterSum? counter = reader.ReadByte() == 0 ? null : CounterSum.Read(ref reader);
            bool hasPayload = counter is null || !payload.IsEmpty;
            if ((type.IsSingle && (!name.IsEmpty || deadline != Cell.NoDeadline)) || (counter is not null && kind.Merge is not null) ||
                (hasPayload && !IsValid(kind, name, payload)))
            {
                throw new RecordFormatException($"a record of the kind \"{kind.Name}\" is invalid for its module");
            }

            if (key.Call.EndsAtOnce(deadline))
            {
                continue;
            }

            if (hasPayload)
            {
                key.Put(kind, name, payload, new PutOptions(deadline));
            }

            if (counter is { } amount)
            {
                key.Increment(kind, name, amount);
                if (deadline != Cell.NoDeadline)
                {
                    key.SetElementDeadline(kind, name, deadline);
                }
            }
        }
    }

    private static void WriteRecord(RecordWriter part, RecordKind kind, ReadOnlySpan<byte> name, scoped in ElementValue value, long deadline)
    {
        part.WriteByte(kind.Tag);
        part.WriteLength(name.Length);
        part.WriteBytes(name);
        part.WriteLength(value.Payload.Length);
        part.WriteBytes(value.Payload);
        part.WriteInt64(deadline);
        part.WriteByte(value.HasCounter ? (byte)1 : (byte)0);
        if (value.HasCounter)
        {
            value.CounterWorth.Write(part);
        }
    }

    private static RecordKind FindKind(KeyType type, byte tag) =>
        type.Kinds.FirstOrDefault(kind => kind.Tag == tag) ?? throw new RecordFormatException($"the type {type.Name} has no record kind {tag}");

    /// <summary>The same checks as for a peer's record: peers would refuse one that fails them. A merge function throws if it cannot decode.</summary>
    private static bool IsValid(RecordKind kind, ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload)
    {
        bool isValid = kind.Test?.Invoke(name, payload) != false;
        if (isValid && !payload.IsEmpty)
        {
            kind.Merge?.Invoke(payload, payload, new RecordWriter(payload.Length));
        }

        return isValid;
    }
}
