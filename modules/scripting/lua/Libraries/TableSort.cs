using Marekvs.Lua.Execution;

namespace Marekvs.Lua.Libraries;

/// <summary>Quicksort with the pivots of Lua 5.1: equal elements end up in the same order, and an order function that
/// contradicts itself fails in the same way.</summary>
internal static class TableSort
{
    public static int Sort(HostCall call)
    {
        LuaTable table = call.Table(1);
        LuaValue order = call[2];
        if (!order.IsNil && !order.IsFunction)
        {
            throw call.WrongType(2, "function");
        }

        if (table.IsReadOnly)
        {
            throw call.Error("Attempt to modify a readonly table");
        }

        Sort(call, table, 1, table.Length, order);
        return HostCall.ReturnNothing();
    }

    private static void Sort(HostCall call, LuaTable table, int low, int high, in LuaValue order)
    {
        while (low < high)
        {
            OrderPair(call, table, low, high, order);
            if (high - low == 1)
            {
                return;
            }

            int middle = (int)(((long)low + high) / 2);
            if (!OrderPair(call, table, low, middle, order))
            {
                OrderPair(call, table, middle, high, order);
            }

            if (high - low == 2)
            {
                return;
            }

            int pivot = Partition(call, table, low, high, middle, order);

            // The smaller part by recursion, the larger in this loop: the depth stays small.
            if (pivot - low < high - pivot)
            {
                Sort(call, table, low, pivot - 1, order);
                low = pivot + 1;
            }
            else
            {
                Sort(call, table, pivot + 1, high, order);
                high = pivot - 1;
            }
        }
    }

    private static int Partition(HostCall call, LuaTable table, int low, int high, int middle, in LuaValue order)
    {
        LuaValue pivot = table.Get(middle);
        Swap(table, middle, high - 1);
        int up = low;
        int down = high - 1;
        while (true)
        {
            while (IsBefore(call, table.Get(++up), pivot, order))
            {
                if (up > high)
                {
                    throw call.Error("invalid order function for sorting");
                }
            }

            while (IsBefore(call, pivot, table.Get(--down), order))
            {
                if (down < low)
                {
                    throw call.Error("invalid order function for sorting");
                }
            }

            if (down < up)
            {
                Swap(table, high - 1, up);
                return up;
            }

            Swap(table, up, down);
        }
    }

    /// <summary>Exchanges two elements when the second belongs first.</summary>
    /// <returns>Whether they were exchanged.</returns>
    private static bool OrderPair(HostCall call, LuaTable table, int first, int second, in LuaValue order)
    {
        bool isWrong = IsBefore(call, table.Get(second), table.Get(first), order);
        if (isWrong)
        {
            Swap(table, first, second);
        }

        return isWrong;
    }

    private static void Swap(LuaTable table, int first, int second)
    {
        LuaValue value = table.Get(first);
        table.Set(first, table.Get(second));
        table.Set(second, value);
    }

    private static bool IsBefore(HostCall call, in LuaValue left, in LuaValue right, in LuaValue order)
    {
        call.Poll();
        return order.IsNil ? Operations.IsLess(call.Thread, left, right) : !call.Invoke(order, left, right).IsFalse;
    }
}
