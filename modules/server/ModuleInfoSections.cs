using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Server;

/// <summary>Adds the sections of INFO that modules bring.</summary>
internal static class ModuleInfoSections
{
    /// <exception cref="InvalidOperationException">A name is invalid or taken.</exception>
    public static List<InfoSection> Append(IEnumerable<InfoSection> builtin, IEnumerable<IInfoSection> added)
    {
        List<InfoSection> all = [.. builtin];
        foreach (IInfoSection section in added)
        {
            string name = section.Section;
            if (name is "" or "all" or "default" or "everything" || all.Exists(other => other.Name == name) ||
                !name.All(static c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '_'))
            {
                throw new InvalidOperationException(
                    $"the INFO section \"{name}\" of {section.GetType().FullName} is taken, or is not lower-case letters, digits and underscores");
            }

            all.Add(new InfoSection(name, IsDefault: false, text => Write(section, text)));
        }

        return all;
    }

    /// <summary>A line break would let users' text pose as another field.</summary>
    private static void Write(IInfoSection section, InfoText text)
    {
        foreach ((string name, string value) in section.ReadInfo())
        {
            text.Add(name.ReplaceLineEndings("_").Replace(':', '_'), value.ReplaceLineEndings(" "));
        }
    }
}
