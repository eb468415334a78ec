using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Json.Values;

namespace Marekvs.Modules.Json.Documents;

/// <summary>Finds the records below values that are gone, and the packed children that records override. It follows each record's name
/// from the root. Unlike a reader it sees all concurrent values of a slot, because deleting the later one can uncover an earlier one.</summary>
internal sealed class JsonGarbage
{
    private const int SavedBytesMin = 16;

    /// <summary>How much of an object is read to find a member by the hash of its name.</summary>
    private const int SearchedBytesMax = 512 * 1024;

    /// <summary>By prefix; null for one that is gone.</summary>
    private readonly Dictionary<byte[], Value?> _values = new(BytesComparer.Instance);
    private readonly List<Record> _records = [];

    public static List<Garbage> Find(Key key, IReadOnlyList<(RecordKind Kind, byte[] Name)> records)
    {
        var finder = new JsonGarbage();
        List<Garbage> garbage = [];
        foreach ((RecordKind kind, byte[] name) in records)
        {
            if (finder.IsUnreachable(key, kind, name))
            {
                garbage.Add(new Garbage(kind, name));
            }
        }

        garbage.AddRange(finder._records.Select(static record => record.Shrink()).OfType<Garbage>());
        return garbage;
    }

    /// <summary>False also if that cannot be told.</summary>
    private bool IsUnreachable(Key key, RecordKind kind, byte[] name)
    {
        Value? parent = null;
        for (byte[] slot = []; slot.Length + 1 + name[slot.Length] < name.Length;)
        {
            byte[] prefix = name[..(slot.Length + 1 + name[slot.Length])];
            if (!_values.TryGetValue(prefix, out Value? value))
            {
                byte[]? id = parent is null ? [] : JsonRecords.IdIn(slot, parent.Prefix.Length, parent.Type);
                if (id is null && parent!.LongNames(key)?.TryGetValue(slot, out id) is null)
                {
                    return false;
                }

                _values[prefix] = value = id is null ? null : Load(key, parent, id, prefix, generation: prefix.AsSpan(slot.Length + 1));
            }

            if (value is null)
            {
                return true;
            }

            (parent, slot) = (value, JsonRecords.SlotIn(name, prefix.Length, value.Type).ToArray());
            if (slot.Length == 0)
            {
                if (kind == JsonRecords.Part && value.Children.TryGetValue(name[(prefix.Length + 1)..], out ReadOnlyMemory<byte> overridden))
                {
                    value.Record.NoteOverridden(overridden);
                }

                break;
            }
        }

        return false;
    }

    /// <summary>The child of a generation, or the root.</summary>
    private Value? Load(Key key, Value? parent, byte[] id, byte[] prefix, ReadOnlySpan<byte> generation)
    {
        RecordKind kind = parent is null ? JsonRecords.Root : JsonRecords.Part;
        byte[][] names = parent is null ? [[]]
            : parent.Type == JsonType.Object ? [[.. parent.Prefix, JsonRecords.Children, .. id]]
            : [[.. parent.Prefix, JsonRecords.Children, .. id], [.. parent.Prefix, JsonRecords.Overrides, .. id]];
        bool isOverridden = false;
        foreach (byte[] name in names)
        {
            foreach (CellDot write in key.DotsOf(kind, name).Where(static write => write.IsLive))
            {
                isOverridden = true;
                ReadOnlyMemory<byte> payload = write.Payload;
                if (JsonRecords.ValueIn(payload.Span).Length is > 0 and int length && payload.Span.Slice(1, payload.Span[0]).SequenceEqual(generation))
                {
                    _records.Add(new Record(kind, name, payload, length));
                    return new Value(prefix, payload[^length..], _records[^1]);
                }
            }
        }

        return generation.IsEmpty && !isOverridden && parent is not null && parent.Children.TryGetValue(id, out ReadOnlyMemory<byte> packed)
            ? new Value(prefix, packed, parent.Record)
            : null;
    }

    /// <summary>A value, and the record that it is packed in.</summary>
    private sealed class Value(byte[] prefix, ReadOnlyMemory<byte> packed, Record record)
    {
        private Dictionary<byte[], byte[]>? _longNames;
        private bool _isSearched;

        public byte[] Prefix => prefix;

        public Record Record => record;

        public JsonType Type => Packed.TypeOf(packed.Span);

        /// <summary>The packed children, by name or position.</summary>
        public Dictionary<byte[], ReadOnlyMemory<byte>> Children => field ??= ListChildren();

        public Dictionary<byte[], byte[]>? LongNames(Key key)
        {
            _longNames = _isSearched ? _longNames : JsonRecords.LongNames(key, prefix, packed, SearchedBytesMax);
            _isSearched = true;
            return _longNames;
        }

        private Dictionary<byte[], ReadOnlyMemory<byte>> ListChildren()
        {
            var listed = new Dictionary<byte[], ReadOnlyMemory<byte>>(BytesComparer.Instance);
            for (PackedChildren children = Packed.IsContainer(packed.Span) ? new(packed) : default; children.MoveNext();)
            {
                listed[Type == JsonType.Array ? Position.Initial(children.Ordinal) : children.Name.ToArray()] = children.Value;
            }

            return listed;
        }
    }

    /// <summary>A record whose overridden children become null. They keep their names and ordinals, which other records refer to.</summary>
    private sealed class Record(RecordKind kind, byte[] name, ReadOnlyMemory<byte> payload, int valueLength)
    {
        private readonly HashSet<ReadOnlyMemory<byte>> _overridden = [];

        public void NoteOverridden(ReadOnlyMemory<byte> child) => _overridden.Add(child);

        public Garbage? Shrink()
        {
            if (_overridden.Sum(static child => child.Length - 1) < SavedBytesMin)
            {
                return null;
            }

            var writer = new RecordWriter(payload.Length);
            writer.WriteBytes(payload.Span[..^valueLength]);
            Write(payload[^valueLength..], writer);
            return new Garbage(kind, name, writer.ToArray());
        }

        private void Write(ReadOnlyMemory<byte> value, RecordWriter writer)
        {
            if (_overridden.Contains(value) || !Packed.IsContainer(value.Span))
            {
                writer.WriteBytes(_overridden.Contains(value) ? [(byte)JsonType.Null] : value.Span);
                return;
            }

            JsonType type = Packed.TypeOf(value.Span);
            int start = Packed.BeginContainer(writer, type);
            for (var children = new PackedChildren(value); children.MoveNext();)
            {
                if (type == JsonType.Object)
                {
                    Packed.WriteString(writer, children.Name.Span);
                }

                Write(children.Value, writer);
            }

            Packed.EndContainer(writer, start);
        }
    }
}
