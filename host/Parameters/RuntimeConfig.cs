using Marekvs.Abstractions.Services;

namespace Marekvs.Host.Parameters;

/// <summary>Shows the parameters of CONFIG to plugins.</summary>
internal sealed class RuntimeConfig : IRuntimeConfig
{
    private readonly Lock _lock = new();
    private OrderedDictionary<string, ConfigParameter> _byName = [];

    public event Action? Changed;

    public IEnumerable<string> Names => _byName.Keys;

    public IReadOnlyList<ConfigParameter> Parameters { get; private set; } = [];

    public ConfigParameter? Find(string name) => _byName.GetValueOrDefault(name);

    public bool IsSecret(string parameter) => Find(parameter) is { IsSecret: true };

    public string Read(string parameter) => _byName[parameter].Get();

    /// <param name="parameters">The parameters, with their initial values.</param>
    public void Open(IReadOnlyList<ConfigParameter> parameters)
    {
        Parameters = parameters;
        _byName = new(
            parameters.SelectMany(parameter => parameter.Names, (parameter, name) => KeyValuePair.Create(name, parameter))
                .DistinctBy(pair => pair.Key),
            StringComparer.OrdinalIgnoreCase);
        RaiseChanged();
    }

    public void RaiseChanged()
    {
        lock (_lock)
        {
            Changed?.Invoke();
        }
    }
}
