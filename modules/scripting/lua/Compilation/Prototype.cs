using Marekvs.Lua.Syntax;

namespace Marekvs.Lua.Compilation;

/// <summary>A compiled function. Nothing changes it, so that any number of threads may run it.</summary>
internal sealed class Prototype
{
    public required Instruction[] Code { get; init; }

    /// <summary>The line of each instruction.</summary>
    public required int[] Lines { get; init; }

    public required LuaValue[] Constants { get; init; }

    /// <summary>The functions inside.</summary>
    public required Prototype[] Functions { get; init; }

    /// <summary>Where the variables from outside come from: a register of the function around, or one of its own.</summary>
    public required (bool IsLocal, int Index)[] Upvalues { get; init; }

    /// <summary>Of a chunk: what its slots hold when a run begins. A slot is a local of the outermost block that functions share, or
    /// a local function there, which stands here as its prototype until it is used.</summary>
    /// <remarks>These exist once in a run, so one array serves them all. Scripts that are put together from parts declare dozens of
    /// functions and call a few: to make each with its cells was a quarter of what they allocated.</remarks>
    public required LuaValue[] Slots { get; init; }

    /// <summary>The slots that it keeps alive.</summary>
    public required int[] SlotsUsed { get; init; }

    public required OperandName[] Names { get; init; }

    public required int Parameters { get; init; }

    /// <summary>How many registers it uses.</summary>
    public required int Registers { get; init; }

    public required bool IsVararg { get; init; }

    /// <summary>Whether it has the parameter <c>arg</c>, and whether that is filled.</summary>
    public required (bool Exists, bool IsFilled) ArgumentTable { get; init; }

    /// <summary>The name of the chunk in errors.</summary>
    public required string Chunk { get; init; }

    /// <summary>The name of the chunk as <c>debug.getinfo</c> gives it.</summary>
    public required string Source { get; init; }

    /// <summary>Compiles a chunk.</summary>
    /// <param name="source">Its text.</param>
    /// <param name="chunk">Its name in errors.</param>
    /// <param name="fullName">Its name as <c>debug.getinfo</c> gives it; null: an at sign and the name.</param>
    /// <exception cref="LuaException">It is not written as Lua 5.1 wants it.</exception>
    public static Prototype Compile(byte[] source, string chunk, string? fullName = null) =>
        new FunctionCompiler(Parser.Parse(SkipFirstComment(source), chunk), chunk, fullName ?? "@" + chunk).Compile();

    /// <summary>What the source calls an operand; null when it has no name.</summary>
    public OperandName? NameOf(int instruction, int operand)
    {
        foreach (OperandName name in Names)
        {
            if (name.Instruction == instruction && name.Operand == operand)
            {
                return name;
            }
        }

        return null;
    }

    /// <summary>A first line that begins with # is for the shell.</summary>
    private static byte[] SkipFirstComment(byte[] source)
    {
        if (source.Length == 0 || source[0] != '#')
        {
            return source;
        }

        byte[] copy = [.. source];
        int end = Array.IndexOf(copy, (byte)'\n');
        copy.AsSpan(0, end < 0 ? copy.Length : end).Fill((byte)' ');
        return copy;
    }
}
