using System.Buffers.Binary;
using System.IO.Compression;
using System.Runtime.InteropServices;
using System.Text;

namespace Marekvs.Benchmarks.Vectors;

/// <summary>Reads the pictures of Fashion-MNIST as vectors.</summary>
internal static class Images
{
    public const int Dimensions = 28 * 28;

    private const int HeaderBytes = 16;

    public static float[][] Read(string file, int count)
    {
        using var pixels = new GZipStream(
            File.Exists(file) ? File.OpenRead(file) : throw new OptionException($"{file} is missing: install dataset-fashion-mnist, or pass --data"),
            CompressionMode.Decompress);
        byte[] buffer = new byte[Dimensions];
        pixels.ReadExactly(buffer, 0, HeaderBytes);
        float[][] images = BinaryPrimitives.ReadInt32BigEndian(buffer.AsSpan(4)) is var stored && stored >= count
            ? new float[count][]
            : throw new OptionException($"{count} vectors are needed, but {file} has {stored}");
        for (int i = 0; i < count; i++)
        {
            pixels.ReadExactly(buffer);
            images[i] = Array.ConvertAll(buffer, pixel => (float)pixel);
        }

        return images;
    }

    /// <summary>The argument after FP32, with a character for each byte.</summary>
    public static string Blob(float[] image) => Encoding.Latin1.GetString(MemoryMarshal.AsBytes(image.AsSpan()));
}
