using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Strings;

/// <summary>A string that is read part by part, so that a long one need not be loaded. It is valid until the key is written.</summary>
internal readonly ref struct StringView
{
    private readonly Key _key;
    private readonly ReadOnlySpan<byte> _text;

    /// <summary>A view of bytes that are at hand.</summary>
    internal StringView(ReadOnlySpan<byte> text)
    {
        _text = text;
        Length = text.Length;
    }

    private StringView(Key key, int length)
    {
        _key = key;
        Length = length;
    }

    /// <summary>Its length; 0 if the key is absent.</summary>
    internal int Length { get; }

    private bool IsPaged => Length > _text.Length;

    /// <summary>Opens the string of a key; the parameters are those of <see cref="StringRecord.Read"/>.</summary>
    internal static StringView Of(Key key, Span<byte> scratch, out bool isOther)
    {
        isOther = false;
        return key.PagedLength(StringRecord.Kind) is > 0 and int length
            ? new StringView(key, length)
            : new StringView(StringRecord.Read(key, scratch, out isOther));
    }

    /// <summary>The first part of a range within the string.</summary>
    /// <returns>Nothing if the range is empty, or if it has yet to be loaded and the command will run again.</returns>
    internal ReadOnlySpan<byte> PartAt(int offset, int end) =>
        offset >= end ? default : IsPaged ? _key.ReadPart(StringRecord.Kind, offset, end) : _text[offset..end];

    /// <summary>One byte; zero beyond the end.</summary>
    internal byte ByteAt(int offset) => PartAt(offset, Math.Min(Length, offset + 1)) is [byte only] ? only : (byte)0;

    /// <summary>Fills a buffer from an offset on, with zeros beyond the end.</summary>
    internal void CopyTo(int offset, scoped Span<byte> target)
    {
        int end = Math.Min(Length, offset + target.Length);
        for (ReadOnlySpan<byte> part; !(part = PartAt(offset, end)).IsEmpty; offset += part.Length)
        {
            part.CopyTo(target);
            target = target[part.Length..];
        }

        target.Clear();
    }

    /// <summary>A range within the string, in one piece.</summary>
    internal ReadOnlySpan<byte> Slice(int offset, int end)
    {
        ReadOnlySpan<byte> first = PartAt(offset, end);
        if (first.IsEmpty || first.Length == end - offset)
        {
            return first;
        }

        byte[] copy = new byte[end - offset];
        CopyTo(offset, copy);
        return copy;
    }

    /// <summary>All of it, loaded if necessary. It is shorter than <see cref="Length"/> if the command will run again.</summary>
    internal ReadOnlySpan<byte> Whole() => IsPaged ? StringRecord.Read(_key, scratch: default, out _) : _text;
}
