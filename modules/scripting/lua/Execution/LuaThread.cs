using Marekvs.Lua.Compilation;

namespace Marekvs.Lua.Execution;

/// <summary>
/// A stack of values and one of frames: the script itself, or a coroutine of it. Functions of Lua call each other without the
/// process's stack; what goes through the host (<c>pcall</c>, metamethods, <c>sort</c>) uses it and is counted.
/// </summary>
internal class LuaThread(LuaState state)
{
    private const int FramesMax = 20_000;
    private const int SlotsMax = 1_200_000;
    private const int SlotsKept = 1024;

    /// <summary>Room above what a function asked for, for the calls that instructions make on its behalf.</summary>
    private const int Spare = 40;

    private static readonly LuaValue None = LuaValue.Nil;

    /// <summary>How far up the stack something may lie.</summary>
    private int _reached;

    public LuaValue[] Stack { get; private set; } = MakeStack(256);

    public CallFrame[] Frames { get; private set; } = new CallFrame[16];

    /// <summary>The frame that runs; -1 when nothing does.</summary>
    public int Depth { get; set; } = -1;

    /// <summary>Behind the last value, where a number of values is open.</summary>
    public int Top { get; set; }

    public LuaState State { get; } = state;

    /// <summary>Host functions under way that wait for a function of the script: no <c>yield</c> leaves them.</summary>
    public int Pending { get; private set; }

    /// <summary>Whether the function that ran last wants to leave the coroutine.</summary>
    public bool IsYielding { get; set; }

    /// <summary>Where the results of the call go that was left.</summary>
    public (int Result, int Wanted) Left { get; private set; }

    /// <summary>Runs a function from the beginning.</summary>
    /// <returns>Its first result.</returns>
    public LuaValue Start(LuaValue function, ReadOnlySpan<LuaValue> arguments)
    {
        try
        {
            return Invoke(function, arguments);
        }
        finally
        {
            Forget();
        }
    }

    /// <summary>Calls a function from the host, while another one runs.</summary>
    /// <returns>Its first result.</returns>
    public LuaValue Invoke(LuaValue function, params ReadOnlySpan<LuaValue> arguments)
    {
        int at = FreeSlot();
        Reserve(at + arguments.Length + 1);
        Stack[at] = function;
        arguments.CopyTo(Stack.AsSpan(at + 1));
        Call(at, arguments.Length, 1);
        return Stack[at];
    }

    /// <summary>Calls what lies on the stack, with the process's stack below it.</summary>
    /// <param name="function">Where the function is; arguments lie behind it, results replace it.</param>
    /// <param name="count">How many arguments.</param>
    /// <param name="wanted">How many results; less than 0: all, up to the top.</param>
    public void Call(int function, int count, int wanted)
    {
        int depth = Depth;
        int pending = Pending;
        State.EnterHost(this);
        Pending++;
        try
        {
            if (Enter(function, count, wanted))
            {
                Interpreter.Run(this, Depth);
            }
        }
        catch (LuaException error) when (Locate(error))
        {
            throw;
        }
        finally
        {
            Depth = depth;
            Pending = pending;
            State.LeaveHost();
        }
    }

    /// <summary>Runs the function at the bottom of an empty stack.</summary>
    protected void Begin(int count) => Guard(() =>
    {
        if (Enter(0, count, wanted: -1))
        {
            Interpreter.Run(this, 0);
        }
    });

    /// <summary>Runs on where the stack was left.</summary>
    protected void Continue() => Guard(() => Interpreter.Run(this, 0));

    /// <summary>Begins a call.</summary>
    /// <returns>Whether a function of Lua was entered, which has yet to run. One of the host has run: its results are in place,
    /// or it wants to leave the coroutine.</returns>
    public bool Enter(int function, int count, int wanted)
    {
        if (Depth + 1 >= Frames.Length)
        {
            GrowFrames();
        }

        if (Stack[function].Reference is Closure closure)
        {
            EnterClosure(closure, function, count, wanted);
            return true;
        }

        if (Stack[function].Reference is not HostClosure host)
        {
            LuaValue handler = Metatables.Find(this, Stack[function], Metamethod.Call);
            if (!handler.IsFunction)
            {
                throw ErrorTexts.NotCallable(this, Stack[function]);
            }

            Reserve(function + count + 2);
            Array.Copy(Stack, function, Stack, function + 1, count + 1);
            Stack[function] = handler;
            return Enter(function, count + 1, wanted);
        }

        Reserve(function + count + Spare);
        ref CallFrame frame = ref Frames[++Depth];
        (frame.Function, frame.Next, frame.Base, frame.Extra) = (host, 0, function + 1, count);
        int results = host.Function(new HostCall(this, function + 1, count));
        Depth--;
        if (results < 0)
        {
            Left = (function, wanted);
            IsYielding = true;
            return false;
        }

        Adjust(function, results, wanted);
        return false;
    }

    /// <summary>Makes results as many as are wanted.</summary>
    public void Adjust(int result, int count, int wanted)
    {
        if (wanted < 0)
        {
            Top = result + count;
        }
        else
        {
            for (int i = count; i < wanted; i++)
            {
                Stack[result + i] = None;
            }
        }
    }

    /// <summary>Makes sure that the stack reaches so far, and a little further.</summary>
    public void Reserve(int slots)
    {
        _reached = Math.Max(_reached, slots);
        if (slots + Spare > Stack.Length)
        {
            Grow(slots + Spare);
        }
    }

