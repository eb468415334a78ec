using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Marekvs.Abstractions.Services;

namespace Marekvs.Host.Settings;

/// <summary>Writes settings back into <c>modules.json</c>.</summary>
internal static class ConfigFile
{
    private static readonly JsonSerializerOptions Plain = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private const UnixFileMode OfOthers = UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;

    /// <summary>Puts settings into the file, all of them or none; what it says besides stays. Once it has a secret, it is
    /// closed to who is neither its owner nor of its group.</summary>
    /// <param name="path">The file.</param>
    /// <param name="values">Settings as their shapes read them.</param>
    /// <exception cref="IOException">It cannot be written; it is as it was.</exception>
    /// <exception cref="UnauthorizedAccessException">As above.</exception>
    /// <exception cref="JsonException">It is not JSON any more; it is as it was.</exception>
    public static void Write(string path, IReadOnlyList<KeyValuePair<Setting, string>> values) => Edit(
        path, values.Any(pair => pair.Key.IsSecret && pair.Value.Length > 0),
        saved => values.Aggregate(saved.Bytes, (text, pair) => JsonEdit.Set(text, pair.Key.Name, ToJson(pair.Key, pair.Value))));

    /// <summary>The same for any file of settings, with what makes its new text.</summary>
    public static void Edit(string path, bool hasSecret, Func<SavedText, byte[]> edit)
    {
        string target = FileReplacement.TargetOf(path);
        SavedText saved = SavedText.Read(target);
        byte[] text = edit(saved);
        UnixFileMode hidden = hasSecret ? OfOthers : default;
        FileReplacement.Write(
            target, saved.Encode(text), OperatingSystem.IsWindows() ? default : File.GetUnixFileMode(target) & ~hidden);
    }

    private static string ToJson(Setting setting, string value) => setting.Form switch
    {
        JsonForm form when form.HasFlag(JsonForm.Lines) =>
            new JsonArray([.. value.Split('\n', StringSplitOptions.RemoveEmptyEntries)]).ToJsonString(Plain),
        JsonForm form when form.HasFlag(JsonForm.Boolean) => value,
        JsonForm form when form.HasFlag(JsonForm.Number) && long.TryParse(value, out _) => value,
        _ => JsonValue.Create(value).ToJsonString(Plain),
    };
}
