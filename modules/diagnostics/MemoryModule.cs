using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Services;
using static Marekvs.Abstractions.Commands.CommandFlags;
using static Marekvs.Abstractions.Commands.CommandRows;

namespace Marekvs.Modules.Diagnostics;

/// <summary>The rows of MEMORY.</summary>
public sealed class MemoryModule(INodeStatistics statistics) : IModule
{
    private static readonly string[] OneFromEachShard =
        ["nondeterministic_output", "request_policy:all_shards", "response_policy:special"];

    private readonly MemoryCommands _commands = new(statistics);

    /// <inheritdoc/>
    public string Name => "memory";

    /// <inheritdoc/>
    public void Register(IModuleRegistry registry)
    {
        ArgumentNullException.ThrowIfNull(registry);
        registry.AddCommands(
            "server",
            Row("MEMORY|DOCTOR", 2, None, _commands.Doctor, "4.0.0", "O(1)",
                "Reports memory problems.", OneFromEachShard),
            Row("MEMORY|MALLOC-STATS", 2, None, MemoryCommands.Collector, "4.0.0", "Depends on the heap.",
                "Returns garbage collector statistics.", OneFromEachShard),
            Row("MEMORY|PURGE", 2, None, MemoryCommands.Purge, "4.0.0", "Depends on the heap.",
                "Releases unused memory to the operating system.", "request_policy:all_shards", "response_policy:all_succeeded"),
            Row("MEMORY|STATS", 2, None, _commands.Statistics, "4.0.0", "O(1)",
                "Returns a breakdown of memory usage.", OneFromEachShard),
            Row("MEMORY|USAGE", -3, ReadOnly, KeySpec.Range(2, 2).Used(KeyUse.RO), MemoryCommands.Usage, "4.0.0",
                "O(1)",
                "Returns the memory usage of a key."),
            Row("MEMORY|HELP", 2, Loading | Stale, Help, "4.0.0", "O(1)",
                "Explains the subcommands."));
    }

    private static CommandHandler Help { get; } = HelpText.For("MEMORY",
        ("DOCTOR", "Return what is noticeable about memory, for people."),
        ("MALLOC-STATS", "Return figures of the memory manager."),
        ("PURGE", "Collect garbage and give memory back to the system."),
        ("STATS", "Return what takes memory."),
        ("USAGE <key> [SAMPLES <count>]", "Return the bytes of memory that a key takes now. Every element is counted, " +
            "so that there is nothing to sample."));
}
