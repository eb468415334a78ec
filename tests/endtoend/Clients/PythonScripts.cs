using System.Diagnostics;
using Marekvs.Testing;

namespace Marekvs.EndToEnd.Clients;

/// <summary>The programs in <c>python</c> with the libraries that Debian has, or those of another Python.</summary>
internal static class PythonScripts
{
    private const string Python = "/usr/bin/python3";

    private static readonly TimeSpan Within = TimeSpan.FromMinutes(5);

    /// <summary>Skips the test unless these libraries are installed.</summary>
    public static async Task RequireAsync(params string[] libraries)
    {
        if (!File.Exists(Python) || (await RunAsync(Python, "-c", $"import {string.Join(", ", libraries)}")).ExitCode != 0)
        {
            throw Prerequisites.Missing($"Python libraries (Debian package python3-{string.Join(" and python3-", libraries)})");
        }
    }

    /// <summary>Runs a program, which ends with 0 when all is well.</summary>
    public static Task AssertAsync(string script, params string[] arguments) => AssertWithAsync(Python, script, arguments);

    public static async Task AssertWithAsync(string python, string script, params string[] arguments)
    {
        (int exitCode, string log) =
            await RunAsync(python, [Path.Combine(AppContext.BaseDirectory, "python", script), .. arguments]);
        Assert.AreEqual(0, exitCode, log);
    }

    private static async Task<(int ExitCode, string Output)> RunAsync(string python, params string[] arguments)
    {
        using Process process = Process.Start(new ProcessStartInfo(Prerequisites.Program(python), arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        try
        {
            Task<string> output = process.StandardOutput.ReadToEndAsync();
            Task<string> errors = process.StandardError.ReadToEndAsync();
            await process.WaitForExitAsync().WaitAsync(Within);
            return (process.ExitCode, await output + await errors);
        }
        finally
        {
            if (!process.HasExited)
            {
                process.Kill(entireProcessTree: true);
            }
        }
    }
}
