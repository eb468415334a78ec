using System.Security.Cryptography;
using ZstdSharp;

namespace Marekvs.Modules.Backup.Format;

/// <summary>The envelope of every file: <c>SHA-256 of the rest | a Zstandard frame</c>.</summary>
internal static class SealedFile
{
    private const int Level = 1;

    public static byte[] Seal(ReadOnlySpan<byte> content)
    {
        using var compressor = new Compressor(Level);
        ReadOnlySpan<byte> frame = compressor.Wrap(content);
        return [.. SHA256.HashData(frame), .. frame];
    }

    public static string HashOf(byte[] file) => Convert.ToHexStringLower(file.AsSpan(0, Math.Min(file.Length, SHA256.HashSizeInBytes)));

    /// <exception cref="InvalidDataException">It is damaged.</exception>
    public static byte[] Open(byte[] file, string key)
    {
        if (file.Length <= SHA256.HashSizeInBytes || !file.AsSpan().StartsWith(SHA256.HashData(file.AsSpan(SHA256.HashSizeInBytes))))
        {
            throw new InvalidDataException($"{key} is damaged: its checksum is wrong");
        }

        try
        {
            using var decompressor = new Decompressor();
            return decompressor.Unwrap(file.AsSpan(SHA256.HashSizeInBytes)).ToArray();
        }
        catch (ZstdException e)
        {
            throw new InvalidDataException($"{key} is damaged: {e.Message}", e);
        }
    }
}
