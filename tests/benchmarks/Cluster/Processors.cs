using System.Diagnostics;
using Marekvs.Testing.Processes;

namespace Marekvs.Benchmarks.Cluster;

/// <summary>Lets one Linux machine stand for several: by a processor that is kept for a client and the threads that serve it, or by
/// priorities.</summary>
internal static class Processors
{
    private static string Others => $"1-{Environment.ProcessorCount - 1}";

    public static bool CanBeReserved => OperatingSystem.IsLinux() && Environment.ProcessorCount > 1;

    private static string ThisThread => Path.GetFileName(new DirectoryInfo("/proc/thread-self").LinkTarget!);

    public static void ReserveForThisThread() => Pin(ThisThread, "0");

    /// <summary>It never waits for a processor.</summary>
    public static void PutThisThreadFirst() => Run("chrt", "--fifo", "--pid", "1", ThisThread);

    /// <summary>The node gets what others leave of the processors.</summary>
    public static void PutLast(NodeProcess node) => Run("chrt", "--idle", "--all-tasks", "--pid", "0", $"{node.Id}");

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
        PutLast(node);
    }

    /// <summary>A node that was put last has clients now, and gets its share.</summary>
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
