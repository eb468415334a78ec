namespace Marekvs.Modules.Scripting;

/// <summary>Where an interpreter stands with its pool.</summary>
internal enum InterpreterUse
{
    /// <summary>A call has it; a new one, the call that made it.</summary>
    Taken,

    Idle,

    /// <summary>No other call gets it.</summary>
    Retired,
}
