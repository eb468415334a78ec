using System.Buffers.Text;

namespace Marekvs.Modules.RedisReplication.Following;

/// <summary>Finds one argument of a RESP command without consuming the command.</summary>
internal static class CommandPeek
{
    /// <param name="chunk">The bytes.</param>
    /// <param name="position">The start of the command; moved past it on success.</param>
    /// <param name="argument">The argument, or empty if the command has none at that index.</param>
    /// <param name="index">The argument's index.</param>
    /// <returns>False if the command is incomplete or malformed.</returns>
    public static bool TryPeek(ReadOnlySpan<byte> chunk, ref int position, out ReadOnlySpan<byte> argument, int index = 1)
    {
        argument = default;
        int at = position;
        if (!TryReadHeader(chunk, '*', ref at, out int count))
        {
            return false;
        }

        for (int i = 0; i < count; i++)
        {
            if (!TryReadHeader(chunk, '$', ref at, out int length) || chunk.Length - at - 2 < length)
            {
                return false;
            }

            argument = i == index ? chunk.Slice(at, length) : argument;
            at += length + 2;
        }

        position = at;
        return true;
    }

    private static bool TryReadHeader(ReadOnlySpan<byte> chunk, char type, ref int at, out int number)
    {
        number = 0;
        if (at >= chunk.Length || chunk[at] != type || !Utf8Parser.TryParse(chunk[(at + 1)..], out number, out int digits) ||
            !chunk[(at + 1 + digits)..].StartsWith("\r\n"u8))
        {
            return false;
        }

        at += digits + 3;
        return number >= 0;
    }
}
