using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Stands for a key the table does not have, until the call writes it.</summary>
internal sealed class AbsentKey : KeyHandle
{
    public ulong Hash;
    public ushort Partition;
    public int Space;
    public KeyEntry? Entry;

    /// <summary>The stored name of a hidden key. That of a client's key follows from its space and name.</summary>
    public byte[]? HiddenName;

    /// <summary>The writes that an owner has of it, perhaps without their values.</summary>
    public Cell? Replaced;

    /// <summary>The entry of a key that a call has opened, or null while it is absent.</summary>
    public static KeyEntry? EntryOf(Key key) => key.Handle as KeyEntry ?? ((AbsentKey)key.Handle).Entry;
}
