using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Hosting;

namespace Marekvs.Storage.Engine;

/// <summary>The services that the engine offers to modules. They exist before the modules, and so before the keyspace that is opened with them.</summary>
public sealed class ModuleServices : IMemoryReservations, IDerivedStorage, IScatterGather, INodeLifecycle
{
    private const int NameLengthMax = 64;

    private volatile ModuleRuntime? _runtime;

    internal IReadOnlyList<object> Extensions { get; private set; } = [];

    private ModuleRuntime Running => _runtime is { IsRunning: true } runtime ? runtime : throw QueryErrors.NotOpen;

    /// <summary>Takes the classes of the modules, before the keyspace is opened.</summary>
    /// <param name="extensions">They may implement any extension point.</param>
    /// <returns>A message for each name that is invalid or not unique.</returns>
    public IEnumerable<string> Register(IReadOnlyList<object> extensions)
    {
        Extensions = extensions;
        return CheckNames("change subscriber", extensions.OfType<IChangeSubscriber>().Select(one => one.Name))
            .Concat(CheckNames("query handler", extensions.OfType<IQueryHandler>().Select(one => one.Name)));
    }

    /// <summary>Starts to deliver changes and to answer queries.</summary>
    /// <param name="stopping">Not used.</param>
    public Task StartAsync(CancellationToken stopping)
    {
        _runtime!.Start();
        return Task.CompletedTask;
    }

    /// <summary>Cancels the queries, and waits for the subscribers.</summary>
    public Task StopAsync() => _runtime!.StopAsync();

    /// <inheritdoc/>
    public bool TryReserve(long bytes) => _runtime?.Memory.TryReserve(bytes) == true;

    /// <inheritdoc/>
    public void Release(long bytes) => _runtime?.Memory.Release(bytes);

    /// <inheritdoc/>
    public ValueTask<IPartitionView> OpenAsync(string subscriber, int space, ushort partition, CancellationToken cancellation) =>
        Running.PumpOf(subscriber).OpenAsync(space, partition, cancellation);

    /// <inheritdoc/>
    public INodeIndex? FindNodeIndex(string subscriber) => _runtime is { IsRunning: true } runtime ? runtime.IndexOf(subscriber) : null;

    /// <inheritdoc/>
    public Task<IReadOnlyList<byte[]>> QueryAsync(string handler, int database, byte[] request, CancellationToken cancellation) =>
        Running.Queries.QueryAsync(handler, database, request, cancellation);

    /// <inheritdoc/>
    public Task<byte[]> QueryNodeAsync(ushort node, string handler, PartitionSet partitions, byte[] request, CancellationToken cancellation) =>
        Running.Queries.QueryNodeAsync(node, handler, partitions, request, cancellation);

    internal void Attach(ModuleRuntime runtime) => _runtime = runtime;

    private static IEnumerable<string> CheckNames(string what, IEnumerable<string> names) => names.CountBy(name => name)
        .Select(claims => claims.Value > 1 ? $"the {what} '{claims.Key}' is exported {claims.Value} times"
            : claims.Key.Length is 0 or > NameLengthMax || !claims.Key.All(letter => char.IsAsciiLetterOrDigit(letter) || letter == '-')
            ? $"the name of the {what} '{claims.Key}' must have 1 to {NameLengthMax} letters, digits and dashes"
            : null)
        .OfType<string>();
}
