using System.Diagnostics.CodeAnalysis;

namespace Marekvs.Host.Plugins;

/// <summary>The file that has the code of a type: its assembly, or the native program.</summary>
internal static class CodeFile
{
    [UnconditionalSuppressMessage("SingleFile", "IL3000", Justification = "The empty location is dealt with.")]
    public static string Of(Type type) => type.Assembly.Location is { Length: > 0 } file ? file : Environment.ProcessPath!;
}
