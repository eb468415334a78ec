using System.Buffers.Binary;
using System.Security.Cryptography;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Json.Values;

namespace Marekvs.Modules.Json.Documents;

/// <summary>One value of a document, valid for one command. It holds at most one record, and reads its children on demand.</summary>
internal sealed class JsonNode
{
    /// <summary>The memory of a node besides its record.</summary>
    private const int NodeBytes = 256;

    private byte[]? _prefix;
    private Guid? _prefixHash;
    private bool? _hasParts;
    private bool? _hasDeepParts;
    private bool? _hasIncrements;
    private bool _isReadTaken;

    private JsonNode(JsonNode? parent, ReadOnlyMemory<byte> name, int ordinal, ReadOnlyMemory<byte> value) =>
        (Parent, Name, Ordinal, Value) = (parent, name, ordinal, value);

    public JsonNode? Parent { get; }

    /// <summary>The name of a member, or the position of an element that is not packed.</summary>
    public ReadOnlyMemory<byte> Name { get; }

    /// <summary>The index of the packed child that this is or overrides; -1 if there is none.</summary>
    public int Ordinal { get; }

    /// <summary>The value as it was set, without later changes inside it or increments.</summary>
    public ReadOnlyMemory<byte> Value { get; }

    public JsonType Type => Packed.TypeOf(Value.Span);

    public bool IsNumber => Type is JsonType.Integer or JsonType.Float;

    public bool IsTrue => Value.Span[1] != 0;

    public ReadOnlySpan<byte> Text => Packed.TextOf(Value.Span);

    /// <summary>The number of containers around it.</summary>
    public int Depth => Parent is null ? 0 : Parent.Depth + 1;

    /// <summary>Its place among its siblings.</summary>
    public ReadOnlySpan<byte> Place =>
        Parent?.Type == JsonType.Array && Ordinal < 0 ? Name.Span
        : Head.IsEmpty || Parent?.Type == JsonType.Array ? Position.Initial(Ordinal)
        : JsonRecords.PositionIn(Head.Span);

    /// <summary>What identifies it within its parent: a member's name or an element's position.</summary>
    public ReadOnlySpan<byte> Id => Parent?.Type == JsonType.Array ? Place : Name.Span;

    public byte[] Slot => Parent is null ? [] : JsonRecords.Slot(Parent.Prefix, Parent.Type, Id);

    public byte[] Prefix => _prefix ??= JsonRecords.Prefix(Slot, Head.IsEmpty ? [] : Head.Span.Slice(1, Head.Span[0]));

    /// <summary>Identifies it within its document.</summary>
    public Guid PrefixHash => _prefixHash ??= new Guid(SHA256.HashData(Prefix).AsSpan(0, 16));

    /// <summary>Whether it was created with a shared generation, so that a later creation can reuse its
    /// prefix.</summary>
    public bool IsShared => Head.Span is [> 0 and byte length, ..]
        ? length == JsonRecords.SharedGenerationBytes
        : Parent is { IsShared: true };

    /// <summary>Its record's payload before the value; empty if it is packed in its parent.</summary>
    private ReadOnlyMemory<byte> Head { get; init; }

    public static JsonNode? RootOf(Key key) =>
        JsonRecords.Find(key, JsonRecords.Root, default) is { } root ? OfRecord(parent: null, default, ordinal: -1, root) : null;

    /// <summary>A value that is not part of a document.</summary>
    public static JsonNode Literal(ReadOnlyMemory<byte> value) => new(parent: null, default, ordinal: -1, value) { _hasParts = false, _hasIncrements = false };

    public static JsonNode OfPacked(JsonNode parent, in PackedChildren child) => OfPacked(parent, child.Name, child.Ordinal, child.Value);

    public static JsonNode OfPacked(JsonNode parent, ReadOnlyMemory<byte> name, int ordinal, ReadOnlyMemory<byte> value) =>
        new(parent, name, ordinal, value);

    /// <returns>Null if the record marks a removal.</returns>
    public static JsonNode? OfRecord(JsonNode? parent, ReadOnlyMemory<byte> name, int ordinal, ReadOnlyMemory<byte> payload)
    {
        int length = JsonRecords.ValueIn(payload.Span).Length;
        return length == 0 ? null : new JsonNode(parent, name, ordinal, payload[^length..]) { Head = payload[..^length] };
    }

    /// <summary>The same value without what it has cached about the records below it, for reading after a write.</summary>
    public JsonNode Refreshed() => new(Parent?.Refreshed(), Name, Ordinal, Value) { Head = Head };

