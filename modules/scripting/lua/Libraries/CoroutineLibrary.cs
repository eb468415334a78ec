using Marekvs.Lua.Execution;

namespace Marekvs.Lua.Libraries;

/// <summary>Coroutines.</summary>
internal static class CoroutineLibrary
{
    /// <summary>What a host function answers that leaves its coroutine.</summary>
    private const int Leave = -1;

    public static void Open(LuaState state) => state.AddLibrary(
        "coroutine",
        ("create", call => call.Return(new LuaValue((object)Create(call)))),
        ("resume", Resume),
        ("yield", Yield),
        ("wrap", Wrap),
        ("status", call => call.Return(LuaValue.FromText(CoroutineOf(call).Status))),
        ("running", call => call.Return(call.Thread is Coroutine running ? new LuaValue((object)running) : LuaValue.Nil)))
        .IsReadOnly = true;

    private static Coroutine Create(HostCall call) => call[1].Reference is Closure closure
        ? new Coroutine(call.State, closure)
        : throw call.ArgumentError(1, "Lua function expected");

    private static Coroutine CoroutineOf(HostCall call) =>
        call[1].Reference as Coroutine ?? throw call.ArgumentError(1, "coroutine expected");

    private static int Resume(HostCall call)
    {
        Coroutine coroutine = CoroutineOf(call);
        if (!coroutine.IsSuspended)
        {
            return call.Return(LuaValue.FromBoolean(false), LuaValue.FromText(Refusal(coroutine)));
        }

        try
        {
            int count = coroutine.Resume(call, from: 2);
            call.ReserveResults(count + 1);
            Array.Copy(coroutine.Stack, coroutine.Given, call.Thread.Stack, call.First, count);
            call.SetResult(0, LuaValue.FromBoolean(true));
            return count + 1;
        }
        catch (LuaException error) when (error is not LuaStoppedException)
        {
            return call.Return(LuaValue.FromBoolean(false), error.Value);
        }
    }

    private static int Yield(HostCall call)
    {
        if (call.Thread is not Coroutine coroutine || coroutine.Pending > 0)
        {
            throw new LuaException("attempt to yield across metamethod/C-call boundary");
        }

        coroutine.Give(call);
        return Leave;
    }

    private static int Wrap(HostCall call)
    {
        Coroutine coroutine = Create(call);
        return call.Return(new LuaValue(new HostClosure("?", Step, new LuaValue((object)coroutine))));

        int Step(HostCall next)
        {
            if (!coroutine.IsSuspended)
            {
                throw next.Error(Refusal(coroutine));
            }

            int count = coroutine.Resume(next, from: 1);
            next.ReserveResults(count);
            Array.Copy(coroutine.Stack, coroutine.Given, next.Thread.Stack, next.First - 1, count);
            return count;
        }
    }

    private static string Refusal(Coroutine coroutine) =>
        $"cannot resume {(coroutine.Status == "dead" ? "dead" : "non-suspended")} coroutine";
}
