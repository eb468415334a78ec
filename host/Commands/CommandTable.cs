using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;

namespace Marekvs.Host.Commands;

/// <summary>Every command of the node; does not change once the node serves.</summary>
internal sealed class CommandTable
{
    private readonly List<CommandEntry> _commands;

    // By their own names and by those that they were given; by the names that clients may use.
    private NameIndex<CommandEntry> _index;
    private NameIndex<CommandEntry> _offered;

    /// <summary>Builds the table.</summary>
    /// <param name="rows">The rows with the modules that brought them, each name once.</param>
    public CommandTable(IEnumerable<ModuleRow> rows)
    {
        Dictionary<string, CommandEntry> commands = new(StringComparer.Ordinal);
        List<CommandEntry> subcommands = [];
        foreach (ModuleRow row in rows)
        {
            CommandEntry entry = new(row.Spec, row.Module);
            if (row.Spec.Name.Contains('|', StringComparison.Ordinal))
            {
                subcommands.Add(entry);
            }
            else
            {
                commands.Add(row.Spec.Name, entry);
            }
        }

        foreach (CommandEntry subcommand in subcommands)
        {
            string name = subcommand.Spec.Name;
            string container = name[..name.IndexOf('|', StringComparison.Ordinal)];
            if (!commands.TryGetValue(container, out CommandEntry? entry))
            {
                entry = new CommandEntry(ContainerOf(container, subcommand.Spec), subcommand.Module, isImplied: true);
                commands.Add(container, entry);
            }

            entry.AddSubcommand(subcommand);
        }

        _commands = [.. commands.Values.OrderBy(entry => entry.Spec.Name, StringComparer.Ordinal)];
        _commands.ForEach(entry => entry.IndexSubcommands());
        _offered = _index = new NameIndex<CommandEntry>(commands);
        All = [.. _commands.SelectMany(entry => entry.Subcommands.Prepend(entry))];
        foreach (CommandEntry entry in All)
        {
            entry.Index = Count++;
        }
    }

    /// <summary>How many commands and subcommands there are.</summary>
    public int Count { get; }

    /// <summary>The commands by name; subcommands are found in their containers.</summary>
    public IReadOnlyList<CommandEntry> Commands => _commands;

    /// <summary>The commands and all subcommands.</summary>
    public IReadOnlyList<CommandEntry> All { get; }

    /// <summary>Finds a command or a container by its name alone.</summary>
    /// <param name="name">The name in any case, without a subcommand.</param>
    public CommandEntry? Find(ReadOnlySpan<byte> name) => _index.Find(name);

    /// <summary>Finds <c>get</c> or <c>config|get</c>.</summary>
    /// <param name="name">The name in any case.</param>
    public CommandEntry? FindByName(string name)
    {
        byte[] bytes = System.Text.Encoding.UTF8.GetBytes(name);
        int bar = name.IndexOf('|', StringComparison.Ordinal);
        return bar < 0 ? Find(bytes) : Find(bytes.AsSpan(0, bar))?.SubcommandIndex?.Find(bytes.AsSpan(bar + 1));
    }

    /// <summary>Finds what this or another server asks for, the subcommand included, whatever clients have to call it.</summary>
    /// <param name="args">At least a name.</param>
    /// <param name="container">The container when its subcommand is unknown, else null.</param>
    /// <returns>The row, or null.</returns>
    public CommandEntry? Find(CommandArgs args, out CommandEntry? container) => Find(_index, args, out container);

    /// <summary>The same for a client or its script.</summary>
    public CommandEntry? FindOffered(CommandArgs args, out CommandEntry? container) => Find(_offered, args, out container);

    /// <summary>Gives commands other names for clients, or none. Access rules and figures keep the names they had.</summary>
    /// <param name="lines">Each a name, and the new one if there is to be one.</param>
    /// <param name="mistakes">Receives what is wrong, without the new names, which are secrets.</param>
    public void Rename(IEnumerable<string> lines, List<string> mistakes)
    {
        var own = _commands.ToDictionary(entry => entry.Spec.Name, StringComparer.OrdinalIgnoreCase);
        Dictionary<string, CommandEntry> offered = new(own, own.Comparer);
        foreach (string[] names in lines.Select(line => line.Split(' ', 2, StringSplitOptions.TrimEntries)))
        {
            if (!offered.Remove(names[0], out CommandEntry? entry))
            {
                mistakes.Add($"rename-command: there is no command {names[0]}");
            }
            else if (names is [_, string name] &&
                (!name.All(char.IsAscii) || own.GetValueOrDefault(name, entry) != entry || !offered.TryAdd(name, entry)))
            {
                mistakes.Add($"rename-command: the new name of {names[0]} is not ASCII, or is that of another command");
            }
        }

        _offered = new NameIndex<CommandEntry>(offered);
        _index = new NameIndex<CommandEntry>(own.UnionBy(offered, pair => pair.Key, own.Comparer));
    }

    private static CommandEntry? Find(NameIndex<CommandEntry> index, CommandArgs args, out CommandEntry? container)
    {
        container = null;
        CommandEntry? entry = index.Find(args[0]);
        if (entry?.SubcommandIndex is null || args.Count == 1)
        {
            return entry;
        }

        container = entry;
        return entry.SubcommandIndex.Find(args[1]);
    }

    private static CommandSpec ContainerOf(string name, CommandSpec first) =>
        new(name, -2, CommandFlags.None, KeySpec.None, NeverRuns)
        {
            Summary = $"A container for {name.ToLowerInvariant()} commands.",
            Since = first.Since,
            Group = first.Group,
            Complexity = "Depends on subcommand.",
        };

    private static Reply NeverRuns(in CommandCall call) =>
        throw new InvariantException("a container without a handler of its own is never run");
}

/// <summary>A command row and where it came from.</summary>
/// <param name="Module">The module.</param>
/// <param name="Spec">The row.</param>
internal readonly record struct ModuleRow(string Module, CommandSpec Spec);
