using System.IO.Compression;
using System.Runtime.InteropServices;
using System.Text;
using Marekvs.Benchmarks.Servers;
using Marekvs.Testing;

namespace Marekvs.Benchmarks.Search;

/// <summary>Recall and speed of KNN queries on an HNSW field, with the pictures of Fashion-MNIST as vectors.</summary>
internal static class PictureSearch
{
    private const int Pixels = 28 * 28;
    private const int HeaderBytes = 16;
    private const int Queries = 100;
    private const int Neighbors = 10;

    public static async Task RunAsync(string directory, int count, int megabytes)
    {
        byte[][] pictures = Read(Path.Combine(directory, "train-images-idx3-ubyte.gz"), count);
        byte[][] queries = Read(Path.Combine(directory, "t10k-images-idx3-ubyte.gz"), Queries);
        HashSet<string>[] nearest = Array.ConvertAll(queries, query =>
            pictures.Index().OrderBy(picture => Distance(picture.Item, query)).Take(Neighbors).Select(picture => $"p:{picture.Index}").ToHashSet());
        string[] vectors = Array.ConvertAll(queries, Encode);

        using ServerProcess node = await ServerProcess.StartNodeAsync("Marekvs", ("MAREKVS_MEMORY_LIMIT", $"{megabytes}mb"));
        using RespClient client = RespClient.Connect(node.EndPoint);
        Assert.AreEqual("OK", client.Call(
            $"FT.CREATE pictures PREFIX 1 p: SCHEMA v VECTOR HNSW 6 TYPE FLOAT32 DIM {Pixels} DISTANCE_METRIC L2".Split(' ')).Text);
        long start = TimeProvider.System.GetTimestamp();
        foreach ((int number, byte[] picture) in pictures.Index())
        {
            Assert.AreEqual(1, client.Call("HSET", $"p:{number}", "v", Encode(picture)).Integer);
        }

        await SearchRun.WaitForIndexAsync(client, "pictures", pictures.Length);
        Console.WriteLine($"\n{pictures.Length:N0} pictures, indexed in {TimeProvider.System.GetElapsedTime(start).TotalSeconds:F1} s\n");
        Console.WriteLine("| EF_RUNTIME | Recall@10 | ms per query |\n|--:|--:|--:|");
        _ = Measure(100);
        foreach (int candidates in (int[])[10, 40, 100])
        {
            Console.WriteLine(Measure(candidates));
        }

        Console.WriteLine($"\nPeak RSS: {node.PeakBytes >> 20} MB");

        string Measure(int candidates)
        {
            (long began, int found) = (TimeProvider.System.GetTimestamp(), 0);
            foreach ((string vector, HashSet<string> expected) in vectors.Zip(nearest))
            {
                RespReply reply = client.Call(
                    "FT.SEARCH", "pictures", $"*=>[KNN {Neighbors} @v $v EF_RUNTIME {candidates}]", "PARAMS", "2", "v", vector, "NOCONTENT", "DIALECT", "2");
                Assert.HasCount(1 + Neighbors, reply.Items, $"{reply}");
                found += reply.Items.Skip(1).Count(name => expected.Contains(name.Text));
            }

            return $"| {candidates} | {(double)found / Queries / Neighbors:F3} | {TimeProvider.System.GetElapsedTime(began).TotalMilliseconds / Queries:F2} |";
        }
    }

    private static byte[][] Read(string path, int count)
    {
        using var file = new GZipStream(
            File.Exists(path) ? File.OpenRead(path) : throw new OptionException($"{path} does not exist: install Debian's dataset-fashion-mnist"),
            CompressionMode.Decompress);
        using var bytes = new MemoryStream();
        file.CopyTo(bytes);
        return [.. bytes.ToArray().Skip(HeaderBytes).Chunk(Pixels).Take(count)];
    }

    private static string Encode(byte[] picture) =>
        Encoding.Latin1.GetString(MemoryMarshal.AsBytes<float>(Array.ConvertAll(picture, static pixel => (float)pixel)));

    private static int Distance(byte[] a, byte[] b)
    {
        int sum = 0;
        for (int i = 0; i < a.Length; i++)
        {
            sum += (a[i] - b[i]) * (a[i] - b[i]);
        }

        return sum;
    }
}
