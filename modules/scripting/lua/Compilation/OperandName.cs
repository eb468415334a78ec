using System.Text;

namespace Marekvs.Lua.Compilation;

/// <summary>What the source calls an operand of an instruction, for errors.</summary>
/// <param name="Instruction">Which instruction.</param>
/// <param name="Operand">Which of its operands, from 0 on.</param>
/// <param name="Kind">Local, global, field and so on.</param>
/// <param name="Name">Its name.</param>
internal readonly record struct OperandName(int Instruction, int Operand, string Kind, byte[] Name)
{
    /// <summary>The name alone.</summary>
    public string Text => Encoding.Latin1.GetString(Name);

    public override string ToString() => $"{Kind} '{Text}'";
}
