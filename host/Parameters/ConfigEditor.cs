using System.Text;
using System.Text.Unicode;
using Marekvs.Abstractions.Services;
using Marekvs.Host.Tls;

namespace Marekvs.Host.Parameters;

/// <summary>Validates and applies changes of parameters.</summary>
internal sealed class ConfigEditor(RuntimeConfig config, ConfigRewrite rewrite, NodeTls tls, Action followEviction) : IConfigEditor
{
    private readonly Lock _changingTls = new();

    public string? Set(IReadOnlyList<(string Name, byte[] Value)> values)
    {
        List<ConfigParameter> set = [];
        HashSet<string> named = new(StringComparer.OrdinalIgnoreCase);
        List<Action> changes = [];
        foreach ((string name, byte[] value) in values)
        {
            if (config.Find(name) is not { } parameter)
            {
                return $"Unknown option or number of arguments for CONFIG SET - '{name}'";
            }

            if (!named.Add(name))
            {
                return Refuse(name, "duplicate parameter");
            }

            if (parameter.Set is null)
            {
                return Refuse(name, "can't set immutable config");
            }

            if (parameter.IsClusterWide && !value.AsSpan().SequenceEqual(Encoding.UTF8.GetBytes(parameter.Get())))
            {
                return Refuse(name, "all nodes need the same value; use CLUSTER CONFIG SET");
            }

            if (!Utf8.IsValid(value))
            {
                return Refuse(name, "argument must be UTF-8 text");
            }

            if (parameter.Set(Encoding.UTF8.GetString(value), out Action change) is { } mistake)
            {
                return Refuse(name, mistake);
            }

            set.Add(parameter);
            changes.Add(change);
        }

        ILookup<bool, Action> byTls = set.Zip(changes).ToLookup(pair => pair.First.IsOfTls, pair => pair.Second);
        if (set.Find(parameter => parameter.IsOfTls) is { } first && ChangeTls([.. byTls[true]]) is { } failure)
        {
            return Refuse(first.Name, failure);
        }

        byTls[false].ToList().ForEach(change => change());
        followEviction();
        config.RaiseChanged();
        rewrite.Note(set);
        return null;
    }

    public string? Rewrite() => rewrite.Write();

    private static string Refuse(string name, string mistake) =>
        $"CONFIG SET failed (possibly related to argument '{name.ToLowerInvariant()}') - {mistake}";

    /// <summary>These alone can fail after their values were found right, so they go first.</summary>
    private string? ChangeTls(List<Action> changes)
    {
        lock (_changingTls)
        {
            changes.ForEach(change => change());
            return tls.Apply();
        }
    }
}
