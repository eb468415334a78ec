using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Receives a keyspace notification.</summary>
/// <param name="eventClass">Its class.</param>
/// <param name="eventName">Its name.</param>
/// <param name="name">The key, valid during the call, by the name under which it is stored: in database 0 that is what
/// clients call it, in others <see cref="Keyspace.DatabaseOf"/> tells both.</param>
public delegate void KeyspaceEventSink(KeyspaceEvents eventClass, string eventName, ReadOnlySpan<byte> name);

/// <summary>Receives the elements that a keyspace notification was about.</summary>
/// <param name="eventName">Its name.</param>
/// <param name="name">The key, as a <see cref="KeyspaceEventSink"/> gets it.</param>
/// <param name="subkeys">Names of elements.</param>
public delegate void SubkeyEventSink(string eventName, ReadOnlySpan<byte> name, IReadOnlyList<byte[]> subkeys);
