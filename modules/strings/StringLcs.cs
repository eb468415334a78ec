using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Modules.Strings;

/// <summary>LCS: the longest common subsequence of two strings.</summary>
internal static class StringLcs
{
    internal static Reply Compare(in CommandCall call)
    {
        Span<byte> firstScratch = stackalloc byte[CountedValue.ScratchBytes];
        Span<byte> secondScratch = stackalloc byte[CountedValue.ScratchBytes];
        var first = StringView.Of(call.Open(call.Args[1]), firstScratch, out bool isFirstOther);
        var second = StringView.Of(call.Open(call.Args[2]), secondScratch, out bool isSecondOther);
        if (isFirstOther || isSecondOther)
        {
            return Reply.Error("ERR The specified keys must contain string values"u8);
        }

        if (!Options.TryParse(call.Args, out Options options))
        {
            return options.NotInteger ? Reply.Error(RespErrors.NotInteger) : Reply.SyntaxError;
        }

        if (options.LengthOnly && options.Indexes)
        {
            return Reply.Error("ERR If you want both the length and indexes, please just use IDX."u8);
        }

        if (CommonSubsequence.TableBytes(first.Length, second.Length) > Limits.ValueBytesMax)
        {
            return Reply.Error(
                "ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len"u8);
        }

        // Within that limit, the shorter string has at most 12 KB.
        bool isLongerFirst = first.Length >= second.Length;
        ReadOnlySpan<byte> shorter = isLongerFirst ? second.Whole() : first.Whole();
        var common = new CommonSubsequence(isLongerFirst ? first : second, shorter);
        if (options.LengthOnly)
        {
            return Reply.Integer(common.Length);
        }

        List<SharedRun> runs = common.Runs(isLongerFirst);
        if (common.IsIncomplete)
        {
            return Reply.None;
        }

        if (options.Indexes)
        {
            WriteIndexes(call.Writer, runs, common.Length, isLongerFirst, options);
        }
        else
        {
            WriteText(call.Writer, runs, common.Length, shorter);
        }

        return Reply.Written;
    }

    private static void WriteText(RespWriter writer, List<SharedRun> runs, int length, ReadOnlySpan<byte> shorter)
    {
        var text = new byte[length];
        int end = text.Length;
        foreach (SharedRun run in runs)
        {
            end -= run.Length;
            shorter.Slice(run.ShorterStart, run.Length).CopyTo(text.AsSpan(end));
        }

        writer.Bulk(text);
    }

    private static void WriteIndexes(RespWriter writer, List<SharedRun> runs, int length, bool isLongerFirst, Options options)
    {
        runs.RemoveAll(run => run.Length < options.LengthMin);
        writer.Map(2);
        writer.Bulk("matches"u8);
        writer.Array(runs.Count);
        foreach (SharedRun run in runs)
        {
            writer.Array(options.WithLength ? 3 : 2);
            WriteRange(writer, isLongerFirst ? run.LongerStart : run.ShorterStart, run.Length);
            WriteRange(writer, isLongerFirst ? run.ShorterStart : run.LongerStart, run.Length);
            if (options.WithLength)
            {
                writer.Integer(run.Length);
            }
        }

        writer.Bulk("len"u8);
        writer.Integer(length);
    }

    private static void WriteRange(RespWriter writer, int start, int length)
    {
        writer.Array(2);
        writer.Integer(start);
        writer.Integer(start + length - 1);
    }

    private struct Options
    {
        internal bool LengthOnly { get; private set; }

        internal bool Indexes { get; private set; }

        internal bool WithLength { get; private set; }

        internal long LengthMin { get; private set; }

        internal bool NotInteger { get; private set; }

        internal static bool TryParse(CommandArgs args, out Options options)
        {
            options = default;
            for (int i = 3; i < args.Count; i++)
            {
                ReadOnlySpan<byte> word = args[i];
                if (Ascii.EqualsIgnoreCase(word, "IDX"u8))
                {
                    options.Indexes = true;
                }
                else if (Ascii.EqualsIgnoreCase(word, "LEN"u8))
                {
                    options.LengthOnly = true;
                }
                else if (Ascii.EqualsIgnoreCase(word, "WITHMATCHLEN"u8))
                {
                    options.WithLength = true;
                }
                else if (!Ascii.EqualsIgnoreCase(word, "MINMATCHLEN"u8) || i + 1 >= args.Count)
                {
                    return false;
                }
                else if (RedisNumber.TryParseInt64(args[++i], out long least))
                {
                    options.LengthMin = least;
                }
                else
                {
                    options.NotInteger = true;
                    return false;
                }
            }

            return true;
        }
    }
}
