namespace Marekvs.Lua.Execution;

/// <summary>A function with a stack of its own, which can be left and entered again.</summary>
internal sealed class Coroutine(LuaState state, Closure body) : LuaThread(state)
{
    private int _given;

    /// <summary>The function, until it has begun.</summary>
    public Closure? Body { get; private set; } = body;

    public string Status { get; private set; } = "suspended";

    public bool IsSuspended => Status == "suspended";

    /// <summary>Where what it gave lies on its stack.</summary>
    public int Given { get; private set; }

    /// <summary>Notes what leaves the coroutine.</summary>
    public void Give(HostCall call) => (Given, _given) = (call.First, call.Count);

    /// <summary>Runs on with the arguments of a call.</summary>
    /// <returns>How many values it gave.</returns>
    public int Resume(HostCall call, int from)
    {
        int count = Math.Max(call.Count - from + 1, 0);
        int source = call.First + from - 1;
        var resumer = call.Thread as Coroutine;
        resumer?.Status = "normal";
        Status = "running";
        try
        {
            IsYielding = false;
            if (Body is Closure body)
            {
                Body = null;
                Reserve(count + 1);
                Stack[0] = new LuaValue((object)body);
                Array.Copy(call.Thread.Stack, source, Stack, 1, count);
                Begin(count);
            }
            else
            {
                // What is given to it is what the call of yield answers.
                Reserve(Left.Result + count);
                Array.Copy(call.Thread.Stack, source, Stack, Left.Result, count);
                Adjust(Left.Result, count, Left.Wanted);
                Continue();
            }
        }
        finally
        {
            // Not yet known to have ended well. Catching and throwing again would take the process's stack at each level.
            Status = "dead";
            resumer?.Status = "running";
        }

        if (IsYielding)
        {
            Status = "suspended";
            return _given;
        }

        Given = 0;
        return Top;
    }
}
