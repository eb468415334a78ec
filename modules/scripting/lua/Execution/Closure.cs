using Marekvs.Lua.Compilation;

namespace Marekvs.Lua.Execution;

/// <summary>A local that functions share.</summary>
internal sealed class SharedVariable
{
    public LuaValue Value;
}

/// <summary>A function of Lua with the variables that it has from outside.</summary>
internal sealed class Closure(Prototype prototype, SharedVariable[] upvalues, LuaValue[] slots, LuaTable globals)
{
    public readonly Prototype Prototype = prototype;
    public readonly SharedVariable[] Upvalues = upvalues;

    /// <summary>Those of the run of the chunk that has made it; see <see cref="Prototype.Slots"/>.</summary>
    public readonly LuaValue[] Slots = slots;
    public readonly LuaTable Globals = globals;

    /// <summary>What a slot holds; a local function is made when it is first asked for.</summary>
    public ref readonly LuaValue ReadSlot(int number)
    {
        ref LuaValue slot = ref Slots[number];
        if (slot.Reference is Prototype unmade)
        {
            slot.Reference = new Closure(unmade, [], Slots, Globals);
        }

        return ref slot;
    }
}

/// <summary>A function of the host.</summary>
internal sealed class HostClosure(string name, HostFunction function, params LuaValue[] held)
{
    /// <summary>What it keeps alive for the script, and so counts as the script's memory.</summary>
    public readonly LuaValue[] Held = held;

    public readonly string Name = name;
    public readonly HostFunction Function = function;
}
