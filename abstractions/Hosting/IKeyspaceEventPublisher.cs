using Marekvs.Abstractions.Records;

namespace Marekvs.Abstractions.Hosting;

/// <summary>Publishes the keyspace notifications that <c>notify-keyspace-events</c> enables. At most one plugin
/// implements it. Any thread calls it after a commit, so it must be fast, and must not block or throw.</summary>
public interface IKeyspaceEventPublisher
{
    /// <summary>Publishes an event of a key.</summary>
    /// <param name="enabled">The value of <c>notify-keyspace-events</c>, which selects the channels.</param>
    /// <param name="eventName">The event, such as <c>del</c>.</param>
    /// <param name="database">The key's database.</param>
    /// <param name="key">The key's name.</param>
    void Publish(KeyspaceEvents enabled, string eventName, int database, ReadOnlySpan<byte> key);

    /// <summary>Publishes the names of the elements that an event of a key has affected.</summary>
    void PublishSubkeys(
        KeyspaceEvents enabled, string eventName, int database, ReadOnlySpan<byte> key, IReadOnlyList<byte[]> subkeys);
}
