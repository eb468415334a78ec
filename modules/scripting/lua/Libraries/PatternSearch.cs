using System.Buffers;
using Marekvs.Lua.Execution;

namespace Marekvs.Lua.Libraries;

/// <summary>Functions that search a text for a pattern.</summary>
internal static class PatternSearch
{
    private const int CaptureNumbers = 2 * PatternMatcher.CapturesMax;

    /// <summary>A plain search compares at most about this many bytes before it can be stopped.</summary>
    private const int ComparedBytesPerPoll = 1 << 28;

    private static readonly SearchValues<byte> SpecialCharacters = SearchValues.Create("^$*+?.([%-"u8);

    /// <summary><c>string.find</c> and <c>string.match</c>.</summary>
    public static int Find(HostCall call, bool findsPlace)
    {
        byte[] text = call.Text(1);
        byte[] pattern = call.Text(2);
        int at = Math.Clamp(StringLibrary.PositionOf(call.Integer(3, 1), text.Length) - 1, 0, text.Length);
        if (findsPlace && (!call[4].IsFalse || !pattern.AsSpan().ContainsAny(SpecialCharacters)))
        {
            int found = FindPlain(call, text.AsSpan(at), pattern);
            return found < 0
                ? call.Return(LuaValue.Nil)
                : call.Return(new LuaValue(found + at + 1.0), new LuaValue((double)(found + at + pattern.Length)));
        }

        int begin = pattern is [(byte)'^', ..] ? 1 : 0;
        var matcher = new PatternMatcher(call, text, pattern, stackalloc int[CaptureNumbers]);
        do
        {
            int end = matcher.MatchAt(at, begin);
            if (end == PatternMatcher.None)
            {
                continue;
            }

            if (!findsPlace)
            {
                return SetCaptures(call, ref matcher, first: 0, at, end);
            }

            int captures = matcher.Captures == 0 ? 0 : SetCaptures(call, ref matcher, first: 2, at, end);
            call.Return(new LuaValue(at + 1.0), new LuaValue((double)end));
            return captures + 2;
        }
        while (at++ < text.Length && begin == 0);
        return call.Return(LuaValue.Nil);
    }

    /// <summary><c>string.gmatch</c>.</summary>
    public static int Each(HostCall call)
    {
        byte[] text = call.Text(1);
        byte[] pattern = call.Text(2);
        int at = 0;
        return call.Return(new LuaValue(new HostClosure("?", Step, new LuaValue(text), new LuaValue(pattern))));

        int Step(HostCall next)
        {
            var matcher = new PatternMatcher(next, text, pattern, stackalloc int[CaptureNumbers]);
            for (; at <= text.Length; at++)
            {
                int end = matcher.MatchAt(at, 0);
                if (end != PatternMatcher.None)
                {
                    int begin = at;
                    at = end == begin ? end + 1 : end;
                    return SetCaptures(next, ref matcher, first: 0, begin, end);
                }
            }

            return next.Return(LuaValue.Nil);
        }
    }

    /// <summary><c>string.gsub</c>.</summary>
    public static int Replace(HostCall call)
    {
        byte[] text = call.Text(1);
        byte[] pattern = call.Text(2);
        LuaValue replacement = call[3];
        if (replacement.ToBytes() is null && replacement.AsTable() is null && !replacement.IsFunction)
        {
            throw call.ArgumentError(3, "string/function/table expected");
        }

        int most = call.Integer(4, text.Length + 1);
        int begin = pattern is [(byte)'^', ..] ? 1 : 0;
        var matcher = new PatternMatcher(call, text, pattern, stackalloc int[CaptureNumbers]);
        var result = new ByteBuffer();
        int at = 0;
        int count = 0;
        while (count < most)
        {
            int end = matcher.MatchAt(at, begin);
            if (end != PatternMatcher.None)
            {
                count++;
                AddReplacement(call, ref matcher, replacement, result, text.AsSpan(at, end - at), at);
            }

            if (end != PatternMatcher.None && end > at)
            {
                at = end;
            }
            else if (at < text.Length)
            {
                result.Add(text[at++]);
            }
            else
            {
                break;
            }

            if (begin == 1)
            {
                break;
            }
        }

        result.Add(text.AsSpan(at));
        return call.Return(new LuaValue(result.ToArray()), new LuaValue((double)count));
    }

    private static int FindPlain(HostCall call, ReadOnlySpan<byte> text, ReadOnlySpan<byte> wanted)
    {
        int starts = 1 + (ComparedBytesPerPoll / Math.Max(1, wanted.Length));
        for (int from = 0; from <= text.Length - wanted.Length; from += starts)
        {
            int found = text.Slice(from, Math.Min(text.Length - from, starts + wanted.Length - 1)).IndexOf(wanted);
            if (found >= 0)
            {
                return from + found;
            }

            call.Poll();
        }

        return -1;
    }

    /// <summary>Answers with the captures, or the whole match when there are none.</summary>
    private static int SetCaptures(HostCall call, ref PatternMatcher matcher, int first, int begin, int end)
    {
        int count = Math.Max(matcher.Captures, 1);
        call.ReserveResults(first + count);
        for (int i = 0; i < count; i++)
        {
            call.SetResult(first + i, matcher.Capture(i, begin, end));
        }

        return count;
    }

    private static void AddReplacement(
        HostCall call, ref PatternMatcher matcher, in LuaValue replacement, ByteBuffer result, ReadOnlySpan<byte> match, int at)
    {
        if (replacement.ToBytes() is byte[] template)
        {
            AddTemplate(ref matcher, template, result, match, at);
            return;
        }

        LuaValue value;
        if (replacement.AsTable() is not null)
        {
            value = Metatables.Read(call.Thread, replacement, matcher.Capture(0, at, at + match.Length));
        }
        else
        {
            var captures = new LuaValue[Math.Max(matcher.Captures, 1)];
            for (int i = 0; i < captures.Length; i++)
            {
                captures[i] = matcher.Capture(i, at, at + match.Length);
            }

            value = call.Thread.Invoke(replacement, captures);
        }

        if (value.IsFalse)
        {
            result.Add(match);
        }
        else
        {
            result.Add(value.ToBytes() ?? throw call.Error($"invalid replacement value (a {value.TypeName})"));
        }
    }

    private static void AddTemplate(
        ref PatternMatcher matcher, byte[] template, ByteBuffer result, ReadOnlySpan<byte> match, int at)
    {
        for (int i = 0; i < template.Length; i++)
        {
            if (template[i] != '%')
            {
                result.Add(template[i]);
                continue;
            }

            byte c = ++i < template.Length ? template[i] : (byte)0;
            if (c is < (byte)'0' or > (byte)'9')
            {
                result.Add(c);
            }
            else if (c == '0')
            {
                result.Add(match);
            }
            else
            {
                result.Add(matcher.Capture(c - '1', at, at + match.Length).ToBytes());
            }
        }
    }
}
