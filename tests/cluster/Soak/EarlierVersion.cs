using System.Diagnostics;
using System.Formats.Tar;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Soak;

/// <summary>Builds the node of an earlier commit for <see cref="UpgradeRun"/>. No test may use it: it takes minutes.</summary>
internal static class EarlierVersion
{
    private const string SourceUnreachable = "error NU1301";

    /// <summary>Builds a version, or finds it built.</summary>
    /// <param name="commit">Which one.</param>
    /// <returns>The node's assembly.</returns>
    /// <exception cref="AssertInconclusiveException">Git, the commit or a NuGet source is missing.</exception>
    /// <exception cref="InvalidOperationException">It does not build.</exception>
    public static string Build(string commit)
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