    /// <summary>The memory that it and its ancestors take, except those that it shares with another node.</summary>
    public long BytesBeyond(JsonNode? other)
    {
        long bytes = sizeof(long);
        (int depth, int otherDepth) = (Depth, other?.Depth ?? -1);
        for (JsonNode? node = this; node is not null; node = node.Parent, depth--)
        {
            for (; otherDepth > depth; otherDepth--)
            {
                other = other!.Parent;
            }

            if (node == other)
            {
                break;
            }

            bytes += NodeBytes + (node is { Head.IsEmpty: true, Parent: not null } ? 0 : (long)node.Name.Length + node.Value.Length);
        }

        return bytes;
    }

    /// <summary>True once if it was read from a record of its own, so that a limit on work counts that read once.</summary>
    public bool TakeRecordRead()
    {
        bool isFirst = !_isReadTaken;
        _isReadTaken = true;
        return isFirst && !Head.IsEmpty;
    }

    /// <summary>Whether there are records of values below it.</summary>
    public bool HasParts(Key key) => _hasParts ??= Parent?.HasDeepParts(key) != false && HasRecords(key, JsonRecords.Part);

    /// <summary>Whether <see cref="Value"/> is all there is to it.</summary>
    public bool IsUnchanged(Key key) => Packed.IsContainer(Value.Span) ? !HasParts(key) && !HasIncrements(key) : !IsNumber || !HasIncrements(key);

    /// <summary>The members or elements, in order.</summary>
    public ChildCursor Children(Key key) =>
        !Packed.IsContainer(Value.Span) ? new PackedCursor(parent: null)
        : !HasParts(key) ? new PackedCursor(this)
        : Type == JsonType.Array ? new JsonArray(key, this).From(key, 0)
        : new MemberCursor(this);

    /// <summary>The number of members or elements of a container.</summary>
    public long Count(Key key) => Type == JsonType.Array ? new JsonArray(key, this).Count : JsonObject.Count(key, this);

    /// <summary>The number with the increments of all origins.</summary>
    public JsonNumber Number(Key key) => HasIncrements(key) ? Sum(Shares(key)) : JsonNumber.Read(Value.Span);

    /// <summary>By origin, what the number would be with that origin's increments alone.</summary>
    public SortedList<uint, JsonNumber> Shares(Key key)
    {
        SortedList<uint, JsonNumber> shares = [];
        (uint Origin, JsonNumber Number)? share = null;
        int length = Prefix.Length + sizeof(uint);
        for (ElementCursor cursor = key.Scan(JsonRecords.Increment, Prefix); cursor.MoveWithin(Prefix);)
        {
            if (cursor.Element.Length < length)
            {
                continue;
            }

            uint origin = BinaryPrimitives.ReadUInt32BigEndian(cursor.Element[Prefix.Length..]);
            share = cursor.Element.Length == length ? (origin, JsonNumber.Read(cursor.Value.Payload)) : share;
            if (cursor.Element.Length == length + (IsShared ? 1 : 0) && share?.Origin == origin)
            {
                shares[origin] = share.Value.Number;
            }
        }

        return shares;
    }

    /// <summary>Starts from the first share, so that the increments of one origin round exactly as they would on a single node.</summary>
    public JsonNumber Sum(SortedList<uint, JsonNumber> shares)
    {
        var initial = JsonNumber.Read(Value.Span);
        return shares.Count == 0 ? initial : shares.Values.Aggregate((sum, share) => sum + (share - initial)).Saturated();
    }

    /// <summary>Whether any child has parts. One lookup here saves one for each child.</summary>
    private bool HasDeepParts(Key key) => _hasDeepParts ??= HasParts(key) && key.Scan(JsonRecords.Part, [.. Prefix, JsonRecords.Descendants]).MoveWithin(Prefix);

    private bool HasIncrements(Key key) => _hasIncrements ??= Parent?.HasIncrements(key) != false && HasRecords(key, JsonRecords.Increment);

    private bool HasRecords(Key key, RecordKind kind) => key.CountOf(kind) > 0 && (Parent is null || key.Scan(kind, Prefix).MoveWithin(Prefix));

    private sealed class PackedCursor(JsonNode? parent) : ChildCursor
    {
        private PackedChildren _children = parent is null ? default : new PackedChildren(parent.Value);

        public override JsonNode? Next(Key key) => _children.MoveNext() ? OfPacked(parent!, _children) : null;
    }
}

/// <summary>Iterates over the children of a container. Do not write to the key meanwhile.</summary>
internal abstract class ChildCursor : IDisposable
{
    /// <returns>Null at the end.</returns>
    public abstract JsonNode? Next(Key key);

    /// <summary>Needed only for the members of an object.</summary>
    public virtual void Dispose()
    {
    }
}
