using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Modules.Arrays;

/// <summary>Words, options and mistakes that several commands have.</summary>
internal static class ArrayArguments
{
    internal static Reply InvalidIndex => Reply.Error("ERR invalid array index"u8);

    internal static bool Is(this ReadOnlySpan<byte> word, ReadOnlySpan<byte> option) =>
        Ascii.EqualsIgnoreCase(word, option);

    /// <returns>An error, or <see cref="Reply.Ok"/>.</returns>
    internal static Reply ParseLimit(ReadOnlySpan<byte> text, out long limit) =>
        !RedisNumber.TryParseInt64(text, out limit) ? Reply.Error(RespErrors.NotInteger)
        : limit <= 0 ? Reply.Error("ERR LIMIT must be positive"u8)
        : Reply.Ok;
}
