using Marekvs.Modules.RedisReplication.RdbReading;

namespace Marekvs.Modules.RedisReplication.Import;

/// <summary>Says what is in a file, and what would differ after an import.</summary>
internal static class FileCheck
{
    private const int DefaultDatabases = 16;

    /// <returns>Whether nothing would be left out.</returns>
    /// <exception cref="InvalidDataException">A value cannot be unpacked.</exception>
    public static bool Run(RdbSource source, Terminal terminal)
    {
        RdbSurvey survey = source.Survey;
        terminal.Tell(
            $"{source.Name}: RDB version {survey.Version}{(survey.Writer is null ? "" : $" of {survey.Writer}")}, " +
            $"{source.File.Length:N0} bytes, {(survey.HasChecksum ? "checksum OK" : "no checksum")}");
        using var commands = new RdbCommands(source.File, static _ => { });
        commands.Send();
        foreach ((string name, string text) in Contents(survey).Concat(Differences(survey).DefaultIfEmpty(("differs", "nothing"))))
        {
            terminal.Tell($"  {name,-12} {text}");
        }

        return survey.LeftOut.Count == 0;
    }

    private static IEnumerable<(string, string)> Contents(RdbSurvey survey) =>
    [
        ("keys", $"{survey.Keys:N0}, {survey.KeysWithDeadline:N0} with a time to live"),
        .. survey.KeysByType.Select(row => (row.Key, $"{row.Value:N0}")),
        .. survey.KeysByDatabase.Select(row => ($"database {row.Key}", $"{row.Value:N0}")),
        ("libraries", $"{survey.Libraries:N0}"),
        ("largest key", survey.Keys == 0 ? "none" : $"\"{survey.Largest.Name}\", {survey.Largest.Bytes:N0} bytes"),
    ];

    private static IEnumerable<(string, string)> Differences(RdbSurvey survey)
    {
        if (survey.KeysExpired > 0)
        {
            yield return ("expired", $"{survey.KeysExpired:N0} keys by now");
        }

        if (survey.Databases > DefaultDatabases)
        {
            yield return ("needs", $"MAREKVS_DATABASES={survey.Databases}");
        }

        foreach ((string what, long count) in survey.ModuleAux)
        {
            yield return ("skipped", $"{what} ({count:N0})");
        }

        foreach ((string what, long count) in survey.LeftOut)
        {
            yield return ("left out", $"{what} ({count:N0})");
        }
    }
}
