namespace Marekvs.Lua.Execution;

/// <summary>A function that runs. Frames lie in an array of their own: calls between functions of Lua take none of the
/// process's stack.</summary>
internal struct CallFrame
{
    /// <summary>A <see cref="Execution.Closure"/> or a <see cref="HostClosure"/>.</summary>
    public object Function;

    /// <summary>The next instruction.</summary>
    public int Next;

    /// <summary>Where its registers begin on the stack.</summary>
    public int Base;

    /// <summary>Where the function was, and its results go.</summary>
    public int Result;

    /// <summary>How many results the caller wants; less than 0: all.</summary>
    public int Wanted;

    /// <summary>How many arguments are left over for <c>...</c>; of a host function, how many it has.</summary>
    public int Extra;
}
