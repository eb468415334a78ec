using System.CommandLine;
using System.Text;
using Marekvs.Host.Settings;
using Marekvs.Host.State;

namespace Marekvs.Host.Startup.Help;

/// <summary>The man page, in roff, from the commands and settings that <c>--help</c> shows.</summary>
internal static class Manual
{
    public static string Of(Command program)
    {
        var page = new StringBuilder($"""
            .TH MAREKVS 1 "" "Marekvs {NodeVersion.Marekvs}"
            .nh
            .ad l
            .SH NAME
            {program.Name} \- {Escape(program.Description)}
            .SH SYNOPSIS
            .B {program.Name}
            {Usage(program)}

            """);
        foreach (Command tool in program.Subcommands)
        {
            page.Append($".br\n.B {program.Name} {tool.Name}\n{Usage(tool)}\n");
        }

        AppendOptions(page.Append(".SH OPTIONS\n"), program);
        foreach (Command tool in program.Subcommands)
        {
            AppendOptions(page.Append($".SS {program.Name} {tool.Name}\n{Escape(tool.Description)}\n"), tool);
        }

        page.Append(
            ".SH SETTINGS\nIn order of precedence, each can be an option, an environment variable, or a key in modules.json.\n");
        foreach (Setting setting in SettingTable.All)
        {
            string standard = setting.Default.Length == 0 ? "" : $" Default: {setting.Default}.";
            AppendItem(page, $"--{setting.Name}, {setting.Variable}", setting.Meaning + standard);
        }

        return page.Append(".SH SEE ALSO\n.BR redis\\-cli (1)\n").ToString();
    }

    private static string Usage(Command command) => string.Concat(command.Arguments.Select(argument =>
        argument.Arity.MinimumNumberOfValues == 0 ? $"[{argument.Name}] " : $"{argument.Name} ")) + "[options]";

    private static void AppendOptions(StringBuilder page, Command command)
    {
        foreach (Argument argument in command.Arguments)
        {
            AppendItem(page, argument.Name, argument.Description);
        }

        foreach (Option option in command.Options.Where(option => !option.Hidden))
        {
            string value = option.Arity.MinimumNumberOfValues == 0 ? "" : $" {option.HelpName ?? "value"}";
            AppendItem(page, string.Join(", ", option.Aliases.Where(a => a[0] == '-').Append(option.Name)) + value, option.Description);
        }
    }

    private static void AppendItem(StringBuilder page, string name, string? meaning) =>
        page.Append($".TP\n\\fB{Escape(name)}\\fR\n\\&{Escape(meaning)}\n");

    private static string Escape(string? text) => new StringBuilder(text).Replace("\\", "\\e").Replace("-", "\\-").ToString();
}
