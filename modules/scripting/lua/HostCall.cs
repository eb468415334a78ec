using System.Text;
using Marekvs.Lua.Execution;

namespace Marekvs.Lua;

/// <summary>
/// A call of a host function. Arguments lie on the stack of the script, numbered from 1 on as errors number them; the first
/// result replaces the function below them, so that results may be set while later arguments are still read.
/// </summary>
public readonly struct HostCall
{
    private readonly int _first;

    internal HostCall(LuaThread thread, int first, int count) => (Thread, _first, Count) = (thread, first, count);

    /// <summary>How many arguments were given.</summary>
    public int Count { get; }

    /// <summary>The interpreter that runs the script.</summary>
    public LuaState State => Thread.State;

    internal LuaThread Thread { get; }

    /// <summary>An argument, nil where none was given.</summary>
    /// <param name="argument">Its number, from 1 on.</param>
    public LuaValue this[int argument] => argument <= Count ? Thread.Stack[_first + argument - 1] : LuaValue.Nil;

    /// <summary>Whether an argument is missing or nil.</summary>
    /// <param name="argument">Its number.</param>
    public bool IsNone(int argument) => argument > Count || Thread.Stack[_first + argument - 1].IsNil;

    /// <summary>An argument that must be there, whatever it is.</summary>
    /// <param name="argument">Its number.</param>
    public LuaValue Any(int argument) =>
        argument <= Count ? Thread.Stack[_first + argument - 1] : throw ArgumentError(argument, "value expected");

    /// <summary>An argument that is a number, or a string that says one.</summary>
    /// <param name="argument">Its number.</param>
    public double Number(int argument) =>
        argument <= Count && Thread.Stack[_first + argument - 1].TryReadNumber(out double number)
            ? number
            : throw WrongType(argument, "number");

    /// <summary>The same, with what it is when it is left out.</summary>
    /// <param name="argument">Its number.</param>
    /// <param name="otherwise">What it is then.</param>
    public double Number(int argument, double otherwise) => IsNone(argument) ? otherwise : Number(argument);

    /// <summary>An argument that is cut to an integer.</summary>
    /// <param name="argument">Its number.</param>
    public int Integer(int argument)
    {
        double number = Number(argument);
        return double.IsNaN(number) || number <= int.MinValue ? int.MinValue
            : number >= int.MaxValue ? int.MaxValue
            : (int)number;
    }

    /// <summary>The same, with what it is when it is left out.</summary>
    /// <param name="argument">Its number.</param>
    /// <param name="otherwise">What it is then.</param>
    public int Integer(int argument, int otherwise) => IsNone(argument) ? otherwise : Integer(argument);

    /// <summary>An argument that is a string, or a number that becomes one.</summary>
    /// <param name="argument">Its number.</param>
    public byte[] Text(int argument) =>
        argument <= Count && Thread.Stack[_first + argument - 1].ToBytes() is byte[] text
            ? text
            : throw WrongType(argument, "string");

    /// <summary>An argument that is a table.</summary>
    /// <param name="argument">Its number.</param>
    public LuaTable Table(int argument) => this[argument].AsTable() ?? throw WrongType(argument, "table");

    /// <summary>Answers with nothing.</summary>
    public static int ReturnNothing() => 0;

    /// <summary>Answers with a value.</summary>
    /// <param name="value">The value.</param>
    public int Return(in LuaValue value)
    {
        Thread.Stack[_first - 1] = value;
        return 1;
    }

    /// <summary>Answers with a number.</summary>
    /// <param name="number">The number.</param>
    public int Return(double number)
    {
        Thread.Stack[_first - 1].SetNumber(number);
        return 1;
    }

    /// <summary>Answers with a string.</summary>
    /// <param name="text">Its bytes.</param>
    public int Return(byte[] text) => Return(new LuaValue(text));

    /// <summary>Answers with a truth value.</summary>
    /// <param name="value">Which.</param>
    public int Return(bool value) => Return(LuaValue.FromBoolean(value));

    /// <summary>Answers with two values.</summary>
    /// <param name="first">The first.</param>
    /// <param name="second">The second.</param>
    public int Return(in LuaValue first, in LuaValue second)
    {
        Thread.Stack[_first - 1] = first;
        Thread.Stack[_first] = second;
        return 2;
    }

    /// <summary>Makes room for many results.</summary>
    /// <param name="count">How many.</param>
    public void ReserveResults(int count) => Thread.Reserve(_first + count);

    /// <summary>Sets one of many results; the function then returns how many there are.</summary>
    /// <param name="result">Its number, from 0 on.</param>
    /// <param name="value">The value.</param>
    public void SetResult(int result, in LuaValue value) => Thread.Stack[_first - 1 + result] = value;

    /// <summary>Calls a function of the script.</summary>
    /// <param name="function">The function.</param>
    /// <param name="first">Its first argument.</param>
    /// <param name="second">Its second.</param>
    /// <returns>Its first result.</returns>
    public LuaValue Invoke(in LuaValue function, in LuaValue first, in LuaValue second) =>
        Thread.Invoke(function, first, second);

    /// <summary>An error with the place in the script from which the function was called.</summary>
    /// <param name="message">What is wrong.</param>
    public LuaException Error(string message) => Thread.Error(message);

    /// <summary>An error about an argument.</summary>
    /// <param name="argument">Its number.</param>
    /// <param name="message">What is wrong with it.</param>
    public LuaException ArgumentError(int argument, string message) => Thread.ArgumentError(argument, message);

    /// <summary>An error about the type of an argument.</summary>
    /// <param name="argument">Its number.</param>
    /// <param name="wanted">What it should be.</param>
    public LuaException WrongType(int argument, string wanted) =>
        ArgumentError(argument, $"{wanted} expected, got {(argument <= Count ? this[argument].TypeName : "no value")}");

    /// <summary>The text of a string argument in which each character is a byte.</summary>
    /// <param name="argument">Its number.</param>
    public string Latin1(int argument) => Encoding.Latin1.GetString(Text(argument));

    /// <summary>Moves arguments to where results go.</summary>
    internal int ReturnArguments(int from)
    {
        int count = Math.Max(Count - from + 1, 0);
        Array.Copy(Thread.Stack, _first + from - 1, Thread.Stack, _first - 1, count);
        return count;
    }

    /// <summary>Where the arguments begin on the stack.</summary>
    internal int First => _first;

    /// <summary>Lets a long loop of a library function be stopped, and its memory be checked, like a loop of the script.</summary>
    internal void Poll()
    {
        if (State.IsRequested)
        {
            State.Answer(Thread);
        }
    }
}
