using System.Text;
using Marekvs.Abstractions.Commands;

namespace Marekvs.Modules.Probabilistic.Common;

/// <summary>The options that BF.INSERT and CF.INSERT share.</summary>
internal static class InsertOptions
{
    /// <summary>Whether NOCREATE is missing before ITEMS. Both may be abbreviated.</summary>
    public static bool MayCreate(CommandArgs args)
    {
        for (int i = 2; i < args.Count && args[i] is not [(byte)'I' or (byte)'i', ..]; i++)
        {
            if (args[i].Length >= 3 && Ascii.EqualsIgnoreCase(args[i][..3], "NOC"u8))
            {
                return false;
            }
        }

        return true;
    }
}
