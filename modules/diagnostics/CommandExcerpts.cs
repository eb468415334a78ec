using System.Globalization;
using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Diagnostics;

/// <summary>Cuts commands to what logs show of them: an entry is for people, and must not hold on to large values.
/// </summary>
internal sealed class CommandExcerpts
{
    /// <summary>Arguments shown, the note of how many are left out included (<c>slowlog-entry-max-argc</c>).</summary>
    public int ArgumentsMax { get; set; } = 32;

    /// <summary>Bytes shown of each (<c>slowlog-entry-max-string-len</c>).</summary>
    public long ArgumentBytesMax { get; set; } = 128;

    /// <summary>The excerpt of a command, without its secrets.</summary>
    public List<byte[]> Of(Caller caller, CommandArgs args)
    {
        int most = ArgumentsMax;
        int whole = args.Count > most ? most - 1 : args.Count;
        List<byte[]> shown = [];
        for (int i = 0; i < whole; i++)
        {
            shown.Add(caller.Hides(i) ? "(redacted)"u8.ToArray() : Cut(args[i]));
        }

        if (whole < args.Count)
        {
            shown.Add(Rest(args.Count - whole, "arguments"));
        }

        return shown;
    }

    private byte[] Cut(ReadOnlySpan<byte> argument)
    {
        int kept = (int)Math.Min(argument.Length, ArgumentBytesMax);
        return kept == argument.Length
            ? argument.ToArray()
            : [.. argument[..kept], .. Rest(argument.Length - kept, "bytes")];
    }

    private static byte[] Rest(int count, string things) =>
        Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"... ({count} more {things})"));
}
