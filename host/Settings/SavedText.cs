using System.Text;
using Marekvs.Abstractions;

namespace Marekvs.Host.Settings;

/// <summary>
/// A text file as people and their editors save it: UTF-8 with or without a byte-order mark, or UTF-16 in either order,
/// with lines that end in any way. It is read as UTF-8 and written back in the form it had.
/// </summary>
internal sealed class SavedText
{
    private readonly byte[] _mark;
    private readonly Encoding? _wide;

    private SavedText(byte[] bytes, byte[] mark, Encoding? wide) => (Bytes, _mark, _wide) = (bytes, mark, wide);

    /// <summary>What the file says, in UTF-8 without a mark; bytes that are no UTF-8 are as they were.</summary>
    public byte[] Bytes { get; }

    /// <summary>What ends its lines.</summary>
    public string LineEnd => Bytes.AsSpan().IndexOf("\r\n"u8) >= 0 ? "\r\n"
        : Bytes.AsSpan().Contains((byte)'\r') && !Bytes.AsSpan().Contains((byte)'\n') ? "\r"
        : "\n";

    /// <summary>Reads a file.</summary>
    /// <param name="path">The file.</param>
    /// <exception cref="IOException">It cannot be read, or breaks off within a character.</exception>
    /// <exception cref="UnauthorizedAccessException">It must not be read.</exception>
    public static SavedText Read(string path)
    {
        using FileStream file = File.OpenRead(path);
        return Read(file);
    }

    /// <summary>Reads a stream to its end.</summary>
    /// <exception cref="IOException">It cannot be read, breaks off within a character, or is far too long.</exception>
    public static SavedText Read(Stream stream)
    {
        using var all = new MemoryStream();
        byte[] part = new byte[16 * 1024];
        while (stream.Read(part) is > 0 and int bytes)
        {
            if (all.Length + bytes > Limits.SavedTextBytesMax)
            {
                throw new IOException($"It is longer than {Limits.SavedTextBytesMax >> 20} MB.");
            }

            all.Write(part, 0, bytes);
        }

        return Of(all.ToArray());
    }

    /// <summary>Reads the bytes of a file. Without a mark UTF-16 shows in every other byte of its first letters.</summary>
    /// <param name="file">The bytes.</param>
    /// <exception cref="IOException">They break off within a character.</exception>
    public static SavedText Of(byte[] file) => file switch
    {
        [0xEF, 0xBB, 0xBF, ..] => new SavedText(file[3..], file[..3], wide: null),
        [0xFF, 0xFE, ..] => Narrow(file, markBytes: 2, isBigEndian: false),
        [0xFE, 0xFF, ..] => Narrow(file, markBytes: 2, isBigEndian: true),
        [not 0, 0, ..] => Narrow(file, markBytes: 0, isBigEndian: false),
        [0, not 0, ..] => Narrow(file, markBytes: 0, isBigEndian: true),
        _ => new SavedText(file, [], wide: null),
    };

    /// <summary>The bytes of a file in the same form that says something else. What UTF-16 cannot hold stays bytes.</summary>
    /// <param name="text">What it is to say, in UTF-8.</param>
    public byte[] Encode(byte[] text)
    {
        try
        {
            return _wide is null ? [.. _mark, .. text] : [.. _mark, .. _wide.GetBytes(StrictUtf8.GetString(text))];
        }
        catch (DecoderFallbackException)
        {
            return text;
        }
    }

    private static UTF8Encoding StrictUtf8 { get; } = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    private static SavedText Narrow(byte[] file, int markBytes, bool isBigEndian)
    {
        var wide = new UnicodeEncoding(isBigEndian, byteOrderMark: false, throwOnInvalidBytes: true);
        try
        {
            string text = wide.GetString(file, markBytes, file.Length - markBytes);
            return new SavedText(Encoding.UTF8.GetBytes(text), file[..markBytes], wide);
        }
        catch (DecoderFallbackException e)
        {
            throw new IOException("It looks like UTF-16 and breaks off within a character; save it as UTF-8.", e);
        }
    }
}
