using System.Numerics;
using System.Runtime.CompilerServices;

namespace Marekvs.Lua;

/// <summary>
/// A table as Lua 5.1 builds it: an array for 1, 2, 3 ... and a chained scatter table with a free pointer, which grow by the
/// same rules. The order in which <c>pairs</c> walks them follows from that, and scripts show it.
/// </summary>
public sealed class LuaTable
{
    /// <summary>Keys beyond 2^26 never live in the array.</summary>
    private const int ArrayBits = 26;

    private static readonly LuaNode[] NoNodes = [LuaNode.Empty];

    private LuaNode[] _nodes = NoNodes;
    private int _free;

    /// <summary>Creates an empty table.</summary>
    public LuaTable()
    {
    }

    /// <summary>Creates an empty table with room.</summary>
    /// <param name="elements">For how many values from 1 on.</param>
    /// <param name="fields">For how many others.</param>
    public LuaTable(int elements, int fields)
    {
        GrowElements(elements);
        MakeNodes(fields);
    }

    /// <summary>Whether scripts may not change it.</summary>
    public bool IsReadOnly { get; set; }

    /// <summary>The table of its metamethods.</summary>
    public LuaTable? Metatable { get; set; }

    /// <summary>The length that <c>#</c> tells: a border, behind which comes nil.</summary>
    public int Length
    {
        get
        {
            int end = Elements.Length;
            if (end > 0 && Elements[end - 1].IsNil)
            {
                return BorderInElements(end);
            }

            return _nodes == NoNodes ? end : LengthInNodes(end);
        }
    }

    /// <summary>The values of the keys 1, 2, 3 ... as far as the array goes.</summary>
    internal LuaValue[] Elements { get; private set; } = [];

    /// <summary>Bytes it takes, without what it refers to.</summary>
    internal long OwnBytes => 80 + (Elements.Length * 16L) + (_nodes.Length * 40L);

    /// <summary>Makes it what a new table is, but for the values of its first positions: they stay, to be replaced.
    /// </summary>
    /// <param name="elements">For how many values from 1 on it is to have room.</param>
    public void Renew(int elements)
    {
        (_nodes, _free, Metatable, IsReadOnly) = (NoNodes, 0, null, false);
        if (Elements.Length != elements)
        {
            Elements = [];
            GrowElements(elements);
        }
    }

    /// <summary>The value of a key, or nil.</summary>
    /// <param name="key">The key.</param>
    public LuaValue Get(in LuaValue key)
    {
        ref LuaValue place = ref Find(key);
        return Unsafe.IsNullRef(ref place) ? LuaValue.Nil : place;
    }

    /// <summary>The value of a position, or nil.</summary>
    /// <param name="position">The position, from 1 on.</param>
    public LuaValue Get(int position)
    {
        ref LuaValue place = ref FindPosition(position);
        return Unsafe.IsNullRef(ref place) ? LuaValue.Nil : place;
    }

    /// <summary>The value of a field, or nil.</summary>
    /// <param name="name">Its name.</param>
    public LuaValue Get(string name) => Get(LuaValue.FromText(name));

    /// <summary>Sets the value of a key, whether or not the table is read-only.</summary>
    /// <param name="key">The key; not nil and not a NaN.</param>
    /// <param name="value">The value.</param>
    public void Set(in LuaValue key, in LuaValue value)
    {
        ref LuaValue place = ref Find(key);
        if (Unsafe.IsNullRef(ref place))
        {
            Add(key) = value;
        }
        else
        {
            place = value;
        }
    }

    /// <summary>Sets the value of a position.</summary>
    /// <param name="position">The position.</param>
    /// <param name="value">The value.</param>
    public void Set(int position, in LuaValue value)
    {
        ref LuaValue place = ref FindPosition(position);
        if (Unsafe.IsNullRef(ref place))
        {
            Add(new LuaValue((double)position)) = value;
        }
        else
        {
            place = value;
        }
    }

    /// <summary>Sets the value of a field.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="value">The value.</param>
    public void Set(string name, in LuaValue value) => Set(LuaValue.FromText(name), value);

