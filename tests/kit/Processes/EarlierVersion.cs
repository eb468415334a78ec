using System.Diagnostics;
using System.Formats.Tar;

namespace Marekvs.Testing.Processes;

/// <summary>Earlier versions of the node, built from the history of this repository.</summary>
public static class EarlierVersion
{
    /// <summary>The version whose clusters, data and plugins every later one works with.</summary>
    public const string First = "42c6c2a";

    private const string SourceUnreachable = "error NU1301";

    /// <summary>Builds a version, or finds it built. Skips the test in a source archive or a shallow clone.</summary>
    /// <param name="commit">Which one.</param>
    /// <returns>The node's assembly.</returns>
    /// <exception cref="InvalidOperationException">It does not build.</exception>
    public static string Build(string commit)
    {
        // Several test assemblies want it, each in a process of its own.
        using var gate = new Mutex(initiallyOwned: false, $"marekvs-build-{commit}");
        gate.WaitOne();
        try
        {
            string artifacts = Path.GetFullPath(Path.Combine(Path.GetDirectoryName(BuiltFiles.HostAssembly)!, "../../.."));
            string sources = Path.Combine(artifacts, "earlier", commit);
            string assembly = Path.Combine(sources, "artifacts/bin/Marekvs.Host/release/Marekvs.Host.dll");
            if (File.Exists(assembly))
            {
                return assembly;
            }

            Prerequisites.Require("git");
            string repository = Path.GetDirectoryName(artifacts)!;
            if (Run(repository, "git", "cat-file", "-e", commit + "^{commit}") is not null)
            {
                throw Prerequisites.Missing($"the git history with commit {commit}");
            }

            // Built elsewhere and moved, so that what is there is whole.
            string fresh = Directory.CreateDirectory(sources + ".new").FullName;
            string archive = Path.Combine(fresh, "sources.tar");
            if (Run(repository, "git", "archive", "--output", archive, commit) is { } gitError)
            {
                throw new InvalidOperationException($"{commit} cannot be exported: {gitError}");
            }

            TarFile.ExtractToDirectory(archive, fresh, overwriteFiles: true);

            // It keeps its target framework, but today's SDK builds it and today's runtime runs it.
            File.Copy(Path.Combine(repository, "global.json"), Path.Combine(fresh, "global.json"), overwrite: true);
            if (Run(
                fresh, "dotnet", "build", "-c", "Release", "--nologo", "-v", "q", "-p:RunAnalyzers=false", "-p:TreatWarningsAsErrors=false",
                "-p:RollForward=Major", "-p:UseAppHost=false", "host") is { } error)
            {
                throw error.Contains(SourceUnreachable, StringComparison.Ordinal)
                    ? Prerequisites.Missing($"a NuGet source for the packages of commit {commit}")
                    : new InvalidOperationException($"{commit} does not build: {error}");
            }

            Directory.Move(fresh, sources);
            return assembly;
        }
        finally
        {
            gate.ReleaseMutex();
        }
    }

    /// <summary>Runs a command to its end.</summary>
    /// <returns>What it wrote when it failed; else null.</returns>
    private static string? Run(string directory, string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = directory,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };

        // What the build around these tests tells its own parts is not meant for this one.
        foreach (string name in start.Environment.Keys.Where(IsOfBuild).ToArray())
        {
            start.Environment.Remove(name);
        }

        ProcessTextOutput result = Process.RunAndCaptureText(start);
        return result.ExitStatus.ExitCode == 0 ? null : result.StandardOutput + result.StandardError;
    }

    private static bool IsOfBuild(string variable) =>
        variable.StartsWith("MSBUILD", StringComparison.OrdinalIgnoreCase) ||
        variable.StartsWith("TESTINGPLATFORM", StringComparison.OrdinalIgnoreCase);
}
