using System.Globalization;
using Marekvs.Benchmarks.Servers;
using Marekvs.Benchmarks.Size;

namespace Marekvs.Benchmarks.Sustained;

/// <summary>Compares the memory per small key with Valkey's: the growth of a new process that is given a million of them.</summary>
internal static class KeyMemory
{
    private const int KeysPerPercent = 10_000;

    private static readonly (string Label, string Shape)[] Rows =
        [("100-byte string", "strings"), ("counter", "counters"), ("hash of 5 fields", "hashes")];

    public static async Task RunAsync(string valkeyProgram, int scale)
    {
        int count = KeysPerPercent * scale;
        Console.WriteLine("\n### Memory per key\n\n| Key | Marekvs, bytes | Valkey | Ratio |\n| --- | --: | --: | --: |");
        foreach ((string label, string name) in Rows)
        {
            SizeShape shape = SizeShape.All.Single(known => known.Name == name);
            var load = new SizeLoad(shape, count);
            double own = await MeasureAsync(ServerProcess.StartNodeAsync("Marekvs"));
            double peer = await MeasureAsync(ServerProcess.StartRedisAsync("Valkey", valkeyProgram));
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"| {label} | {own:F0} | {peer:F0} | {own / peer:F2} |"));

            async Task<double> MeasureAsync(Task<ServerProcess> starting)
            {
                using ServerProcess server = await starting;
                long before = await SizeRun.InitialBytesAsync(server, shape);
                if (!load.TryFill(server))
                {
                    throw new InvalidOperationException($"{server.Name} refused the {name}");
                }

                await SizeRun.RestAsync(server);
                return (double)(server.AnonymousBytes - before) / count;
            }
        }
    }
}
