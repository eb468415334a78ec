using System.Buffers.Binary;
using System.Buffers.Text;
using System.Runtime.CompilerServices;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// A column of byte strings in an <see cref="ElementBundle"/>: a common prefix, and for each row a number that gives the rest.
/// <code>
/// [coding u8 | stride varint | prefix length varint | prefix] | [BundleColumn] | raw bytes
/// raw      the rest is in the raw bytes and ends at (row + 1) * stride + number; the default
/// decimal  the rest is the number's digits
/// binary   the rest is the number in stride bytes, big-endian
/// </code>
/// </summary>
internal readonly struct BundleStrings
{
    /// <summary>The bits that say which of the two optional parts are present.</summary>
    public const int PartBits = 2;

    private const int HasHeader = 1;
    private const int HasNumbers = 2;

    /// <summary>Fewer strings are stored raw: a header would rarely pay, and small keys are encoded most often.</summary>
    private const int CodedFrom = 6;

    private const int DigitsMax = 19;

    private readonly BundleColumn _numbers;
    private readonly Coding _coding;
    private readonly int _stride;
    private readonly int _prefix;
    private readonly int _prefixLength;
    private readonly int _raw;

    /// <summary>Reads the header of a column and skips its rows.</summary>
    public BundleStrings(byte[] bundle, ref int at, int rows, int parts)
    {
        if ((parts & HasHeader) != 0)
        {
            _coding = (Coding)bundle[at++];
            _stride = (ushort)Varints.Read(bundle, ref at);
            _prefixLength = (ushort)Varints.Read(bundle, ref at);
            _prefix = at;
            at += _prefixLength;
        }

        _numbers = (parts & HasNumbers) != 0 ? new BundleColumn(bundle, ref at, rows) : default;
        _raw = at;
        at += _coding == Coding.Raw ? EndOf(bundle, rows - 1) : 0;
    }

    private enum Coding : byte
    {
        Raw,
        Decimal,
        Binary,
    }

    /// <summary>Writes strings in the first coding that fits them all: decimal, binary or raw.</summary>
    /// <param name="strings">The strings, concatenated.</param>
    /// <param name="bounds">Where each begins, and where the last ends.</param>
    /// <param name="numbers">Scratch space for one number each.</param>
    /// <param name="writer">Receives the column.</param>
    /// <returns>The parts that are present.</returns>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static int Write(ReadOnlySpan<byte> strings, ReadOnlySpan<int> bounds, Span<ulong> numbers, RecordWriter writer)
    {
        (Coding coding, int stride, int prefix) = numbers.Length < CodedFrom ? default : Choose(strings, bounds, numbers);
        int parts = WriteHeader(coding, stride, strings[..prefix], writer);
        for (int row = 0; row < numbers.Length && coding != Coding.Decimal; row++)
        {
            numbers[row] = coding == Coding.Raw
                ? (ulong)(bounds[row + 1] - ((row + 1) * (prefix + stride)))
                : ReadBigEndian(strings[(bounds[row] + prefix)..bounds[row + 1]]);
        }

        parts |= BundleColumn.TryWrite(numbers, writer) ? HasNumbers : 0;
        if (coding == Coding.Raw && prefix == 0)
        {
            writer.WriteBytes(strings);
            return parts;
        }

        for (int row = 0; row < numbers.Length && coding == Coding.Raw; row++)
        {
            writer.WriteBytes(strings[(bounds[row] + prefix)..bounds[row + 1]]);
        }

        return parts;
    }

    /// <summary>About the length of all strings.</summary>
    public int EstimateBytes(byte[] bundle, int rows) =>
        (rows * _prefixLength) + (_coding == Coding.Raw ? EndOf(bundle, rows - 1) : rows * (_coding == Coding.Binary ? _stride : sizeof(ulong)));

    /// <summary>Decodes one string into a buffer that has some bytes to spare.</summary>
    /// <returns>Its length.</returns>
    public int Read(byte[] bundle, int row, Span<byte> to)
    {
        if (_prefixLength > 0)
        {
            bundle.AsSpan(_prefix, _prefixLength).CopyTo(to);
            to = to[_prefixLength..];
        }

        int length = _stride;
        switch (_coding)
        {
            case Coding.Decimal:
                Utf8Formatter.TryFormat(_numbers.Read(bundle, row), to, out length);
                break;
            case Coding.Binary:
                BinaryPrimitives.WriteUInt64BigEndian(to, _numbers.Read(bundle, row) << (8 * (sizeof(ulong) - length)));
                break;
            default:
                int start = StartOf(bundle, row);
                length = EndOf(bundle, row) - start;
                bundle.AsSpan(_raw + start, length).CopyTo(to);
                break;
        }

        return _prefixLength + length;
    }

    /// <returns>The part, if it is present.</returns>
    private static int WriteHeader(Coding coding, int stride, ReadOnlySpan<byte> prefix, RecordWriter writer)
    {
        if ((coding, stride, prefix.Length) == default)
        {
            return 0;
        }

        writer.WriteByte((byte)coding);
        writer.WriteLength(stride);
        writer.WriteLength(prefix.Length);
        writer.WriteBytes(prefix);
        return HasHeader;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static (Coding Coding, int Stride, int Prefix) Choose(ReadOnlySpan<byte> strings, ReadOnlySpan<int> bounds, Span<ulong> numbers)
    {
        (int prefix, int shortest) = (bounds[1], bounds[1]);
        for (int row = 1; row < numbers.Length; row++)
        {
            ReadOnlySpan<byte> other = strings[bounds[row]..bounds[row + 1]];
            prefix = other.StartsWith(strings[..prefix]) ? prefix : strings[..prefix].CommonPrefixLength(other);
            shortest = Math.Min(shortest, other.Length);
        }

        int beforeDigits = strings[..prefix].LastIndexOfAnyExceptInRange((byte)'0', (byte)'9') + 1;
        int parsed = 0;
        while (parsed < numbers.Length && TryParse(strings[(bounds[parsed] + beforeDigits)..bounds[parsed + 1]], out numbers[parsed]))
        {
            parsed++;
        }

        bool fitsWord = shortest * numbers.Length == strings.Length && shortest - prefix is > 0 and <= sizeof(ulong);
        return parsed == numbers.Length
            ? (Coding.Decimal, 0, beforeDigits)
            : (fitsWord ? Coding.Binary : Coding.Raw, shortest - prefix, prefix);
    }

    /// <summary>Accepts only the spelling that formatting the number gives back.</summary>
    private static bool TryParse(ReadOnlySpan<byte> text, out ulong number)
    {
        number = 0;
        return text is { Length: <= DigitsMax } and ([(byte)'0'] or [>= (byte)'1' and <= (byte)'9', ..]) &&
            Utf8Parser.TryParse(text, out number, out int consumed) && consumed == text.Length;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong ReadBigEndian(ReadOnlySpan<byte> bytes)
    {
        ulong number = 0;
        foreach (byte next in bytes)
        {
            number = (number << 8) | next;
        }

        return number;
    }

    /// <summary>The number of what follows the prefix; in the raw coding, its length.</summary>
    private bool TryCode(ReadOnlySpan<byte> rest, out ulong number)
    {
        if (_coding == Coding.Decimal)
        {
            return TryParse(rest, out number);
        }

        number = _coding == Coding.Raw ? (ulong)rest.Length : ReadBigEndian(rest);
        return _coding == Coding.Raw || rest.Length == _stride;
    }

    private int StartOf(byte[] bundle, int row) => row == 0 ? 0 : EndOf(bundle, row - 1);

    private int EndOf(byte[] bundle, int row) => ((row + 1) * _stride) + (int)_numbers.Read(bundle, row);
}
