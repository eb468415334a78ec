namespace Marekvs.Modules.RedisCluster.Tool;

internal enum Severity
{
    /// <summary>Clients are affected.</summary>
    Critical,

    Warning,

    /// <summary>The cluster still counts as healthy.</summary>
    Notice,
}

/// <summary>Something that is wrong with a cluster.</summary>
/// <param name="Severity">How bad it is.</param>
/// <param name="Code">Its kind, for scripts.</param>
/// <param name="Problem">What is wrong.</param>
/// <param name="Remedy">What to do.</param>
internal sealed record Finding(Severity Severity, string Code, string Problem, string Remedy);
