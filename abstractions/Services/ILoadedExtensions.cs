using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Records;

namespace Marekvs.Abstractions.Services;

/// <summary>Finds the implementations of an extension point. It is empty until all plugins are constructed.</summary>
public interface ILoadedExtensions
{
    /// <summary>The configured modules, without the built-in features, each with the file that has its code.</summary>
    IReadOnlyList<(IModule Module, string File)> Modules { get; }

    /// <summary>The key types of all modules, once they have registered.</summary>
    IEnumerable<KeyType> KeyTypes { get; }

    /// <summary>The instances that implement <typeparamref name="T"/>, in the order of loading.</summary>
    IEnumerable<T> OfType<T>();
}
