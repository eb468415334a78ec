using System.Globalization;
using System.Runtime.InteropServices;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Soak;

/// <summary>The command line of the long run.</summary>
internal static class SoakTool
{
    private static readonly string Usage = $"""
        usage: ./dev.sh soak [regions] MINUTES [SEED [FAULT...]]

        Five nodes with two copies of each key, in network namespaces (as root). Rounds without a fault and with one take
        turns. The exit code is 1 when a promise was broken, and the logs of the nodes are kept then, as after a slow round.
        Faults: {string.Join(", ", SoakFaults.Names)}; all unless some are named.

        With "regions", three sharded and two fully replicated nodes are {SoakLayout.RoundTrip.TotalMilliseconds} ms apart.
        Further faults: wan and wan-half cut the link between the regions in both directions or one; blackout kills a region.
        """;

    public static Task<int> RunAsync(string[] args) => args is ["regions", .. string[] rest]
        ? RunAsync(rest, SoakLayout.TwoRegions, SoakFaults.NamesWithRegions)
        : RunAsync(args, SoakLayout.OneRegion, SoakFaults.Names);

    private static async Task<int> RunAsync(string[] args, SoakLayout layout, IReadOnlyList<string> known)
    {
        int seed = 1;
        string[] faults = args.Length > 2 ? args[2..] : [.. known];
        if (args.Length == 0 || !TryRead(args[0], out int minutes) || (args.Length > 1 && !TryRead(args[1], out seed)) ||
            faults.Except(known).Any())
        {
            Console.Error.WriteLine(Usage);
            return 2;
        }

        using NodeNetwork? network = MakeNetwork();
        if (network is null)
        {
            return 2;
        }

        using var end = new CancellationTokenSource(TimeSpan.FromMinutes(minutes));
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, signal =>
        {
            signal.Cancel = !end.IsCancellationRequested;
            end.Cancel();
        });
        var random = new Random(seed);
        IEnumerable<string> rounds = InTurns(faults, random).TakeWhile((_, round) => round == 0 || !end.IsCancellationRequested);
        return await SoakRun.RunAsync(network, layout, rounds, random, Console.Out) is [] ? 0 : 1;
    }

    /// <summary>Each fault happens once, in an order of chance, before any happens again.</summary>
    private static IEnumerable<string> InTurns(string[] faults, Random random)
    {
        while (true)
        {
            random.Shuffle(faults);
            foreach (string fault in faults)
            {
                yield return SoakFaults.None;
                yield return fault;
            }
        }
    }

    private static bool TryRead(string text, out int number) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number) && number is > 0 and <= ushort.MaxValue;

    private static NodeNetwork? MakeNetwork()
    {
        try
        {
            return NodeNetwork.Create(SoakRun.Nodes);
        }
        catch (AssertInconclusiveException e)
        {
            Console.Error.WriteLine(e.Message);
            return null;
        }
    }
}