    /// <summary>Steps to the next pair, in the order of <c>pairs</c>.</summary>
    /// <param name="key">The key before it, nil to begin; then its own.</param>
    /// <param name="value">Its value.</param>
    /// <returns>False at the end.</returns>
    /// <exception cref="LuaException">The table has no such key.</exception>
    public bool TryStep(ref LuaValue key, out LuaValue value)
    {
        int at = key.IsNil ? 0 : PlaceBehind(key);
        for (; at < Elements.Length; at++)
        {
            if (!Elements[at].IsNil)
            {
                key = new LuaValue((double)(at + 1));
                value = Elements[at];
                return true;
            }
        }

        for (at -= Elements.Length; at < _nodes.Length; at++)
        {
            if (!_nodes[at].Value.IsNil)
            {
                key = _nodes[at].Key;
                value = _nodes[at].Value;
                return true;
            }
        }

        value = LuaValue.Nil;
        return false;
    }

    /// <summary>Where the value of a key stands; a null reference when it has no place.</summary>
    internal ref LuaValue Find(scoped in LuaValue key)
    {
        if (key.Reference is null)
        {
            return ref FindNumber(key.Number);
        }

        if (key.AsBytes() is not null)
        {
            return ref FindString(key);
        }

        if (key.IsNil)
        {
            return ref Unsafe.NullRef<LuaValue>();
        }

        int at = MainPosition(key);
        do
        {
            ref LuaNode node = ref _nodes[at];
            if (node.Key.Reference == key.Reference)
            {
                return ref node.Value;
            }

            at = node.Next;
        }
        while (at >= 0);
        return ref Unsafe.NullRef<LuaValue>();
    }

    /// <summary>As <see cref="Find"/>, for a string.</summary>
    internal ref LuaValue FindString(scoped in LuaValue key)
    {
        byte[] text = key.AsBytes()!;
        long tag = TagOf(key, text);
        LuaNode[] nodes = _nodes;
        int at = (int)tag & (nodes.Length - 1);
        do
        {
            ref LuaNode node = ref nodes[at];
            if (node.Key.Reference == (object)text)
            {
                return ref node.Value;
            }

            if (Unsafe.BitCast<double, long>(node.Key.Number) == tag && node.Key.AsBytes() is { } other &&
                other.AsSpan().SequenceEqual(text))
            {
                if (IsReadOnly)
                {
                    // Libraries are asked with the same constants again and again: next time no bytes are compared.
                    node.Key.Reference = text;
                }

                return ref node.Value;
            }

            at = node.Next;
        }
        while (at >= 0);
        return ref Unsafe.NullRef<LuaValue>();
    }

    /// <summary>As <see cref="Find"/>, for a number.</summary>
    internal ref LuaValue FindNumber(double key)
    {
        int position = (int)key;
        LuaValue[] elements = Elements;
        if (position == key && (uint)(position - 1) < (uint)elements.Length)
        {
            return ref elements[position - 1];
        }

        LuaNode[] nodes = _nodes;
        if (nodes == NoNodes)
        {
            return ref Unsafe.NullRef<LuaValue>();
        }

        int at = MainPosition(new LuaValue(key));
        do
        {
            ref LuaNode node = ref nodes[at];
            if (node.Key.Reference is null && node.Key.Number == key)
            {
                return ref node.Value;
            }

            at = node.Next;
        }
        while (at >= 0);
        return ref Unsafe.NullRef<LuaValue>();
    }

    /// <summary>Makes a place for a key that has none. The caller puts the value there before anything else happens.</summary>
    internal ref LuaValue Add(scoped in LuaValue key)
    {
        LuaValue added = key.AsBytes() is { } text && Unsafe.BitCast<double, long>(key.Number) == 0
            ? LuaValue.WithHash(text)
            : key;
        int at = MainPosition(added);
        if (_nodes == NoNodes || !_nodes[at].Value.IsNil)
        {
            int free = TakeFree();
            if (free < 0)
            {
                Rehash(added);
                ref LuaValue place = ref Find(added);
                if (!Unsafe.IsNullRef(ref place))
                {
                    return ref place;
                }

                return ref Add(added);
            }

            int home = MainPosition(_nodes[at].Key);
            if (home == at)
            {
                // The one that is there is at home: the newcomer is chained behind it.
                _nodes[free].Next = _nodes[at].Next;
                _nodes[at].Next = free;
                at = free;
            }
            else
            {
                MoveGuest(at, home, free);
            }
        }

        _nodes[at].Key = added;
        return ref _nodes[at].Value;
    }

