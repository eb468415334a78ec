namespace Marekvs.Abstractions.Records;

/// <summary>One input of a set operation: a key, or an intermediate result in a scratch file. See <see cref="Operands"/>.</summary>
public sealed class Operand
{
    private readonly KeyspaceCall? _call;
    private readonly byte[] _name = [];
    private readonly Func<ElementCursor>? _readRun;
    private KeyHandle? _handle;

    internal Operand(KeyspaceCall call, Key key, int index)
    {
        (_call, _name, _handle, Index, Type) = (call, key.Name.ToArray(), key.Handle, index, key.Type);
        Count = Type is null ? 0 : key.Count(Type);
        HeldBytes = Type is null ? 0 : call.HeldBytes(key);
    }

    internal Operand(Func<ElementCursor> readRun, long count, long heldBytes) => (_readRun, Count, HeldBytes) = (readRun, count, heldBytes);

    /// <summary>The place of a key among those that were opened together; null for an intermediate result.</summary>
    public int? Index { get; }

    /// <summary>The type of a key; null for an absent key or an intermediate result.</summary>
    public KeyType? Type { get; }

    /// <summary>The number of elements.</summary>
    public long Count { get; }

    /// <summary>The key. It is opened again if it was released to save memory.</summary>
    public Key Key
    {
        get
        {
            Invariant.That(_call is not null, "an intermediate result is only walked");
            return new Key(_call, _name, _handle ??= _call.OpenToRead(_name).Handle);
        }
    }

    /// <summary>See <see cref="KeyspaceCall.HeldBytes"/>.</summary>
    internal long HeldBytes { get; }

    /// <summary>Walks the elements. Those of an intermediate result come in a <see cref="ScoredCursor"/>.</summary>
    public ElementCursor Walk() => _readRun?.Invoke() ?? (Type is null ? SortedElements.None : Key.Scan(Type.Kind));

    /// <summary>Drops the handle of a key that holds memory.</summary>
    internal void Release() => _handle = HeldBytes > 0 ? null : _handle;
}
