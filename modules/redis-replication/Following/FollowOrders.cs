using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.RedisReplication.Following;

/// <summary>One REPLICAOF.</summary>
/// <param name="Id">No other has it.</param>
/// <param name="Master">Whom to follow.</param>
/// <param name="OnlyDatabase">The one database that is taken; null for all.</param>
/// <param name="Node">Who has the link.</param>
/// <param name="IsOfSetting">Whether the settings of that node gave it, and no client.</param>
internal sealed record FollowOrder(string Id, ServerAddress Master, long? OnlyDatabase, int Node, bool IsOfSetting);

/// <summary>
/// What all nodes know of following, in a shared map. Each change ends when the connected nodes have it.
/// <code>
/// order     the FollowOrder in force, as JSON
/// redirect  the same order with the master that a Sentinel has named since; void once the order is another
/// loading   there while the data is but a part of the master's
/// linked    the id of the order, while its link is up
/// setting   the master that was last followed because a setting named it
/// </code>
/// </summary>
internal sealed class FollowOrders(ReplicationNode server, ISharedMap map, Action changed)
{
    public const string MapName = "following";

    private static readonly byte[] OrderKey = [.. "order"u8];
    private static readonly byte[] RedirectKey = [.. "redirect"u8];
    private static readonly byte[] LoadingKey = [.. "loading"u8];
    private static readonly byte[] LinkedKey = [.. "linked"u8];
    private static readonly byte[] SettingKey = [.. "setting"u8];
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();

    public FollowOrder? Current
    {
        get
        {
            (FollowOrder? order, FollowOrder? redirected) = (Read(OrderKey), Read(RedirectKey));
            return redirected?.Id == order?.Id ? redirected : order;
        }
    }

    public bool IsLoading => map.Entries.ContainsKey(LoadingKey);

    /// <returns>Null for what is damaged.</returns>
    public static T? Decode<T>(byte[] json, JsonTypeInfo<T> type)
        where T : class
    {
        try
        {
            return JsonSerializer.Deserialize(json, type);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public bool IsLinked(FollowOrder order) => Ascii.Equals(map.Entries.GetValueOrDefault(LinkedKey), order.Id);

    public bool WasSetTo(ServerAddress master) => map.Entries.GetValueOrDefault(SettingKey).AsSpan().SequenceEqual(BytesOf(master));

    /// <summary>Ends when the node serves, and knows what those that it reaches know.</summary>
    public async Task CatchUpAsync(CancellationToken cancellation)
    {
        while (server.Cluster.ReadStatus().Refusal is not null)
        {
            await Task.Delay(LookEvery, server.Time, cancellation);
        }

        await map.Refresh().WaitAsync(cancellation);
    }

    public Task Give(FollowOrder order)
    {
        lock (_lock)
        {
            new FollowState(order, [], 0).Save(server.DataDirectory);
            return Change(new()
            {
                [OrderKey] = JsonSerializer.SerializeToUtf8Bytes(order, FollowJson.Default.FollowOrder),
                [LoadingKey] = Current is not null && IsLoading ? LoadingKey : null,
                [SettingKey] = order.IsOfSetting ? BytesOf(order.Master) : map.Entries.GetValueOrDefault(SettingKey),
            });
        }
    }

    /// <summary>Changes the master without writing the order's own key, so that it cannot undo a REPLICAOF NO ONE that
    /// another node has accepted and this one has not received yet.</summary>
    public Task Redirect(FollowOrder order, ServerAddress master) => ChangeIfInForce(order, new()
    {
        [RedirectKey] = JsonSerializer.SerializeToUtf8Bytes(order with { Master = master, IsOfSetting = false }, FollowJson.Default.FollowOrder),
    });

    public Task End(FollowOrder order) => ChangeIfInForce(order, new() { [OrderKey] = null, [LoadingKey] = null });

    /// <summary>Ends an order whose setting is gone, and lets the setting give it again.</summary>
    public Task Unset(FollowOrder order) =>
        ChangeIfInForce(order, new() { [OrderKey] = null, [LoadingKey] = null, [SettingKey] = null });

    public Task SetLoading(FollowOrder order, bool isLoading) =>
        ChangeIfInForce(order, new() { [LoadingKey] = isLoading ? LoadingKey : null });

    public Task SetLinked(FollowOrder order, bool isLinked) =>
        ChangeIfInForce(order, new() { [LinkedKey] = isLinked ? Encoding.ASCII.GetBytes(order.Id) : null });

    private static byte[] BytesOf(ServerAddress master) => Encoding.UTF8.GetBytes(master.ToString());

    private FollowOrder? Read(byte[] key) =>
        map.Entries.TryGetValue(key, out byte[]? json) ? Decode(json, FollowJson.Default.FollowOrder) : null;

    private Task ChangeIfInForce(FollowOrder order, Dictionary<byte[], byte[]?> changes)
    {
        lock (_lock)
        {
            return Current?.Id == order.Id ? Change(changes) : Task.CompletedTask;
        }
    }

    private Task Change(Dictionary<byte[], byte[]?> changes)
    {
        Task known = map.Change(changes);
        changed();
        return known;
    }
}
