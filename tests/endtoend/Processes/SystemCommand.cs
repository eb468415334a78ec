using System.Diagnostics;
using Marekvs.Testing;

namespace Marekvs.EndToEnd.Processes;

/// <summary>Runs what mounts disks.</summary>
internal static class SystemCommand
{
    /// <summary>Runs a program, or skips the test if it is not installed.</summary>
    /// <returns>Its exit code and all it wrote.</returns>
    public static (int ExitCode, string Output) Run(string command, params string[] arguments)
    {
        ProcessTextOutput result = Process.RunAndCaptureText(Prerequisites.Program(command), arguments);
        return (result.ExitStatus.ExitCode, (result.StandardError + result.StandardOutput).Trim());
    }
}
