using System.Collections.Immutable;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Messaging;

namespace Marekvs.Storage.Engine;

/// <summary>The session of calls that the node makes by itself.</summary>
public sealed class NodeSession : ISession
{
    /// <summary>No connection has the number 0.</summary>
    public long Id => 0;

    /// <inheritdoc/>
    public bool InTransaction => false;

    /// <inheritdoc/>
    public int Database { get; set; }

    internal bool IsEvictor { get; init; }

    /// <summary>Looking at everything must not make everything look used.</summary>
    public bool NoTouch => true;

    /// <inheritdoc/>
    public Subscriptions Subscriptions { get; } = new();

    /// <inheritdoc/>
    public ImmutableDictionary<Type, object> State { get; set; } = ImmutableDictionary<Type, object>.Empty;

    /// <inheritdoc/>
    public int ProtocolVersion => 2;

    /// <inheritdoc/>
    public IReadOnlyList<byte[]>? AllowedKeys(int database, bool forWriting) => null;

    /// <inheritdoc/>
    public bool Push(ReadOnlySpan<byte> bytes) => false;

    /// <inheritdoc/>
    public void OnSubscriptionsChanged()
    {
    }
}
