using System.Diagnostics;
using System.Formats.Tar;
using System.IO.Compression;
using System.Reflection;
using Marekvs.Testing;

namespace Marekvs.Compat.Suite;

/// <summary>Redis's test suite, which is fetched when it is first needed and never a part of this repository.</summary>
internal static class SuiteSource
{
    /// <summary>Puts the suite's files into a directory, so that each run has its own.</summary>
    /// <exception cref="AssertInconclusiveException">They cannot be had.</exception>
    public static void Unpack(SuiteEdition edition, string directory)
    {
        using var archive = new GZipStream(File.OpenRead(Fetch(edition)), CompressionMode.Decompress);
        using var tar = new TarReader(archive);
        while (tar.GetNextEntry() is TarEntry entry)
        {
            string name = entry.Name.Split('/', 2)[^1];
            if (entry.EntryType == TarEntryType.RegularFile && name.StartsWith("tests/", StringComparison.Ordinal))
            {
                string path = Path.Combine(directory, name);
                Directory.CreateDirectory(Path.GetDirectoryName(path)!);
                entry.ExtractToFile(path, overwrite: false);
            }
        }

        Directory.CreateDirectory(Path.Combine(directory, "tests", "tmp"));
    }

    /// <summary>The path of the archive, whose name tells the version.</summary>
    public static string Fetch(SuiteEdition edition)
    {
        string cache = typeof(SuiteSource).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
            .Single(attribute => attribute.Key == "SuiteCache").Value!;
        string script = Path.Combine(AppContext.BaseDirectory, "fetch-suite.sh");
        ProcessTextOutput result = Process.RunAndCaptureText("bash", [script, cache, edition.Version]);
        return result.ExitStatus.ExitCode == 0
            ? result.StandardOutput.TrimEnd()
            : throw Prerequisites.Missing(
                $"Redis's test suite (Debian source package redis), which could not be fetched.\n{result.StandardError}");
    }
}
