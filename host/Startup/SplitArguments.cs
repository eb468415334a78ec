using Marekvs.Host.Settings.RedisConf;

namespace Marekvs.Host.Startup;

/// <summary>A command line in its two parts: what redis-server takes, <c>--name value ...</c> for any name, and the rest.</summary>
/// <param name="Own">The file and the options of this program.</param>
/// <param name="Directives">The others.</param>
/// <param name="ReadsInput">Whether there is a lone dash, for lines from standard input.</param>
internal sealed record SplitArguments(IReadOnlyList<string> Own, IReadOnlyList<Directive> Directives, bool ReadsInput)
{
    /// <param name="args">The command line.</param>
    /// <param name="options">The names of the program's own options.</param>
    public static SplitArguments Of(string[] args, IReadOnlyCollection<string> options)
    {
        List<string> own = [];
        List<Directive> directives = [];
        List<string> values = own;
        bool readsInput = false;
        foreach (string word in args)
        {
            // A first value may begin with dashes, as a password may; only "--save" can do without one.
            bool isValue = values != own && values.Count == 0 && directives[^1].Name != "save";
            if (isValue || !word.StartsWith('-'))
            {
                values.Add(word);
            }
            else if (word == "-")
            {
                readsInput = true;
            }
            else if (options.Contains(word.Split('=', ':')[0]))
            {
                (values = own).Add(word);
            }
            else if (word is ['-', '-', _, ..])
            {
                directives.Add(Begin(word[2..], out values));
            }
            else
            {
                values.Add(word);
            }
        }

        return new SplitArguments(own, directives, readsInput);
    }

    /// <summary>Values may be in the same argument: <c>"--save 60 1"</c>, as container files have it, or <c>--port=1</c>.</summary>
    private static Directive Begin(string argument, out List<string> values)
    {
        string name = argument.Split('=', ' ')[0];
        values = argument[name.Length..] switch
        {
            ['=', .. string value] => [value],
            string rest when ConfLines.Split(ConfLines.FromText(rest), out List<string> words) is null && words.Count > 0 => words,
            string rest => [.. rest.Split(' ', StringSplitOptions.RemoveEmptyEntries)],
        };
        return new Directive(name.ToLowerInvariant(), values);
    }
}
