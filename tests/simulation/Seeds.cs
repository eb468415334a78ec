using System.Globalization;

namespace Marekvs.Simulation.Tests;

/// <summary>Runs seed after seed, on all processors.</summary>
internal static class Seeds
{
    private const int ProgressEvery = 100;

    /// <summary>Runs something for some seeds.</summary>
    /// <param name="seeds">The first and the last of them.</param>
    /// <param name="run">Answers whether to go on.</param>
    public static void ForEach((int First, int Last) seeds, Func<int, bool> run)
    {
        int next = seeds.First - 1;
        int last = seeds.Last;
        void work()
        {
            for (int seed = Interlocked.Increment(ref next); seed <= last; seed = Interlocked.Increment(ref next))
            {
                if (!run(seed))
                {
                    Volatile.Write(ref next, last);
                }
            }
        }

        // Threads of their own: a simulation waits for its nodes, and must not keep them from running meanwhile.
        Thread[] threads = [.. Enumerable.Range(0, Environment.ProcessorCount).Select(_ => new Thread(work))];
        Array.ForEach(threads, thread => thread.Start());
        Array.ForEach(threads, thread => thread.Join());
    }

    /// <summary>Reads <c>LAST</c>, for the seeds from 1 on, or <c>FIRST-LAST</c>.</summary>
    public static (int First, int Last) Parse(string seeds)
    {
        string[] ends = seeds.Split('-');
        int last = int.Parse(ends[^1], CultureInfo.InvariantCulture);
        return (ends.Length == 1 ? 1 : int.Parse(ends[0], CultureInfo.InvariantCulture), last);
    }

    /// <summary>Runs the seed that a variable names, or as many as another says.</summary>
    /// <param name="one">The variable that names one; then what happened is told as well.</param>
    /// <param name="many">The variable that says how many, or lists ranges; then progress is told.</param>
    /// <param name="count">How many when it does not.</param>
    /// <param name="run">Answers what is wrong, or null, and what happened.</param>
    /// <returns>What is wrong.</returns>
    public static List<string> RunNamed(string one, string many, int count, Func<int, (string? Fault, IReadOnlyList<string> History)> run)
    {
        // Not the console, of which the test runner shows nothing before the end.
        using var output = new StreamWriter(Console.OpenStandardError()) { AutoFlush = true };
        if (Environment.GetEnvironmentVariable(one) is string seed)
        {
            (string? fault, IReadOnlyList<string> history) = run(int.Parse(seed, CultureInfo.InvariantCulture));
            output.WriteLine(string.Join('\n', history));
            return fault is null ? [] : [fault];
        }

        string? named = Environment.GetEnvironmentVariable(many);
        var failures = new List<string>();
        var gate = new Lock();
        int done = 0;
        foreach (string range in (named ?? $"{count}").Split(','))
        {
            ForEach(Parse(range), seed =>
            {
                string? fault = run(seed).Fault;
                lock (gate)
                {
                    if (fault is not null)
                    {
                        failures.Add($"{one}={seed}: {fault}");
                        output.WriteLine(failures[^1]);
                    }

                    if (++done % ProgressEvery == 0 && named is not null)
                    {
                        output.WriteLine($"{done} seeds, {failures.Count} failed, {Environment.CpuUsage.TotalTime.TotalSeconds:F0} s of processor time");
                    }
                }

                return true;
            });
        }

        return failures;
    }

    /// <summary>Runs a simulation; what it throws is a fault as well.</summary>
    public static string? Run(Simulation simulation)
    {
        try
        {
            return simulation.Run();
        }
        catch (Exception e)
        {
            return e.ToString();
        }
    }
}
