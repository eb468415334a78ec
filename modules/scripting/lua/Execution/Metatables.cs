using System.Runtime.CompilerServices;

namespace Marekvs.Lua.Execution;

/// <summary>Reading and writing members, with what metatables say of it.</summary>
internal static class Metatables
{
    private const int ChainMax = 100;

    /// <summary>What the metatable of a value says of an operation, or nil.</summary>
    public static LuaValue Find(LuaThread thread, in LuaValue value, in LuaValue metamethod)
    {
        LuaTable? metatable = value.Reference switch
        {
            LuaTable table => table.Metatable,
            byte[] => thread.State.StringMetatable,
            _ => null,
        };
        return metatable is null ? LuaValue.Nil : metatable.Get(metamethod);
    }

    /// <summary>Reads a member of anything.</summary>
    public static LuaValue Read(LuaThread thread, in LuaValue target, in LuaValue key)
    {
        LuaValue from = target;
        for (int link = 0; link < ChainMax; link++)
        {
            LuaValue handler;
            if (from.Reference is LuaTable table)
            {
                ref LuaValue place = ref table.Find(key);
                if (!Unsafe.IsNullRef(ref place) && !place.IsNil)
                {
                    return place;
                }

                handler = table.Metatable is null ? LuaValue.Nil : table.Metatable.Get(Metamethod.Index);
                if (handler.IsNil)
                {
                    return LuaValue.Nil;
                }
            }
            else
            {
                handler = Find(thread, from, Metamethod.Index);
                if (handler.IsNil)
                {
                    throw ErrorTexts.WrongOperand(thread, "index", from, link == 0 ? 0 : -1);
                }
            }

            if (handler.IsFunction)
            {
                return thread.Invoke(handler, from, key);
            }

            from = handler;
        }

        throw thread.Error("loop in gettable");
    }

    /// <summary>Writes a member of anything.</summary>
    public static void Write(LuaThread thread, in LuaValue target, in LuaValue key, in LuaValue value)
    {
        LuaValue to = target;
        for (int link = 0; link < ChainMax; link++)
        {
            LuaValue handler;
            if (to.Reference is LuaTable table)
            {
                if (table.IsReadOnly)
                {
                    throw thread.Error("Attempt to modify a readonly table");
                }

                ref LuaValue place = ref table.Find(key);
                bool isThere = !Unsafe.IsNullRef(ref place) && !place.IsNil;
                handler = isThere || table.Metatable is null ? LuaValue.Nil : table.Metatable.Get(Metamethod.NewIndex);
                if (handler.IsNil)
                {
                    Put(thread, table, ref place, key, value);
                    return;
                }
            }
            else
            {
                handler = Find(thread, to, Metamethod.NewIndex);
                if (handler.IsNil)
                {
                    throw ErrorTexts.WrongOperand(thread, "index", to, link == 0 ? 0 : -1);
                }
            }

            if (handler.IsFunction)
            {
                thread.Invoke(handler, [to, key, value]);
                return;
            }

            to = handler;
        }

        throw thread.Error("loop in settable");
    }

    private static void Put(LuaThread thread, LuaTable table, ref LuaValue place, in LuaValue key, in LuaValue value)
    {
        if (!Unsafe.IsNullRef(ref place))
        {
            place = value;
        }
        else if (key.IsNil)
        {
            throw thread.Error("table index is nil");
        }
        else if (key.IsNumber && double.IsNaN(key.AsNumber))
        {
            throw thread.Error("table index is NaN");
        }
        else
        {
            // Growing a table moves what a reference into it points at; the value may lie there.
            LuaValue copy = value;
            table.Add(key) = copy;
        }
    }
}
