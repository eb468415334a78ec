using System.IO.Compression;
using System.Security.Cryptography;

namespace Marekvs.Modules.Backup.Format;

/// <summary>The envelope of every file: <c>SHA-256 of the rest | a Zstandard frame</c>.</summary>
internal static class SealedFile
{
    private const int Level = 1;

    public static byte[] Seal(ReadOnlySpan<byte> content)
    {
        Span<byte> frame = new byte[ZstandardEncoder.GetMaxCompressedLength(content.Length)];
        frame = ZstandardEncoder.TryCompress(content, frame, out int written, Level, ZstandardCompressionOptions.DefaultWindowLog2)
            ? frame[..written]
            : throw new InvalidOperationException($"{content.Length} bytes could not be compressed");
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

        ReadOnlySpan<byte> frame = file.AsSpan(SHA256.HashSizeInBytes);
        if (ZstandardDecoder.TryGetMaxDecompressedLength(frame, out long length) && length <= Array.MaxLength)
        {
            byte[] content = new byte[length];
            if (ZstandardDecoder.TryDecompress(frame, content, out int written) && written == length)
            {
                return content;
            }
        }

        throw new InvalidDataException($"{key} is damaged: it does not decompress");
    }
}