    /// <summary>Where in the source the thread is.</summary>
    /// <param name="level">0 for the function that runs, 1 for its caller.</param>
    /// <returns>Chunk and line with a colon and a blank; empty in a function of the host.</returns>
    public string Where(int level)
    {
        int at = Depth - level;
        return at >= 0 && Frames[at].Function is Closure closure
            ? $"{closure.Prototype.Chunk}:{LineOf(closure, Frames[at])}: "
            : "";
    }

    /// <summary>Where the script is, whether or not it is in a function of the host.</summary>
    public string Here => Where(Depth >= 0 && Frames[Depth].Function is Closure ? 0 : 1);

    public LuaException Error(string message) => new(Here + message);

    public LuaException ArgumentError(int argument, string message)
    {
        string name = "?";
        if (ErrorTexts.NameOfRunning(this) is OperandName found)
        {
            name = found.Text;
            if (found.Kind == "method" && --argument == 0)
            {
                return Error($"calling '{name}' on bad self ({message})");
            }
        }

        return Error($"bad argument #{argument} to '{name}' ({message})");
    }

    private void Guard(Action run)
    {
        State.EnterHost(this);
        try
        {
            run();
        }
        catch (LuaException error) when (Locate(error))
        {
            throw;
        }
        finally
        {
            State.LeaveHost();
        }
    }

    /// <summary>A slot that the function at hand does not use.</summary>
    private int FreeSlot()
    {
        if (Depth < 0)
        {
            return 0;
        }

        ref CallFrame frame = ref Frames[Depth];
        return frame.Base + (frame.Function is Closure closure ? closure.Prototype.Registers : frame.Extra + 4);
    }

    private void EnterClosure(Closure closure, int function, int count, int wanted)
    {
        Prototype prototype = closure.Prototype;
        int at = function + 1;
        int extra = 0;
        Reserve(at + count + prototype.Parameters + prototype.Registers);
        for (int i = count; i < prototype.Parameters; i++)
        {
            Stack[at + i] = None;
        }

        if (prototype.IsVararg)
        {
            extra = Math.Max(0, count - prototype.Parameters);
            at = SetVarargsAside(prototype, at, count, extra);
        }

        ref CallFrame frame = ref Frames[++Depth];
        frame.Function = closure;
        frame.Next = 0;
        frame.Base = at;
        frame.Result = function;
        frame.Wanted = wanted;
        frame.Extra = extra;
    }

    /// <summary>Leaves what is beyond the parameters below the registers.</summary>
    /// <returns>Where the registers begin.</returns>
    private int SetVarargsAside(Prototype prototype, int at, int count, int extra)
    {
        int parameters = prototype.Parameters;
        int above = at + Math.Max(count, parameters);
        Array.Copy(Stack, at, Stack, above, parameters);
        if (prototype.ArgumentTable.Exists)
        {
            Stack[above + parameters] = prototype.ArgumentTable.IsFilled ? ArgumentTable(at + parameters, extra) : None;
        }

        return above;
    }

    private LuaValue ArgumentTable(int first, int count)
    {
        var table = new LuaTable(count, 1);
        for (int i = 0; i < count; i++)
        {
            table.Set(i + 1, Stack[first + i]);
        }

        table.Set("n", new LuaValue((double)count));
        return new LuaValue(table);
    }

    /// <summary>Notes where an error was raised. Runs as a filter: the frames are still there.</summary>
    private bool Locate(LuaException error)
    {
        if (error.IsLocated)
        {
            return false;
        }

        int at = Depth >= 0 && Frames[Depth].Function is HostClosure ? Depth - 1 : Depth;
        if (at >= 0 && Frames[at].Function is Closure closure)
        {
            error.Locate(closure.Prototype.Source, LineOf(closure, Frames[at]));
        }
        else
        {
            error.Locate("=[C]", -1);
        }

        return false;
    }

    private static int LineOf(Closure closure, in CallFrame frame) =>
        closure.Prototype.Lines[Math.Max(0, frame.Next - 1)];

    private static LuaValue[] MakeStack(int slots)
    {
        var stack = new LuaValue[slots];
        Array.Fill(stack, None);
        return stack;
    }

    private void Grow(int slots)
    {
        if (slots > SlotsMax)
        {
            throw Error("stack overflow");
        }

        LuaValue[] stack = MakeStack(Math.Max(slots, Stack.Length * 2));
        Stack.CopyTo(stack, 0);
        Stack = stack;
    }

    private void GrowFrames()
    {
        if (Frames.Length >= FramesMax)
        {
            throw Error("stack overflow");
        }

        CallFrame[] frames = Frames;
        Array.Resize(ref frames, Math.Min(frames.Length * 2, FramesMax));
        Frames = frames;
    }

    /// <summary>Lets go of what a script left on the stack.</summary>
    private void Forget()
    {
        if (Stack.Length > SlotsKept)
        {
            Stack = MakeStack(SlotsKept);
        }
        else
        {
            // Most slots are empty, and writing a reference costs more than looking.
            foreach (ref LuaValue slot in Stack.AsSpan(0, Math.Min(_reached + Spare, Stack.Length)))
            {
                if (!slot.IsNil)
                {
                    slot = None;
                }
            }
        }

        _reached = 0;
    }
}
