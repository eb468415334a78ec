using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;

namespace Marekvs.Host.Commands;

/// <summary>Enforces <see cref="Limits.KeyNameBytesMax"/> on the commands of clients and their scripts.</summary>
/// <remarks>Only keys that a command may create or update are checked, so longer names can be read, deleted and renamed.
/// Peers and Redis masters do not pass through this check.</remarks>
internal static class KeyNameLimit
{
    public static readonly byte[] Error = Encoding.ASCII.GetBytes($"ERR a key name may have at most {Limits.KeyNameBytesMax} bytes");

    public static bool IsExceeded(CommandSpec command, CommandArgs args) =>
        args.Bytes.Length > Limits.KeyNameBytesMax && command.Has(CommandFlags.Write) && HasLongArgument(args) && WritesLongKey(command, args);

    private static bool HasLongArgument(CommandArgs args)
    {
        foreach (ArgumentRange argument in args.Ranges)
        {
            if (argument.Length > Limits.KeyNameBytesMax)
            {
                return true;
            }
        }

        return false;
    }

    private static bool WritesLongKey(CommandSpec command, CommandArgs args)
    {
        List<int> keys = [];
        command.Keys.TryFind(args, keys);
        for (int i = 0; i < keys.Count; i++)
        {
            if (args[keys[i]].Length > Limits.KeyNameBytesMax && (command.UseOf(args, i) & (KeyUse.Insert | KeyUse.Update)) != 0)
            {
                return true;
            }
        }

        return false;
    }
}
