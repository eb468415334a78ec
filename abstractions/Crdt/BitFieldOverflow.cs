namespace Marekvs.Abstractions.Crdt;

/// <summary>What becomes of a number that does not fit its field. The numbers are stored.</summary>
public enum BitFieldOverflow
{
    /// <summary>The bits that do not fit are lost.</summary>
    Wrap,

    /// <summary>The nearest number that fits is taken.</summary>
    Saturate,

    /// <summary>Nothing is written.</summary>
    Fail,
}
