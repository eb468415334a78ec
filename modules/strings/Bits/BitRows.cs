using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Modules;
using static Marekvs.Abstractions.Commands.CommandFlags;
using static Marekvs.Abstractions.Commands.CommandRows;
using static Marekvs.Abstractions.Commands.KeyUse;

namespace Marekvs.Modules.Strings.Bits;

/// <summary>The bitmap commands, which work on strings.</summary>
internal static class BitRows
{
    private static readonly KeySpec Changes = KeySpec.One.Used(RW | Access | Update);
    private static readonly KeySpec ReadsOrChanges = KeySpec.One.Used(RW | Access | Update, BitFields.UseOf);
    private static readonly KeySpec Stores = KeySpec.Range(2, -1).Used(OW | Update, RO | Access);

    internal static void Add(IModuleRegistry registry) => registry.AddCommands(
        "bitmap",
        Row("BITCOUNT", -2, ReadOnly, KeySpec.One, BitReads.Count, "2.6.0", "O(N) where N is the length of the string.",
            "Counts the bits that are set in a string."),
        Row("BITFIELD", -2, Write | DenyOom, ReadsOrChanges, BitFields.ReadOrWrite, "3.2.0",
            "O(1) for each subcommand.",
            "Reads, sets and adds to integers of any width within a string.")
            .Routed(CommandRouting.When(BitFields.Writes)),
        Row("BITFIELD_RO", -2, ReadOnly | Fast, KeySpec.One, BitFields.Read, "6.0.0", "O(1) for each subcommand.",
            "Reads integers of any width within a string."),
        Row("BITOP", -4, Write | DenyOom, Stores, BitCombinations.Store, "2.6.0",
            "O(N) where N is the length of the longest string.",
            "Combines the bits of strings and stores the result.").Plain(),
        Row("BITPOS", -3, ReadOnly, KeySpec.One, BitReads.Find, "2.8.7", "O(N) where N is the length of the string.",
            "Finds the first bit that is set, or that is not, in a string."),
        Row("GETBIT", 3, ReadOnly | Fast, KeySpec.One, BitReads.Get, "2.2.0", "O(1)",
            "Returns a bit of a string."),
        Row("SETBIT", 4, Write | DenyOom, Changes, BitWrites.Set, "2.2.0", "O(1)",
            "Sets or clears a bit of a string, growing it as needed, and returns what it was."));
}
