using System.Diagnostics;
using Marekvs.Testing.Processes;

namespace Marekvs.Benchmarks.Cluster;

/// <summary>Keeps the first processor for a client and the threads that serve it, as a larger machine would; on Linux.</summary>
internal static class Processors
{
    private static string Others => $"1-{Environment.ProcessorCount - 1}";

    public static bool CanBeReserved => OperatingSystem.IsLinux() && Environment.ProcessorCount > 1;

    public static void ReserveForThisThread() => Pin(Path.GetFileName(new DirectoryInfo("/proc/thread-self").LinkTarget!), "0");

    /// <summary>All other threads of the node get the other processors.</summary>
    public static void ReserveForSocketsOf(NodeProcess node)
    {
        Run("taskset", "--all-tasks", "--cpu-list", "--pid", Others, $"{node.Id}");
        foreach (string thread in Directory.GetDirectories($"/proc/{node.Id}/task").Where(ServesSockets))
        {
            Pin(Path.GetFileName(thread), "0");
        }
    }

    /// <summary>The node stands for one on another machine: it gets what is left of the other processors.</summary>
    public static void SetAside(NodeProcess node)
    {
        Run("taskset", "--all-tasks", "--cpu-list", "--pid", Others, $"{node.Id}");
        Run("chrt", "--idle", "--all-tasks", "--pid", "0", $"{node.Id}");
    }

    /// <summary>A node that was set aside has clients now, and gets its share of the other processors.</summary>
    public static void LetServe(NodeProcess node) => Run("chrt", "--other", "--all-tasks", "--pid", "0", $"{node.Id}");

    private static bool ServesSockets(string thread)
    {
        try
        {
            return File.ReadAllText(Path.Combine(thread, "comm")).StartsWith("sockets-", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            // It has ended.
            return false;
        }
    }

    private static void Pin(string thread, string processors) => Run("taskset", "--cpu-list", "--pid", processors, thread);

    private static void Run(string command, params string[] arguments)
    {
        using Process process = Process.Start(new ProcessStartInfo(command, arguments) { RedirectStandardOutput = true })!;
        process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        if (process.ExitCode != 0)
        {
            // No reason to stop: a thread that ends just then is enough for this.
            Console.WriteLine($"  {command} {string.Join(' ', arguments)} has failed, so the next figures may be of shared processors");
        }
    }
}
