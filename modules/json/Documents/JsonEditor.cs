using System.Buffers.Binary;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Json.Values;

namespace Marekvs.Modules.Json.Documents;

/// <summary>The writes of one command. No operation reads what another has written, so large writes move the command into slices.
/// All further operations of that run then do nothing.</summary>
/// <param name="keyspace">The call; null while an RDB value is loaded.</param>
/// <param name="pending">If given, values that are set go there, until <see cref="WritePending"/>.</param>
internal sealed class JsonEditor(KeyspaceCall? keyspace, PendingWrites? pending = null)
{
    private const int RemovedPartsMax = 16;

    private static readonly PutOptions Unused = new(isNew: true);

    private readonly RecordWriter _name = new(capacity: 0);
    private readonly RecordWriter _payload = new(capacity: 0) { Room = HeapRoom.OfProcess };
    private WriteMeter _meter = keyspace is null ? default : new WriteMeter(keyspace);

    public bool HasWritten { get; private set; }

    /// <summary>Whether operations do nothing, because the command also removes the value that they are in.</summary>
    public bool SkipsWrites { get; set; }

    private bool IsMetered => keyspace is not null;

    /// <summary>An editor with a <see cref="WriteMeter.ForTrim"/>.</summary>
    public static JsonEditor ForTrim(KeyspaceCall keyspace) => new(keyspace) { _meter = WriteMeter.ForTrim(keyspace) };

    /// <summary>The root value, as the <see cref="PendingWrites"/> leave it; null if there is none.</summary>
    public JsonNode? RootOf(Key key) => pending is { RepeatsKey: true } ? JsonNode.RootOf(key, pending) : JsonNode.RootOf(key);

    /// <summary>Creates or replaces the document. The key keeps its time to live.</summary>
    public void SetRoot(Key key, ReadOnlyMemory<byte> value)
    {
        bool isDeleted = pending is null && TryDelete(key);
        Set(key, parent: null, new JsonTarget(Name: [], Slot: [], Place: [], Position.Encode(NewDot(key))), value, isEmpty: isDeleted);
    }

    public void Replace(Key key, JsonNode node, ReadOnlyMemory<byte> value)
    {
        if (node.Parent is not { } parent)
        {
            SetRoot(key, value);
            return;
        }

        CheckDepth(parent, value);
        Set(key, parent, new JsonTarget(NameOf(node), node.Slot, node.MemberPlace.ToArray(), Position.Encode(NewDot(key))), value);
    }

    /// <summary>Adds a member at the end of an object that does not have it.</summary>
    public void Add(Key key, JsonNode parent, ReadOnlySpan<byte> name, ReadOnlyMemory<byte> value)
    {
        CheckDepth(parent, value);
        Dot dot = NewDot(key);
        byte[] place = Position.Of(Position.Between(default, default, dot), index: 0);
        byte[] slot = JsonRecords.Slot(parent.Prefix, JsonType.Object, name);
        pending?.AddMember(parent, name, place);
        Set(key, parent, new JsonTarget([.. parent.Prefix, JsonRecords.Children, .. name], slot, place, Position.Encode(dot)), value);
    }

    /// <summary>Makes one of the <see cref="PendingWrites.ReadFinal"/> writes.</summary>
    public void WritePending(Key key, in JsonTarget target) => Write(key, target, pending!.Value, isEmpty: target.Slot is [] && TryDelete(key));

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
        else if (Charge(node.Value.Length))
        {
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
        shares[origin] = shares.GetValueOrDefault(origin, JsonNumber.Read(node.Value.Span)) + amount;
        if (keyspace?.IsAlone != false || !shares[origin].IsStorable)
        {
            Replace(key, node, sum.Pack());
            return sum;
        }

        byte[] name = [.. node.Prefix, 0, 0, 0, 0];
        BinaryPrimitives.WriteUInt32BigEndian(name.AsSpan(node.Prefix.Length), origin);
        Put(key, JsonRecords.Increment, name, shares[origin].Pack());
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

    /// <summary>Deletes a document that is about to be replaced, if that pays: a delete is one record, however many it removes.</summary>
    private bool TryDelete(Key key) => key.CountOf(JsonRecords.Part) > RemovedPartsMax && key.Deadline == Cell.NoDeadline && Charge(0) && key.Delete();

    private void Set(Key key, JsonNode? parent, in JsonTarget target, ReadOnlyMemory<byte> value, bool isEmpty = false)
    {
        if (pending is null)
        {
            Write(key, target, value, isEmpty);
        }
        else
        {
            pending.Add(parent, target);
        }
    }

    private void Write(Key key, in JsonTarget target, ReadOnlyMemory<byte> value, bool isEmpty)
    {
        Put(key, target.Slot is [] ? JsonRecords.Root : JsonRecords.Part, target.Name, Payload(target.Generation, target.Place, OwnPart(value.Span)));
        if (!isEmpty)
        {
            RemoveBelow(key, target.Slot, target.Slot);
        }

        if (JsonRecords.IsSplit(value.Span))
        {
            PutChildren(key, JsonRecords.Prefix(target.Slot, target.Generation), value);
        }
    }

    private void PutChildren(Key key, byte[] prefix, ReadOnlyMemory<byte> container)
    {
        JsonType type = Packed.TypeOf(container.Span);
        for (var children = new PackedChildren(container); !_meter.IsDeferred && children.MoveNext();)
        {
            byte[] place = Position.Initial(children.Ordinal);
            PutChild(key, prefix, type, type == JsonType.Array ? place : children.Name.Span, type == JsonType.Array ? [] : place, children.Value);
        }
    }

    /// <summary>Writes a child whose record name contains a dot of this command.</summary>
    private void PutChild(Key key, byte[] prefix, JsonType container, ReadOnlySpan<byte> id, byte[] place, ReadOnlyMemory<byte> value)
    {
        if (pending?.IsReplacedLater(JsonRecords.Slot(prefix, container, id)) == true)
        {
            return;
        }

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
        if (Charge(name.Length + payload.Length))
        {
            key.Put(kind, name, payload, options);
        }
    }

    /// <summary>Removes all records below the slots from one to another, both included.</summary>
    private void RemoveBelow(Key key, byte[] first, byte[] last)
    {
        RemoveRange(key, JsonRecords.Part, first, JsonRecords.End(last));
        RemoveRange(key, JsonRecords.Increment, first, JsonRecords.End(last));
    }

    private void RemoveRange(Key key, RecordKind kind, byte[] from, byte[] to)
    {
        if (!SkipsWrites && key.CountOf(kind) > 0)
        {
            HasWritten |= (IsMetered ? _meter.RemoveRange(key, kind, from, to) : key.RemoveRange(kind, from, to)) > 0;
        }
    }

    private bool Charge(int bytes)
    {
        HasWritten = true;
        return !SkipsWrites && (!IsMetered || _meter.TryAdd(bytes));
    }
}
