using System.Buffers.Binary;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Json.Values;

namespace Marekvs.Modules.Json.Documents;

/// <summary>The writes of one command.</summary>
internal sealed class JsonEditor
{
    private const int RemovedPartsMax = 16;

    private static readonly PutOptions Unused = new(isNew: true);

    private readonly RecordWriter _name = new(capacity: 0);
    private readonly RecordWriter _payload = new(capacity: 0) { Room = HeapRoom.OfProcess };

    public bool HasWritten { get; private set; }

    /// <summary>Whether the command replaces only values that exist: see <see cref="PutOptions.IsUpdate"/>.</summary>
    public bool IsUpdate { get; init; }

    /// <summary>Whether the command only creates. Equal values that nodes create concurrently are then one
    /// value.</summary>
    public bool IsCreation { get; init; }

    /// <summary>Creates or replaces the document. The key keeps its time to live.</summary>
    public void SetRoot(Key key, ReadOnlyMemory<byte> value)
    {
        // A delete is one record, however many it removes. But an update needs the record that it continues.
        bool isDeleted = (!IsUpdate || key.Call.IsAlone) &&
            key.CountOf(JsonRecords.Part) > RemovedPartsMax && key.Deadline == Cell.NoDeadline && key.Delete();
        Set(key, name: [], slot: [], place: [], NewDot(key), value, isEmpty: isDeleted);
    }

    public void Replace(Key key, JsonNode node, ReadOnlyMemory<byte> value)
    {
        if (node.Parent is not { } parent)
        {
            SetRoot(key, value);
            return;
        }

        CheckDepth(parent, value);
        Set(key, NameOf(node), node.Slot, parent.Type == JsonType.Object ? node.Place : [], NewDot(key), value);
    }

    /// <summary>Adds a member at the end of an object that does not have it.</summary>
    public void Add(Key key, JsonNode parent, ReadOnlySpan<byte> name, ReadOnlyMemory<byte> value)
    {
        CheckDepth(parent, value);
        Dot dot = NewDot(key);
        byte[] place = Position.Of(Position.Between(default, default, dot), index: 0);
        byte[] slot = JsonRecords.Slot(parent.Prefix, JsonType.Object, name);
        Set(key, [.. parent.Prefix, JsonRecords.Children, .. name], slot, place, dot, value);
    }

    /// <summary>Inserts values before an index, which may be the length.</summary>
    public void Insert(Key key, JsonArray array, long index, List<ReadOnlyMemory<byte>> values)
    {
        JsonNode? right = array.At(key, index);
        JsonNode? left = right is null ? null : array.At(key, index - 1);
        byte[] beginning = Position.Between(left is null ? default : left.Place, right is null ? default : right.Place, NewDot(key));
        if (beginning.Length > Limits.JsonPositionBytesMax)
        {
            throw new JsonCommandException("ERR too many inserts between the same two elements; set the array again");
        }

        for (int i = 0; i < values.Count; i++)
        {
            CheckDepth(array.Node, values[i]);
            PutChild(key, array.Node.Prefix, JsonType.Array, Position.Of(beginning, i), place: [], values[i]);
        }
    }

    public void Remove(Key key, JsonNode node)
    {
        if (node.Parent is null)
        {
            HasWritten = true;
            key.Discard();
            return;
        }

        if (node.Ordinal >= 0)
        {
            MarkRemoved(key, node);
        }
        else
        {
            HasWritten = true;
            key.Remove(JsonRecords.Part, NameOf(node));
        }

        RemoveBelow(key, node.Slot, node.Slot);
    }

    /// <summary>Removes the elements from one to another, both included. Does nothing if either is null.</summary>
    public void RemoveElements(Key key, JsonArray array, JsonNode? first, JsonNode? last)
    {
        if (first is not null && last is not null)
        {
            byte[] children = [.. array.Node.Prefix, JsonRecords.Children];
            RemoveRange(key, JsonRecords.Part, [.. children, .. first.Place], JsonRecords.End([.. children, .. last.Place]));
            RemoveBelow(key, first.Slot, last.Slot);
            foreach (JsonNode element in array.PackedElements)
            {
                if (element.Place.SequenceCompareTo(first.Place) >= 0 && element.Place.SequenceCompareTo(last.Place) <= 0)
                {
                    MarkRemoved(key, element);
                }
            }
        }
    }

    /// <summary>Removes the children of a container. Those that other nodes add concurrently stay.</summary>
    public void Clear(Key key, JsonNode container)
    {
        RemoveBelow(key, container.Prefix, container.Prefix);
        for (var children = new PackedChildren(container.Value); children.MoveNext();)
        {
            MarkRemoved(key, JsonNode.OfPacked(container, children));
        }
    }

