namespace Marekvs.Lua.Compilation;

/// <summary>Eight bytes: what to do, and with what.</summary>
internal struct Instruction(Opcode operation, int a, int b, int c)
{
    public readonly Opcode Operation = operation;
    public readonly byte A = (byte)a;
    public readonly ushort B = (ushort)b;
    public int C = c;

    /// <summary>Where a jump goes.</summary>
    public readonly int Target => C >> 1;

    /// <summary>The outcome that jumps.</summary>
    public readonly bool Outcome => (C & 1) != 0;
}
