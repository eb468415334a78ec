using System.CommandLine;
using Marekvs.Host.Parameters;
using Marekvs.Host.Settings;
using Marekvs.Host.Settings.RedisConf;

namespace Marekvs.Host.Startup.Help;

/// <summary>Scripts that complete options, subcommands and files. They hold the words themselves, for to ask the program at
/// every key would be too slow.</summary>
internal static class Completion
{
    public static readonly string[] Shells = ["bash", "zsh", "fish"];

    /// <param name="shell">One of <see cref="Shells"/>.</param>
    /// <param name="program">The commands.</param>
    /// <param name="parameters">Those of CONFIG; the ones with a meaning here are offered.</param>
    public static string For(string shell, Command program, IEnumerable<ConfigParameter> parameters)
    {
        IEnumerable<string> settings =
        [
            .. parameters.Where(p => p is { Set: not null, IsFixed: false, HasNoEffect: false }).Select(p => p.Name),
            .. StartDirectives.Names, .. SettingTable.All.Select(setting => setting.Name),
        ];
        string options = string.Join(' ', OptionsOf(program).Union(settings.Select(name => $"--{name}")));
        string tools = string.Join(' ', program.Subcommands.Select(tool => tool.Name));
        string forEachTool(Func<string, string, string> line) =>
            string.Join('\n', program.Subcommands.Select(tool => line(tool.Name, string.Join(' ', OptionsOf(tool)))));
        return shell switch
        {
            "bash" => $$"""
                _marekvs() {
                  local words
                  case ${COMP_WORDS[1]} in
                {{forEachTool((tool, own) => $"    {tool}) words='{own}' ;;")}}
                    *) words='{{options}}' ;;
                  esac
                  if [[ $2 == -* ]]; then
                    mapfile -t COMPREPLY < <(compgen -W "$words" -- "$2")
                  elif ((COMP_CWORD == 1)); then
                    mapfile -t COMPREPLY < <(compgen -f -W '{{tools}}' -- "$2")
                  fi
                }
                complete -o default -o filenames -F _marekvs marekvs

                """,
            "zsh" => $"""
                #compdef marekvs
                if [[ $PREFIX == -* ]]; then
                  case $words[2] in
                {forEachTool((tool, own) => $"    {tool}) compadd -- {own} ;;")}
                    *) compadd -- {options} ;;
                  esac
                else
                  ((CURRENT == 2)) && compadd -- {tools}
                  _files
                fi

                """,
            _ => $"""
                complete -c marekvs -n __fish_is_first_arg -a '{tools}'
                complete -c marekvs -n 'not __fish_seen_subcommand_from {tools}' {ForFish(options)}
                {forEachTool((tool, own) => $"complete -c marekvs -n '__fish_seen_subcommand_from {tool}' {ForFish(own)}")}

                """,
        };
    }

    private static IEnumerable<string> OptionsOf(Command command) =>
        command.Options.Where(option => !option.Hidden).Select(option => option.Name).Union(["--help"]);

    private static string ForFish(string options) => options.Replace("--", "-l ", StringComparison.Ordinal);
}
