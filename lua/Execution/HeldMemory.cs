namespace Marekvs.Lua.Execution;

/// <summary>Counts what a script can still reach.</summary>
internal static class HeldMemory
{
    private const int ObjectBytes = 24;

    public static long Measure(LuaTable globals, params ReadOnlySpan<LuaThread> threads)
    {
        var seen = new HashSet<object>(ReferenceEqualityComparer.Instance);
        var waiting = new Stack<object>();
        long bytes = 0;
        Visit(new LuaValue(globals));
        foreach (LuaThread thread in threads)
        {
            Visit(new LuaValue((object)thread));
        }

        while (waiting.TryPop(out object? found))
        {
            switch (found)
            {
                case LuaTable table:
                    bytes += table.OwnBytes;
                    table.Visit(Visit);
                    break;
                case SharedVariable variable:
                    bytes += ObjectBytes + 16;
                    Visit(variable.Value);
                    break;
                case Closure closure:
                    bytes += ObjectBytes + (8L * closure.Upvalues.Length);
                    foreach (SharedVariable upvalue in closure.Upvalues)
                    {
                        Visit(new LuaValue((object)upvalue));
                    }

                    break;
                case HostClosure host:
                    bytes += ObjectBytes + (16L * host.Held.Length);
                    Array.ForEach(host.Held, Visit);
                    break;
                case LuaThread thread:
                    Visit(thread is Coroutine { Body: { } body } ? new LuaValue((object)body) : LuaValue.Nil);
                    bytes += thread.Stack.Length * 16L;
                    foreach (LuaValue value in thread.Stack)
                    {
                        Visit(value);
                    }

                    break;
            }
        }

        return bytes;

        void Visit(LuaValue value)
        {
            if (value.Reference is not (null or LuaTag) && seen.Add(value.Reference))
            {
                if (value.Reference is byte[] text)
                {
                    bytes += text.Length + ObjectBytes;
                }
                else
                {
                    waiting.Push(value.Reference);
                }
            }
        }
    }
}
