using Marekvs.Abstractions.Hosting;
using Marekvs.Host.Settings;
using Microsoft.Extensions.Logging.Abstractions;

namespace Marekvs.Host.Startup;

/// <summary>Runs <c>marekvs VERB</c> for the verbs of the configured modules.</summary>
internal static class ModuleVerbs
{
    /// <returns>The exit code, or null if the first argument is no such verb. A file of that name is a redis.conf.</returns>
    public static async Task<int?> TryRunAsync(string[] args, IReadOnlyDictionary<string, string> environment, TextWriter output, TextWriter errors)
    {
        if (args is not [[>= 'a' and <= 'z', ..] word, ..] || !word.All(static c => char.IsAsciiLetterLower(c) || c == '-') || File.Exists(word))
        {
            return null;
        }

        List<string> mistakes = [];
        NodeSettings settings = SettingsReader.Read(CommandLine.FileFrom(environment), environment, mistakes);
        await using NodeBlueprint blueprint = NodeBlueprint.Draw(settings, NullLoggerFactory.Instance, TimeProvider.System, mistakes);
        ICommandLineVerb[] verbs = [.. blueprint.Plugins.Extensions.OfType<ICommandLineVerb>().Where(verb => verb.Verb == word)];
        if (verbs.Length > 1)
        {
            mistakes.Add($"the verb {word} is claimed by {string.Join(" and ", verbs.Select(verb => verb.GetType().FullName))}");
        }

        return verbs.Length == 0 ? null
            : mistakes.Count > 0 ? CommandLine.ReportErrors(mistakes, errors)
            : await verbs[0].RunAsync(args[1..], output, errors);
    }
}
