using System.Text;
using Marekvs.Abstractions.Commands;

namespace Marekvs.Abstractions.Services;

/// <summary>INFO: picks sections and sends their text.</summary>
public sealed class InfoCommand(IReadOnlyList<InfoSection> sections)
{
    /// <summary>Handles the command.</summary>
    public Reply Run(in CommandCall call)
    {
        call.Writer.Verbatim(Write(call).Written, "txt"u8);
        return Reply.Written;
    }

    /// <summary>The text of the sections that a call asks for.</summary>
    public string Format(in CommandCall call) => Write(call).ToString();

    private InfoText Write(in CommandCall call)
    {
        List<string> asked = [];
        for (int i = 1; i < call.Args.Count; i++)
        {
            asked.Add(Encoding.UTF8.GetString(call.Args[i]).ToLowerInvariant());
        }

        var text = new InfoText();
        foreach (InfoSection section in sections)
        {
            bool isAsked = asked.Contains(section.Name) || asked.Contains("everything") ||
                (asked.Contains("all") && section.Name != "modules") ||
                ((asked.Count == 0 || asked.Contains("default")) && section.IsDefault);
            if (isAsked)
            {
                text.Section(section.Title);
                section.Write(text);
            }
        }

        return text;
    }
}

/// <summary>A section of INFO.</summary>
/// <param name="Name">In small letters.</param>
/// <param name="IsDefault">Whether INFO alone shows it.</param>
/// <param name="Write">Writes its lines.</param>
public sealed record InfoSection(string Name, bool IsDefault, Action<InfoText> Write)
{
    /// <summary>The name as a heading.</summary>
    public string Title => Name == "cpu" ? "CPU" : char.ToUpperInvariant(Name[0]) + Name[1..];
}
