namespace Marekvs.Lua.Compilation;

/// <summary>
/// Instructions. R are the registers of the running function, K its constants, U the variables it has from outside. The
/// order matters where operators have a form with a constant.
/// </summary>
internal enum Opcode : byte
{
    // Operators first; comparisons become jumps.
    Equal,
    NotEqual,
    Less,
    Greater,
    LessOrEqual,
    GreaterOrEqual,

    /// <summary>R[A] = R[B] .. ... .. R[B+C-1]</summary>
    Concatenate,

    /// <summary>R[A] = R[B] + R[C], and so on</summary>
    Add,
    Subtract,
    Multiply,
    Divide,
    Modulo,
    Power,
    Not,

    /// <summary>R[A] = -R[B]</summary>
    Negate,

    /// <summary>R[A] = #R[B]</summary>
    Length,

    /// <summary>R[A] = R[B] + K[C], and so on</summary>
    AddConstant,
    SubtractConstant,
    MultiplyConstant,
    DivideConstant,
    ModuloConstant,

    /// <summary>R[A] = R[B]</summary>
    Move,

    /// <summary>R[A] = K[B]</summary>
    LoadConstant,

    /// <summary>R[A] to R[B] = nil</summary>
    LoadNil,

    /// <summary>R[A] moves into a cell that functions can share.</summary>
    MakeCell,

    /// <summary>R[A] = the cell R[B]</summary>
    GetCell,

    /// <summary>the cell R[A] = R[B]</summary>
    SetCell,

    /// <summary>R[A] = U[B]</summary>
    GetUpvalue,

    /// <summary>U[B] = R[A]</summary>
    SetUpvalue,

    /// <summary>The chunk gets slots for this run; R[A] keeps them.</summary>
    MakeSlots,

    /// <summary>R[A] = slot B</summary>
    GetSlot,

    /// <summary>slot B = R[A]</summary>
    SetSlot,

    /// <summary>R[A] = global K[B]</summary>
    GetGlobal,

    /// <summary>global K[B] = R[A]</summary>
    SetGlobal,

    /// <summary>R[A] = R[B][K[C]], a string</summary>
    GetField,

    /// <summary>R[A] = R[B][C], as in <c>KEYS[1]</c></summary>
    GetElement,

    /// <summary>R[A] = R[B][R[C]]</summary>
    GetMember,

    /// <summary>R[A][K[B]] = R[C], a string</summary>
    SetField,

    /// <summary>R[A][R[B]] = R[C]</summary>
    SetMember,

    /// <summary>R[A+1] = R[B], R[A] = R[B][K[C]]</summary>
    GetMethod,

    /// <summary>R[A] = a table with room for B fields and C elements</summary>
    MakeTable,

    /// <summary>R[A][n+1] to R[A][n+count] = R[B] ..., C = n * 256 + count; count 0: up to the top</summary>
    SetElements,

    /// <summary>R[A] = the function B</summary>
    MakeClosure,

    /// <summary>R[A] ... = the first B-1 of what is left over; B = 0: all, up to the top</summary>
    LoadVarargs,

    /// <summary>R[A](R[A+1] ... B-1 arguments; 0: up to the top), C-1 results wanted; 0: all, up to the top</summary>
    Call,

    /// <summary>return R[A](...)</summary>
    TailCall,

    /// <summary>return R[A] ..., B-1 values; 0: up to the top</summary>
    Return,

    /// <summary>return R[A]</summary>
    ReturnOne,

    // Jumps: C = target * 2 + the outcome that jumps.
    Jump,

    /// <summary>A jump back, at which a script can be ended.</summary>
    JumpBack,

    /// <summary>Jumps when the truth of R[A] is the outcome.</summary>
    Test,
    JumpEqual,
    JumpEqualConstant,
    JumpLess,
    JumpLessOrEqual,
    JumpLessConstant,
    JumpGreaterConstant,
    JumpLessOrEqualConstant,
    JumpGreaterOrEqualConstant,

    /// <summary>Prepares R[A] to R[A+2] and jumps to the loop's end.</summary>
    PrepareFor,

    /// <summary>R[A+3] = R[A] += R[A+2], then back while R[A+1] is not passed.</summary>
    StepFor,

    /// <summary>R[A+3] ... R[A+2+B] = R[A](R[A+1], R[A+2])</summary>
    CallIterator,

    /// <summary>Back with R[A+2] = R[A+3], unless it is nil.</summary>
    StepIterator,
}
