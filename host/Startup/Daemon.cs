using System.Diagnostics;
using System.Runtime.InteropServices;
using Marekvs.Host.Plugins;

namespace Marekvs.Host.Startup;

/// <summary>Goes into the background. The runtime cannot fork, so the program is started again; the first process stays until
/// the second is ready, and tells why if it never is.</summary>
internal static class Daemon
{
    /// <summary>The option by which the second process knows what it is.</summary>
    public const string Option = "--detached";

    private const string ReadyLine = "marekvs is ready";

    /// <summary>Starts the second process.</summary>
    /// <param name="args">The command line.</param>
    /// <param name="input">What this one has read from standard input, or null.</param>
    /// <returns>The exit code for this one.</returns>
    public static async Task<int> StartAsync(string[] args, byte[]? input)
    {
        string program = Environment.ProcessPath!;
        string[] assembly = Path.GetFileNameWithoutExtension(program) == "dotnet" ? [CodeFile.Of(typeof(Daemon))] : [];
        using Process daemon = Process.Start(new ProcessStartInfo(program, [.. assembly, Option, .. args])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        daemon.BeginOutputReadLine();
        await daemon.StandardInput.BaseStream.WriteAsync(input);
        daemon.StandardInput.Close();
        while (await daemon.StandardError.ReadLineAsync() is { } line)
        {
            if (line == ReadyLine)
            {
                return 0;
            }

            await Console.Error.WriteLineAsync(line);
        }

        await daemon.WaitForExitAsync();
        return daemon.ExitCode;
    }

    /// <summary>Leaves the terminal and its signals, and lets the first process end.</summary>
    public static void Detach()
    {
        if (!OperatingSystem.IsWindows())
        {
            _ = BeginSession();
        }

        Console.Error.WriteLine(ReadyLine);
    }

    [DllImport("libc", EntryPoint = "setsid")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int BeginSession();
}
