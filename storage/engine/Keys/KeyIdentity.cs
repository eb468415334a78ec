namespace Marekvs.Storage.Engine;

/// <summary>
/// Who a key is: the name under which it is stored, journaled and told to others, its partition, and its place in the tables.
/// Its name is the <see cref="Abstractions.Records.StoredName"/>, into which <see cref="EngineCall"/> turns
/// what a client calls the key; <see cref="KeyspaceData"/> derives the rest.
/// </summary>
internal readonly ref struct KeyIdentity(ReadOnlySpan<byte> name, ushort partition, ulong hash)
{
    public ReadOnlySpan<byte> Name { get; } = name;

    public ushort Partition { get; } = partition;

    public ulong Hash { get; } = hash;
}
