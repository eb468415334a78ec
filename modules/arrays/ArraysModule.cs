using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Modules;
using Marekvs.Modules.Arrays;
using static Marekvs.Abstractions.Commands.CommandFlags;
using static Marekvs.Abstractions.Commands.CommandRows;
using static Marekvs.Abstractions.Commands.KeyUse;

[assembly: MarekvsPlugin(typeof(ArraysModule))]

namespace Marekvs.Modules.Arrays;

/// <summary>The array commands.</summary>
public sealed class ArraysModule : IModule
{
    private const string Since = "8.8.0";
    private const string OneSlot = "O(log(N)) where N is the number of elements.";
    private const string EachSlot = "O(log(N)) for each slot, where N is the number of elements.";
    private const string EachAnswered = "O(log(N)+M) where N is the number of elements and M that of slots answered.";
    private const string EachInRange = "O(log(N)+M) where N is the number of elements and M that of those in the range.";

    private static readonly KeySpec Reads = KeySpec.One.Used(RO | Access);
    private static readonly KeySpec Updates = KeySpec.One.Used(RW | Update);
    private static readonly KeySpec Deletes = KeySpec.One.Used(RW | Delete);

    /// <inheritdoc/>
    public string Name => "arrays";

    /// <inheritdoc/>
    public void Register(IModuleRegistry registry)
    {
        ArgumentNullException.ThrowIfNull(registry);
        registry.AddKeyType(ArrayRecords.Type);
        registry.AddCommands(
            "array",
            Row("ARCOUNT", 2, ReadOnly | Fast, Reads, ArrayFigures.Count, Since, "O(1)",
                "Counts the elements of an array."),
            Row("ARDEL", -3, Write | Fast, Deletes, ArrayDeletes.Delete, Since, EachSlot,
                "Empties slots of an array."),
            Row("ARDELRANGE", -4, Write, Deletes, ArrayDeletes.DeleteRanges, Since, EachInRange,
                "Empties ranges of an array."),
            Row("ARGET", 3, ReadOnly | Fast, Reads, ArrayReads.Get, Since, OneSlot,
                "Reads a slot of an array."),
            Row("ARGETRANGE", 4, ReadOnly, Reads, ArrayReads.GetRange, Since, EachAnswered,
                "Reads a range of an array, empty slots included."),
            Row("ARGREP", -6, ReadOnly, Reads, ArraySearch.Grep, Since, EachInRange,
                "Finds the elements of a range whose text matches."),
            Row("ARINFO", -2, ReadOnly, Reads, ArrayFigures.Info, Since,
                "O(log(N)) for each slice that has elements, where N is the number of elements.",
                "Returns the size of an array and the distribution of its elements."),
            Row("ARINSERT", -3, Write | DenyOom | Fast, Updates, ArrayInserts.Insert, Since, EachSlot,
                "Writes values at the cursor of an array, and advances it."),
            Row("ARLASTITEMS", -3, ReadOnly, Reads, ArrayRings.LastItems, Since, EachAnswered,
                "Reads the slots before the cursor of an array."),
            Row("ARLEN", 2, ReadOnly | Fast, Reads, ArrayFigures.Length, Since, OneSlot,
                "Returns the index after the last element of an array."),
            Row("ARMGET", -3, ReadOnly | Fast, Reads, ArrayReads.GetMany, Since, EachSlot,
                "Reads slots of an array."),
            Row("ARMSET", -4, Write | DenyOom | Fast, Updates, ArrayWrites.SetMany, Since, EachSlot,
                "Writes values into an array, each at an index of its own.").Plain(),
            Row("ARNEXT", 2, ReadOnly | Fast, Reads, ArrayInserts.Next, Since, OneSlot,
                "Returns the cursor position of an array."),
            Row("AROP", -5, ReadOnly, Reads, ArrayAggregates.Aggregate, Since, EachInRange,
                "Aggregates the elements of a range."),
            Row("ARRING", -4, Write | DenyOom, Updates, ArrayRings.Insert, Since,
                "O(log(N)) for each value, where N is the number of elements; with another size, for each element too.",
                "Writes values into an array used as a ring buffer of a given size."),
            Row("ARSCAN", -4, ReadOnly, Reads, ArrayReads.Scan, Since, EachAnswered,
                "Lists the elements of a range with their indexes."),
            Row("ARSEEK", 3, Write | Fast, Updates, ArrayInserts.Seek, Since, OneSlot,
                "Moves the cursor of an array."),
            Row("ARSET", -4, Write | DenyOom | Fast, Updates, ArrayWrites.Set, Since, EachSlot,
                "Writes values into an array from an index on.").Plain());
    }
}
