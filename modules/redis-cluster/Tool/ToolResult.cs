using System.Text.Json;
using System.Text.Json.Nodes;

namespace Marekvs.Modules.RedisCluster.Tool;

/// <summary>The exit codes of <c>marekvs cluster</c>.</summary>
internal enum ExitCode
{
    Ok = 0,

    /// <summary>The tool could not do its task.</summary>
    Failed = 1,

    /// <summary>The cluster needs attention, or the task did not reach all nodes.</summary>
    Warning = 2,

    /// <summary>Clients are affected.</summary>
    Critical = 3,
}

/// <summary>The outcome of a task, for people and for scripts.</summary>
internal sealed record ToolResult(ExitCode Code, IReadOnlyList<string> Lines, JsonObject Json)
{
    private static readonly JsonSerializerOptions Indented = new() { WriteIndented = true };

    /// <summary>Names of users come from clients, so control characters do not reach the terminal.</summary>
    public static string Join(IEnumerable<string> lines) =>
        string.Join('\n', lines.Select(line => string.Concat(line.Select(c => char.IsControl(c) ? '?' : c))));

    public string Format(bool asJson) => asJson ? Json.ToJsonString(Indented) : Join(Lines);
}
