using System.IO.Hashing;
using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Strings;

/// <summary>What SET and DELEX ask of the string there is: to be a value or not, or to have its digest or not.</summary>
/// <param name="IsEqual">Whether it is to be that value.</param>
/// <param name="IsDigest">Whether a digest stands for the value.</param>
/// <param name="OperandAt">Which argument is the value or digest.</param>
internal readonly record struct ValueCondition(bool IsEqual, bool IsDigest, int OperandAt)
{
    private const int DigestLength = 16;

    /// <summary>The digest of a value: its XXH3 hash as hexadecimal digits.</summary>
    internal static byte[] DigestOf(StringView value)
    {
        var hash = new XxHash3();
        ReadOnlySpan<byte> part;
        for (int at = 0; !(part = value.PartAt(at, value.Length)).IsEmpty; at += part.Length)
        {
            hash.Append(part);
        }

        return Encoding.ASCII.GetBytes(Convert.ToHexStringLower(hash.GetCurrentHash()));
    }

    /// <summary>Reads the name of a condition; what it compares with stands behind it.</summary>
    internal static ValueCondition? Parse(CommandArgs args, int at)
    {
        ReadOnlySpan<byte> word = args[at];
        bool isEqual = Ascii.EqualsIgnoreCase(word, "IFEQ"u8) || Ascii.EqualsIgnoreCase(word, "IFDEQ"u8);
        bool isOther = Ascii.EqualsIgnoreCase(word, "IFNE"u8) || Ascii.EqualsIgnoreCase(word, "IFDNE"u8);
        return (isEqual || isOther) && at + 1 < args.Count
            ? new ValueCondition(isEqual, IsDigest: word.Length == "IFDEQ".Length, at + 1)
            : null;
    }

    /// <summary>Whether it holds for a string. For none, only that it is not some value holds.</summary>
    /// <param name="args">The command.</param>
    /// <param name="key">A key that holds a string or nothing.</param>
    /// <param name="holds">The answer.</param>
    /// <param name="error">What is wrong with the digest.</param>
    internal bool TryCheck(CommandArgs args, Key key, out bool holds, out Reply error)
    {
        error = default;
        holds = !IsEqual;
        if (!key.Exists)
        {
            return true;
        }

        ReadOnlySpan<byte> operand = args[OperandAt];
        if (IsDigest && operand.Length != DigestLength)
        {
            error = Reply.Error("ERR must be exactly 16 hexadecimal characters"u8);
            return false;
        }

        Span<byte> scratch = stackalloc byte[CountedValue.ScratchBytes];
        var text = StringView.Of(key, scratch, out _);
        bool isSame = IsDigest ? Ascii.EqualsIgnoreCase(DigestOf(text), operand) : text.Length == operand.Length && text.Whole().SequenceEqual(operand);
        holds = isSame == IsEqual;
        return true;
    }
}
