using System.Security.Cryptography;
using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Coordination;
using Marekvs.Host.Parameters;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.ClusterWide;

/// <summary>
/// The parameters of CONFIG that all nodes share; they override a node's own values. Of concurrent changes the later one wins.
/// The random bytes make every change a new entry, so that setting the same value again ends drift.
/// <code>name -> 8 random bytes | value as CONFIG GET shows it</code>
/// </summary>
internal sealed class ClusterParameters
{
    public const string MapName = "settings";

    private const int NonceBytes = 8;

    private readonly ISharedMap _map;
    private readonly RuntimeConfig _config;
    private readonly Action _followEviction;
    private readonly ILogger _logger;
    private readonly Lock _following = new();
    private readonly Dictionary<string, string> _ownValues = [];
    private volatile Dictionary<string, byte[]> _applied = [];

    public ClusterParameters(SharedMaps maps, RuntimeConfig config, Action followEviction, ILogger logger) =>
        (_config, _followEviction, _logger, _map) = (config, followEviction, logger, maps.Follow(MapName, Follow));

    /// <summary>The cluster-wide values, by name.</summary>
    public IEnumerable<(string Name, string Value)> Values =>
        _applied.OrderBy(entry => entry.Key, StringComparer.Ordinal).Select(entry => (entry.Key, ValueIn(entry.Value)));

    /// <summary>The names of the parameters that are different on this node.</summary>
    public IEnumerable<string> Drift => Values.Where(one => _config.Find(one.Name)?.Get() != one.Value).Select(one => one.Name);

    /// <summary>Why a parameter cannot be cluster-wide, or null if it can.</summary>
    public static string? WhyNotShared(ConfigParameter parameter) => parameter switch
    {
        { Set: null } or { IsFixed: true } => "can't set immutable config",
        { HasNoEffect: true } => "it has no effect on this server",
        { IsSecret: true } or { IsOfTls: true } or { Name: "replica-announced" or "replica-priority" } =>
            "it is a setting of each node; use CONFIG SET",
        _ => null,
    };

    /// <summary>Sets and removes values, as one change.</summary>
    /// <param name="values">Parameters that can be shared, each with a valid value, or null to return it to each node's own.</param>
    /// <returns>Ends when the connected nodes have the change.</returns>
    /// <exception cref="SharedMapException">Nothing has changed.</exception>
    public Task Change(IEnumerable<(ConfigParameter Parameter, string? Value)> values)
    {
        Dictionary<byte[], byte[]?> changes = [];
        foreach ((ConfigParameter parameter, string? value) in values)
        {
            changes[Encoding.UTF8.GetBytes(parameter.Name)] = value is null
                ? null
                : [.. RandomNumberGenerator.GetBytes(NonceBytes), .. Encoding.UTF8.GetBytes(Normalize(parameter, value))];
        }

        return _map.Change(changes);
    }

    private static string ValueIn(byte[] entry) => Encoding.UTF8.GetString(entry.AsSpan(Math.Min(NonceBytes, entry.Length)));

    private static string? TrySet(ConfigParameter parameter, string value)
    {
        string? mistake = parameter.Set!(value, out Action change);
        if (mistake is null)
        {
            change();
        }

        return mistake;
    }

    /// <summary>A value may have a unit, or name only a part of the parameter. Only setting it yields the whole.</summary>
    private string Normalize(ConfigParameter parameter, string value)
    {
        lock (_following)
        {
            string before = parameter.Get();
            TrySet(parameter, value);
            string normalized = parameter.Get();
            TrySet(parameter, before);
            return normalized;
        }
    }

    /// <summary>Applies the entries that have changed, and leaves local changes to the others in place.</summary>
    private void Follow()
    {
        lock (_following)
        {
            Dictionary<string, byte[]> entries = _map.Entries.ToDictionary(entry => Encoding.Latin1.GetString(entry.Key), entry => entry.Value);
            string[] changed =
                [.. entries.Keys.Union(_applied.Keys).Where(name => !entries.GetValueOrDefault(name).AsSpan().SequenceEqual(_applied.GetValueOrDefault(name)))];
            foreach (string name in changed)
            {
                if (Apply(name, entries.TryGetValue(name, out byte[]? entry) ? ValueIn(entry) : null) is { } mistake)
                {
                    _logger.LogWarning("The cluster-wide value of {Parameter} does not apply to this node: {Reason}", name, mistake);
                }
            }

            _applied = entries;
            if (changed.Length > 0)
            {
                _followEviction();
                _config.RaiseChanged();
            }
        }
    }

    private string? Apply(string name, string? value)
    {
        if (_config.Find(name) is not { } parameter || WhyNotShared(parameter) is not null)
        {
            return "this version cannot share it";
        }

        if (value is null)
        {
            _logger.LogInformation("{Parameter} is no longer cluster-wide", name);
            return _ownValues.Remove(name, out string? own) ? TrySet(parameter, own) : null;
        }

        _logger.LogInformation("Cluster-wide {Parameter} is '{Value}'", name, value);
        _ownValues.TryAdd(name, parameter.Get());
        return TrySet(parameter, value);
    }
}
