namespace Marekvs.Storage.Engine;

/// <summary>What is known of an element besides its record.</summary>
[Flags]
internal enum ElementMarks : byte
{
    None = 0,

    /// <summary>Changed since the last checkpoint took it.</summary>
    Dirty = 1,

    /// <summary>The store has it.</summary>
    Stored = 2,

    /// <summary>Changed since it came into memory: what was read from the store before may differ from it.</summary>
    Written = 4,

    /// <summary>Used since the hand that trims passed.</summary>
    Used = 8,
}
