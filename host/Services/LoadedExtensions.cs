using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Services;

namespace Marekvs.Host.Services;

internal sealed class LoadedExtensions : ILoadedExtensions
{
    public IReadOnlyList<object> All { get; set; } = [];

    public IReadOnlyList<(IModule Module, string File)> Modules { get; set; } = [];

    public IEnumerable<T> OfType<T>() => All.OfType<T>();
}
