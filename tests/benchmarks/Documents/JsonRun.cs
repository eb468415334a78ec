using System.Globalization;
using System.Text.Json;
using Marekvs.Benchmarks.Cold;
using Marekvs.Benchmarks.Compare;
using Marekvs.Benchmarks.Servers;
using Marekvs.Benchmarks.Sustained;
using Marekvs.Testing;

namespace Marekvs.Benchmarks.Documents;

/// <summary>Compares JSON.GET and JSON.SET with Kvrocks, on documents that fit into the caches. CPU time includes the node's checkpoint.</summary>
internal static class JsonRun
{
    private const int Pipeline = 16;
    private const int CacheMegabytes = 512;
    private const int Orders = 20_000;
    private const int Catalogs = 100;

    public static async Task RunAsync(Options options)
    {
        (int rounds, int requests) = (options.Number("rounds", 3), options.Number("requests", 100_000));
        string program = options.Text("kvrocks", "kvrocks");
        options.RejectUnknown();
        string version = await SustainedRun.ReadVersionAsync(program, "put kvrocks on PATH or pass --kvrocks PROGRAM");
        await SustainedRun.ReadVersionAsync("redis-benchmark", "install it and put it on PATH");
        using ServerProcess kvrocks = await ServerProcess.StartKvrocksAsync("Kvrocks", program, CacheMegabytes);
        using ServerProcess node = await ServerProcess.StartNodeAsync("Marekvs", ("MAREKVS_MEMORY_MAX", $"{CacheMegabytes}mb"));
        (string order, string catalog) = (Order(items: 6, "__rand_int__"), Order(items: 800, "catalog"));
        foreach (ServerProcess server in new[] { node, kvrocks })
        {
            Fill(server, "order", Orders, static key => Order(items: 6, key));
            Fill(server, "catalog", Catalogs, _ => catalog);
        }

        const string Status = "\"sent __rand_int__\"";
        (string Name, int Requests, int Keys, string[] Command)[] workloads =
        [
            ("SET an order", requests, Orders, ["JSON.SET", "order:__rand_int__", "$", order]),
            ("GET an order", requests, Orders, ["JSON.GET", "order:__rand_int__", "$"]),
            ("GET a field", requests, Orders, ["JSON.GET", "order:__rand_int__", "$.customer.address.city"]),
            ("SET a field", requests, Orders, ["JSON.SET", "order:__rand_int__", "$.status", Status]),
            ("GET a changed order", requests, Orders, ["JSON.GET", "order:__rand_int__", "$"]),
            ("SET a catalog", requests / 100, Catalogs, ["JSON.SET", "catalog:__rand_int__", "$", catalog]),
            ("GET a catalog", requests / 100, Catalogs, ["JSON.GET", "catalog:__rand_int__", "$"]),
        ];
        var table = new SustainedTable(kvrocks.Name);
        for (int round = 0; round < rounds; round++)
        {
            foreach ((string name, int count, int keys, string[] command) in workloads)
            {
                // redis-benchmark would time little more than one burst of a short run.
                int pipeline = count < requests ? 1 : Pipeline;
                Task<LoadResult> load(ServerProcess server) => LoadGenerator.RunAsync(server, command, pipeline, count, keys);
                LoadResult ofNode = await ColdRun.MeasureAsync(node, count, load, checkpoint: true);
                LoadResult ofKvrocks = await ColdRun.MeasureAsync(kvrocks, count, load, checkpoint: false);
                table.Add(name, ofNode, ofKvrocks);
                Console.Error.WriteLine($"{name}: Marekvs {ofNode.RequestsPerSecond:N0}/s, Kvrocks {ofKvrocks.RequestsPerSecond:N0}/s");
            }
        }

        Console.WriteLine(
            $"{version}\ncores: {Environment.ProcessorCount}, {Orders:N0} orders of {order.Length:N0} bytes, {Catalogs} catalogs of {catalog.Length:N0} bytes\n");
        table.Print(Console.Out);
    }

    /// <summary>Sets every key that redis-benchmark can draw.</summary>
    private static void Fill(ServerProcess server, string prefix, int keys, Func<string, string> document)
    {
        using RespClient client = RespClient.Connect(server.EndPoint);
        for (int i = 0; i < keys; i++)
        {
            string number = i.ToString("D12", CultureInfo.InvariantCulture);
            if (client.Call("JSON.SET", $"{prefix}:{number}", "$", document(number)) is { IsError: true } error)
            {
                throw new InvalidOperationException($"{server.Name} answered JSON.SET with {error}");
            }
        }
    }

    private static string Order(int items, string id) => JsonSerializer.Serialize(new
    {
        id,
        status = "open",
        created = 1_735_689_600_000,
        paid = true,
        customer = new
        {
            name = "Maria Lindqvist",
            email = "maria.lindqvist@example.com",
            address = new { street = "Storgatan 12", zip = "90326", city = "Umea", location = new { lon = 20.26304, lat = 63.82585 } },
        },
        items = Enumerable.Range(1, items).Select(static i => new
        {
            sku = $"SKU-{i * 7919:D7}",
            title = $"Stoneware teapot with strainer, model {i}",
            quantity = i % 5,
            price = Math.Round(4.99 + (i * 1.37), 2),
            tags = new[] { "kitchen", "gift" },
        }),
        note = "Please leave the parcel with the neighbour if nobody is at home.",
    });
}
