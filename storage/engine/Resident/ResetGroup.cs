using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>The <see cref="StoredResets"/> of one origin's counter slots in one partition. The partition's lock shard guards it.</summary>
internal sealed class ResetGroup(ushort partition, Origin origin)
{
    /// <summary>The memory of an unsaved row besides its bytes.</summary>
    private const int RowOverhead = 96;

    private Dictionary<byte[], byte[]> _unsaved = new(BytesComparer.Instance);

    /// <summary>Covers the rows that the running sweep may not see; between sweeps, those that are not stored.</summary>
    private RemovalSummary _added = new();

    public ushort Partition => partition;

    public Origin Origin => origin;

    /// <summary>Covers every row that must not be forgotten yet.</summary>
    public RemovalSummary Summary { get; private set; } = new();

    /// <summary>The rows that the running checkpoint has taken. They do not change, so it reads them without the lock.</summary>
    public Dictionary<byte[], byte[]>? Saving { get; private set; }

    /// <summary>The rows that the store may lack.</summary>
    public IEnumerable<KeyValuePair<byte[], byte[]>> Unstored => _unsaved.Concat(Saving ?? []);

    /// <summary>The next row of the running sweep, and a summary of those that it has kept. Only checkpoints use it.</summary>
    public (byte[] From, RemovalSummary Kept)? Sweep { get; set; }

    /// <returns>The growth of its memory.</returns>
    public long Add(byte[] key, byte[] value, ulong hash, Stamp version)
    {
        long replaced = _unsaved.TryGetValue(key, out byte[]? old) ? CostOf(key, old) : 0;
        _unsaved[key] = value;
        Summary.Add(hash, version);
        _added.Add(hash, version);
        return CostOf(key, value) - replaced;
    }

    public byte[]? FindUnstored(byte[] key) => _unsaved.GetValueOrDefault(key) ?? Saving?.GetValueOrDefault(key);

    /// <returns>False if there is nothing to save.</returns>
    public bool BeginSave()
    {
        if (_unsaved.Count == 0)
        {
            return false;
        }

        Invariant.That(Saving is null, "a batch takes a partition once");
        (Saving, _unsaved) = (_unsaved, new Dictionary<byte[], byte[]>(BytesComparer.Instance));
        return true;
    }

    /// <returns>The memory that is released.</returns>
    public long EndSave(bool isStored)
    {
        long released = 0;
        foreach ((byte[] key, byte[] value) in Saving!)
        {
            released += isStored || !_unsaved.TryAdd(key, value) ? CostOf(key, value) : 0;
        }

        Saving = null;
        _added = _unsaved.Count == 0 && Sweep is null ? new RemovalSummary() : _added;
        return released;
    }

    /// <summary>Replaces the summary by one of the rows that are left.</summary>
    public void EndSweep(RemovalSummary kept)
    {
        kept.Add(_added);
        (Summary, Sweep) = (kept, null);
        _added = _unsaved.Count == 0 ? new RemovalSummary() : _added;
    }

    private static long CostOf(byte[] key, byte[] value) => RowOverhead + key.Length + value.Length;
}