    /// <summary>Makes a table with the same keys in the same places, of one that has numbers in its fields and no array.</summary>
    /// <param name="values">What stands for each number.</param>
    internal LuaTable CopyFields(ReadOnlySpan<LuaValue> values)
    {
        LuaNode[] nodes = [.. _nodes];
        foreach (ref LuaNode node in nodes.AsSpan())
        {
            if (node.Value.IsNumber)
            {
                node.Value = values[(int)node.Value.Number];
            }
        }

        return new LuaTable { _nodes = nodes, _free = _free };
    }

    /// <summary>Makes the array at least as long.</summary>
    internal void ReserveElements(int count)
    {
        if (count > Elements.Length)
        {
            Resize(count, _nodes == NoNodes ? 0 : _nodes.Length);
        }
    }

    /// <summary>Shows the keys that are not in the array, and all values.</summary>
    internal void Visit(Action<LuaValue>? keys, Action<LuaValue>? values)
    {
        foreach (LuaValue value in Elements)
        {
            values?.Invoke(value);
        }

        foreach (LuaNode node in _nodes)
        {
            if (!node.Value.IsNil)
            {
                keys?.Invoke(node.Key);
                values?.Invoke(node.Value);
            }
        }
    }

    private ref LuaValue FindPosition(int position) =>
        ref (uint)(position - 1) < (uint)Elements.Length ? ref Elements[position - 1] : ref FindNumber(position);

    private static long TagOf(in LuaValue key, byte[] text)
    {
        long tag = Unsafe.BitCast<double, long>(key.Number);
        return tag == 0 ? LuaString.TagOf(text) : tag;
    }

    /// <summary>The key as a place in an array, or 0.</summary>
    private static int PositionOf(in LuaValue key)
    {
        int position = key.Reference is null ? (int)key.Number : 0;
        return position == key.Number && position is > 0 and <= 1 << ArrayBits ? position : 0;
    }

    /// <summary>The least power of two that is not smaller, as an exponent.</summary>
    private static int CeilingOfLog2(int value) => value == 1 ? 0 : 32 - BitOperations.LeadingZeroCount((uint)(value - 1));

    private int BorderInElements(int high)
    {
        int low = 0;
        while (high - low > 1)
        {
            int middle = (low + high) / 2;
            (low, high) = Elements[middle - 1].IsNil ? (low, middle) : (middle, high);
        }

        return low;
    }

    private int LengthInNodes(int low)
    {
        long high = low + 1L;
        while (!Get((int)high).IsNil)
        {
            low = (int)high;
            high *= 2;
            if (high > int.MaxValue)
            {
                // Somebody built a table to make this slow: count.
                return CountFromOne();
            }
        }

        while (high - low > 1)
        {
            int middle = (int)((low + high) / 2);
            (low, high) = Get(middle).IsNil ? (low, middle) : (middle, high);
        }

        return low;
    }

    private int CountFromOne()
    {
        int position = 1;
        while (!Get(position).IsNil)
        {
            position++;
        }

        return position - 1;
    }

    private int MainPosition(in LuaValue key)
    {
        int count = _nodes.Length;
        if (key.AsBytes() is { } text)
        {
            return (int)TagOf(key, text) & (count - 1);
        }

        switch (key.Reference)
        {
            case null when key.Number == 0:
                return 0;
            case null:
                ulong bits = Unsafe.BitCast<double, ulong>(key.Number);
                return (int)(((uint)bits + (uint)(bits >> 32)) % (uint)((count - 1) | 1));
            case LuaTag tag:
                return tag == LuaTag.True ? 1 & (count - 1) : 0;
            default:
                return (int)((uint)RuntimeHelpers.GetHashCode(key.Reference) % (uint)((count - 1) | 1));
        }
    }