    /// <summary>Adds to a number so that concurrent increments add up.</summary>
    /// <returns>The new value.</returns>
    public JsonNumber Increment(Key key, JsonNode node, JsonNumber amount)
    {
        uint origin = key.Dot.Origin.Value;
        SortedList<uint, JsonNumber> shares = node.Shares(key);
        JsonNumber sum = node.Sum(shares) + amount;
        bool isFirst = !shares.ContainsKey(origin);
        shares[origin] = shares.GetValueOrDefault(origin, JsonNumber.Read(node.Value.Span)) + amount;
        if (key.Call.IsAlone || !shares[origin].IsStorable)
        {
            Replace(key, node, sum.Pack());
            return sum;
        }

        byte[] name = [.. node.Prefix, 0, 0, 0, 0];
        BinaryPrimitives.WriteUInt32BigEndian(name.AsSpan(node.Prefix.Length), origin);
        Put(key, JsonRecords.Increment, name, shares[origin].Pack());
        if (isFirst && node.IsShared)
        {
            // A delete removes this record for good, so a later share cannot carry deleted increments into an equal
            // creation.
            Put(key, JsonRecords.Increment, [.. name, 0], JsonNumber.Of(Int128.Zero).Pack());
        }

        return node.Sum(shares);
    }

    private static Dot NewDot(Key key)
    {
        key.RenewDot();
        return key.Dot;
    }

    private static byte[] NameOf(JsonNode node) =>
        [.. node.Parent!.Prefix, node.Parent.Type == JsonType.Array && node.Ordinal >= 0 ? JsonRecords.Overrides : JsonRecords.Children, .. node.Id];

    private static void CheckDepth(JsonNode parent, ReadOnlyMemory<byte> value)
    {
        if (parent.Depth + 1 + Packed.DepthOf(value) > Limits.JsonDepthMax)
        {
            throw JsonParser.TooDeep();
        }
    }

    private static ReadOnlySpan<byte> OwnPart(ReadOnlySpan<byte> value) => JsonRecords.IsSplit(value) ? Packed.Empty(Packed.TypeOf(value)) : value;

    /// <summary>Writes a value under a new generation. The root has an empty slot.</summary>
    private void Set(
        Key key,
        byte[] name,
        byte[] slot,
        ReadOnlySpan<byte> place,
        Dot dot,
        ReadOnlyMemory<byte> value,
        bool isEmpty = false)
    {
        // The initial children of a split value are records, and would overwrite the other creator's changes to them.
        bool isShared = IsCreation && !key.Call.IsAlone && !JsonRecords.IsSplit(value.Span);
        byte[] generation = isShared ? JsonRecords.SharedGeneration(value.Span) : Position.Encode(dot);
        RecordKind kind = slot is [] ? JsonRecords.Root : JsonRecords.Part;
        Put(key, kind, name, Payload(generation, place, OwnPart(value.Span)), new PutOptions { IsUpdate = IsUpdate });
        if (!isEmpty)
        {
            RemoveBelow(key, slot, slot);
        }

        if (JsonRecords.IsSplit(value.Span))
        {
            PutChildren(key, JsonRecords.Prefix(slot, generation), value);
        }
    }

    private void PutChildren(Key key, byte[] prefix, ReadOnlyMemory<byte> container)
    {
        JsonType type = Packed.TypeOf(container.Span);
        for (var children = new PackedChildren(container); children.MoveNext();)
        {
            byte[] place = Position.Initial(children.Ordinal);
            PutChild(key, prefix, type, type == JsonType.Array ? place : children.Name.Span, type == JsonType.Array ? [] : place, children.Value);
        }
    }

    /// <summary>Writes a child whose record name contains a dot of this command.</summary>
    private void PutChild(Key key, byte[] prefix, JsonType container, ReadOnlySpan<byte> id, byte[] place, ReadOnlyMemory<byte> value)
    {
        _name.Clear();
        _name.WriteBytes(prefix);
        _name.WriteByte(JsonRecords.Children);
        _name.WriteBytes(id);
        Put(key, JsonRecords.Part, _name.Written, Payload(default, place, OwnPart(value.Span)), Unused);
        if (JsonRecords.IsSplit(value.Span))
        {
            PutChildren(key, JsonRecords.Prefix(JsonRecords.Slot(prefix, container, id), default), value);
        }
    }

    private void MarkRemoved(Key key, JsonNode packed) => Put(key, JsonRecords.Part, NameOf(packed), Payload(default, default, default));

    /// <returns>Valid until the next call.</returns>
    private ReadOnlySpan<byte> Payload(ReadOnlySpan<byte> generation, ReadOnlySpan<byte> place, ReadOnlySpan<byte> value)
    {
        _payload.Clear();
        JsonRecords.WritePayload(_payload, generation, place, value);
        return _payload.Written;
    }

    private void Put(Key key, RecordKind kind, ReadOnlySpan<byte> name, ReadOnlySpan<byte> payload, PutOptions options = default)
    {
        HasWritten = true;
        key.Put(kind, name, payload, options);
    }

    /// <summary>Removes all records below the slots from one to another, both included.</summary>
    private void RemoveBelow(Key key, byte[] first, byte[] last)
    {
        RemoveRange(key, JsonRecords.Part, first, JsonRecords.End(last));
        RemoveRange(key, JsonRecords.Increment, first, JsonRecords.End(last));
    }

    private void RemoveRange(Key key, RecordKind kind, byte[] from, byte[] to)
    {
        if (key.CountOf(kind) > 0)
        {
            HasWritten |= key.RemoveRange(kind, from, to) > 0;
        }
    }
}
