using Marekvs.Abstractions.Commands;

namespace Marekvs.Modules.Arrays;

/// <summary>Slots from one to another, both included; backwards when the first has the larger index.</summary>
internal readonly record struct SlotRange(ulong First, ulong Last)
{
    internal static SlotRange All => new(0, ArrayIndex.Max);

    internal bool IsBackwards => First > Last;

    internal ulong Low => Math.Min(First, Last);

    internal ulong High => Math.Max(First, Last);

    internal ulong Length => High - Low + 1;

    internal SlotRange Reversed => new(Last, First);

    /// <summary>Reads the two arguments behind the key.</summary>
    internal static bool TryParse(CommandArgs args, out SlotRange range)
    {
        bool isFirst = ArrayIndex.TryParse(args[2], out ulong first);
        bool isLast = ArrayIndex.TryParse(args[3], out ulong last);
        range = new SlotRange(first, last);
        return isFirst && isLast;
    }

    internal bool Contains(ulong index) => Low <= index && index <= High;

    /// <summary>The index so many steps from the first.</summary>
    internal ulong At(ulong steps) => IsBackwards ? First - steps : First + steps;
}