    private int PlaceBehind(in LuaValue key)
    {
        int position = PositionOf(key);
        if (position > 0 && position <= Elements.Length)
        {
            return position;
        }

        int at = MainPosition(key);
        while (!LuaValue.AreSame(_nodes[at].Key, key))
        {
            at = _nodes[at].Next;
            if (at < 0)
            {
                throw new LuaException("invalid key to 'next'");
            }
        }

        return Elements.Length + at + 1;
    }

    private int TakeFree()
    {
        while (_nodes != NoNodes && _free > 0)
        {
            _free--;
            if (_nodes[_free].Key.IsNil)
            {
                return _free;
            }
        }

        return -1;
    }

    /// <summary>The one that is there belongs elsewhere: it moves to the free place.</summary>
    private void MoveGuest(int at, int home, int free)
    {
        int before = home;
        while (_nodes[before].Next != at)
        {
            before = _nodes[before].Next;
        }

        _nodes[before].Next = free;
        _nodes[free] = _nodes[at];
        _nodes[at] = LuaNode.Empty;
    }

    /// <summary>Counts integer keys by powers of two and makes the array as large as it can be half full.</summary>
    private void Rehash(in LuaValue added)
    {
        Span<int> counts = stackalloc int[ArrayBits + 2];
        counts.Clear();
        int total = CountElements(counts);
        int integers = total;
        foreach (ref readonly LuaNode node in _nodes.AsSpan())
        {
            if (!node.Value.IsNil)
            {
                integers += Count(node.Key, counts);
                total++;
            }
        }

        integers += Count(added, counts);
        total++;
        int size = 0;
        int inArray = 0;
        int sum = 0;
        for (int bits = 0, power = 1; power / 2 < integers && sum < integers; bits++, power *= 2)
        {
            sum += counts[bits];
            if (counts[bits] > 0 && sum > power / 2)
            {
                size = power;
                inArray = sum;
            }
        }

        Resize(size, total - inArray);

        static int Count(in LuaValue key, Span<int> counts)
        {
            int position = PositionOf(key);
            if (position == 0)
            {
                return 0;
            }

            counts[CeilingOfLog2(position)]++;
            return 1;
        }
    }

    private int CountElements(Span<int> counts)
    {
        int total = 0;
        for (int i = 0; i < Elements.Length; i++)
        {
            if (!Elements[i].IsNil)
            {
                counts[CeilingOfLog2(i + 1)]++;
                total++;
            }
        }

        return total;
    }

    private void Resize(int elements, int fields)
    {
        LuaNode[] oldNodes = _nodes;
        LuaValue[] oldElements = Elements;
        GrowElements(elements);
        MakeNodes(fields);
        if (elements < oldElements.Length)
        {
            Elements = oldElements[..elements];
            for (int i = elements; i < oldElements.Length; i++)
            {
                if (!oldElements[i].IsNil)
                {
                    Set(i + 1, oldElements[i]);
                }
            }
        }

        for (int i = oldNodes.Length - 1; i >= 0 && oldNodes != NoNodes; i--)
        {
            if (!oldNodes[i].Value.IsNil)
            {
                Move(oldNodes[i]);
            }
        }
    }

    private void Move(in LuaNode node)
    {
        if (node.Key.IsNumber)
        {
            Set(node.Key, node.Value);
        }
        else
        {
            Add(node.Key) = node.Value;
        }
    }

    private void GrowElements(int count)
    {
        int old = Elements.Length;
        if (count > old)
        {
            var elements = new LuaValue[count];
            Elements.CopyTo(elements, 0);
            foreach (ref LuaValue element in elements.AsSpan(old))
            {
                element.Reference = LuaTag.Nil;
            }

            Elements = elements;
        }
    }

    private void MakeNodes(int count)
    {
        if (count == 0)
        {
            (_nodes, _free) = (NoNodes, 0);
            return;
        }

        var nodes = new LuaNode[(int)BitOperations.RoundUpToPowerOf2((uint)count)];
        foreach (ref LuaNode node in nodes.AsSpan())
        {
            // Field by field, no write barrier is needed.
            (node.Key.Reference, node.Value.Reference, node.Next) = (LuaTag.Nil, LuaTag.Nil, -1);
        }

        (_nodes, _free) = (nodes, nodes.Length);
    }
}
