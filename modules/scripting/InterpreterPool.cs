namespace Marekvs.Modules.Scripting;

/// <summary>The interpreters of a node: as many as scripts have run at one time. Each serves one call after the other.
/// </summary>
/// <param name="time">The clock.</param>
/// <param name="equip">Gives a new interpreter its functions.</param>
internal sealed class InterpreterPool(TimeProvider time, Action<Interpreter> equip)
{
    private readonly Lock _lock = new();
    private volatile Interpreter[] _all = [];
    private long _bytesEach;

    /// <summary>All interpreters, idle ones too.</summary>
    public IReadOnlyList<Interpreter> All => _all;

    /// <summary>Bytes that they take while they are idle, about.</summary>
    public long Bytes => _all.Length * Volatile.Read(ref _bytesEach);

    /// <summary>Takes an interpreter that nobody uses, or makes one.</summary>
    public Interpreter Take()
    {
        foreach (Interpreter idle in _all)
        {
            if (idle.TryChange(InterpreterUse.Idle, InterpreterUse.Taken))
            {
                return idle;
            }
        }

        lock (_lock)
        {
            Interpreter made = MakeOne();
            _bytesEach = _bytesEach == 0 ? made.Lua.MeasureMemory() : _bytesEach;
            _all = [.. _all, made];
            return made;
        }
    }

    /// <summary>Makes an interpreter that does not belong to the pool.</summary>
    public Interpreter MakeOne()
    {
        var made = new Interpreter(time);
        equip(made);
        return made;
    }

    /// <summary>Gives an interpreter back.</summary>
    public void Return(Interpreter interpreter)
    {
        if (!interpreter.TryChange(InterpreterUse.Taken, InterpreterUse.Idle))
        {
            lock (_lock)
            {
                _all = [.. _all.Except([interpreter])];
            }
        }
    }

    /// <summary>Forgets all interpreters. Those at work go when they have ended.</summary>
    public void Clear()
    {
        lock (_lock)
        {
            _all = Array.FindAll(_all, static interpreter => interpreter.Retire() != InterpreterUse.Idle);
        }
    }
}
