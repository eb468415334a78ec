namespace Marekvs.Lua.Execution;

/// <summary>Walks what a script can still reach: to count it, and to take the rest out of weak tables.</summary>
internal sealed class HeldMemory
{
    private const int ObjectBytes = 24;

    private readonly HashSet<object> _seen = new(ReferenceEqualityComparer.Instance);
    private readonly Stack<object> _waiting = new();
    private readonly List<LuaTable> _weak = [];
    private readonly bool _collects;
    private long _bytes;

    private HeldMemory(bool collects, ReadOnlySpan<object> roots)
    {
        _collects = collects;
        foreach (object root in roots)
        {
            Visit(root);
        }

        while (_waiting.TryPop(out object? found))
        {
            Walk(found);
        }
    }

    /// <summary>Bytes that can be reached.</summary>
    public static long Measure(params ReadOnlySpan<object> roots) => new HeldMemory(collects: false, roots)._bytes;

    /// <summary>Removes the pairs of weak tables whose key or value nothing else holds.</summary>
    /// <returns>Bytes that can be reached then.</returns>
    public static long Collect(params ReadOnlySpan<object> roots)
    {
        var held = new HeldMemory(collects: true, roots);
        held._weak.ForEach(held.Sweep);

        // What stood beside a weak key was counted with it.
        return held._weak.Count > 0 ? Measure(roots) : held._bytes;
    }

    private void Visit(LuaValue value) => Visit(value.Reference);

    private void Visit(object? found)
    {
        if (found is not (null or LuaTag) && _seen.Add(found))
        {
            _waiting.Push(found);
        }
    }

    private void Walk(object found)
    {
        switch (found)
        {
            case byte[] text:
                _bytes += ObjectBytes + text.Length;
                break;
            case LuaTable table:
                Walk(table);
                break;
            case SharedVariable variable:
                _bytes += ObjectBytes + 16;
                Visit(variable.Value);
                break;
            case Closure closure:
                _bytes += ObjectBytes + (8L * closure.Upvalues.Length);
                Visit(closure.Globals);
                Array.ForEach(closure.Slots.Length > 0 ? closure.Prototype.SlotsUsed : [], slot => Visit(closure.ReadSlot(slot)));
                Array.ForEach<object>(closure.Upvalues, Visit);
                break;
            case HostClosure host:
                _bytes += ObjectBytes + (16L * host.Held.Length);
                Array.ForEach(host.Held, Visit);
                break;
            case LuaThread thread:
                _bytes += thread.Stack.Length * 16L;
                Visit((thread as Coroutine)?.Body);
                Array.ForEach(thread.Stack, Visit);
                break;
        }
    }

    private void Walk(LuaTable table)
    {
        _bytes += table.OwnBytes;
        Visit(table.Metatable);
        ReadOnlySpan<byte> mode = _collects ? table.Metatable?.Get(Metamethod.Mode).AsBytes() : null;
        table.Visit(mode.Contains((byte)'k') ? null : Visit, mode.Contains((byte)'v') ? null : Visit);
        if (!mode.IsEmpty)
        {
            _weak.Add(table);
        }
    }

    private void Sweep(LuaTable table)
    {
        for (LuaValue key = LuaValue.Nil; table.TryStep(ref key, out LuaValue value);)
        {
            if (IsGarbage(key) || IsGarbage(value))
            {
                table.Set(key, LuaValue.Nil);
            }
        }
    }

    /// <summary>Strings are values, as numbers are: they stay.</summary>
    private bool IsGarbage(LuaValue value) => value.Reference is not (null or LuaTag or byte[]) && !_seen.Contains(value.Reference);
}
