using Marekvs.Abstractions.Services;

namespace Marekvs.Host.Builtins;

/// <summary>Shows the parameters of CONFIG to plugins.</summary>
internal sealed class RuntimeConfig : IRuntimeConfig
{
    private readonly Lock _lock = new();
    private Dictionary<string, ConfigParameter> _byName = [];

    public event Action? Changed;

    public string Read(string parameter) => _byName[parameter].Get();

    /// <param name="parameters">The parameters, with their initial values.</param>
    public void Open(IEnumerable<ConfigParameter> parameters)
    {
        _byName = parameters.DistinctBy(static parameter => parameter.Name).ToDictionary(static parameter => parameter.Name);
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
