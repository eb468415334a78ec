using System.IO.Enumeration;
using Marekvs.Host.Tests.Plugins;

namespace Marekvs.Host.Tests.Budget;

/// <summary>Parses <c>cases.txt</c>, whose first lines describe its format.</summary>
internal static class CaseFile
{
    public static IReadOnlyList<Section> Sections { get; } = Parse();

    private static List<Section> Parse()
    {
        List<Section> sections = [];
        foreach (string line in File.ReadLines(Path.Combine(PluginRoot.Repository, "tests/host/Budget/cases.txt")))
        {
            if (line is ['[', .. string header, ']'])
            {
                string[] parts = header.Split(": ");
                sections.Add(new Section(parts[0], parts[1].Split(' '), []));
            }
            else if (line is not ("" or ['/', '/', ..]))
            {
                string[] parts = line.Split(" => ");
                sections[^1].Cases.AddRange(Alternatives(parts[0]).Select(command => new Case(command, parts[1])));
            }
        }

        return sections;
    }

    private static IEnumerable<string> Alternatives(string command) => command.Split(' ').Aggregate(
        (IEnumerable<string>)[""], (starts, word) => starts.SelectMany(start => word.Split('|').Select(one => $"{start} {one}".TrimStart())));

    internal sealed record Section(string Name, string[] Options, List<Case> Cases);

    internal sealed record Case(string Command, string Reply)
    {
        private const string Until = "until ";

        /// <summary>Whether it is repeated until it has its reply.</summary>
        public bool Polls => Command.StartsWith(Until, StringComparison.Ordinal);

        public string Line => Polls ? Command[Until.Length..] : Command;

        /// <summary>A wildcard never stands for an error.</summary>
        public bool Accepts(string reply, Dataset data) =>
            reply.StartsWith('!') == Reply.StartsWith('!') && FileSystemName.MatchesSimpleExpression(data.Evaluate(Reply), reply, ignoreCase: false);
    }
}
