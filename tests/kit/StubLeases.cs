using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Testing;

/// <summary>A base for test doubles: every key is leased, and every lock is granted at once.</summary>
public class StubLeases : IKeyLeases
{
    public IBlindWrites? BlindWrites { get; init; }

    public IReadValidation? Validation => null;

    public ILargeKeys? LargeKeys => null;

    public VersionVector AppliedElsewhere => new();

    public bool Glances => false;

    public long KeptMilliseconds => 0;

    public virtual bool IsLeased(ushort partition, ReadOnlySpan<byte> name) => true;

    public virtual bool KeepsCopy(ushort partition, ReadOnlySpan<byte> name) => IsLeased(partition, name);

    public virtual void FetchKeys(IReadOnlyList<KeyName> keys, FetchOptions options, Action done) => done?.Invoke();

    public virtual Stamp SeenThrough(ushort partition) => Stamp.Zero;

    public bool Includes(ushort partition, ReadOnlySpan<byte> name, CausalToken? token) => IsLeased(partition, name);

    public int HashOf(ReadOnlySpan<byte> name) => 0;

    public bool IsOutOfReach(ReadOnlySpan<byte> name) => false;

    public bool MayLackOwnPast(ReadOnlySpan<byte> name) => false;

    public bool MayWrite(ReadOnlySpan<byte> name, Stamp stamp) => true;

    public void ReadUncached(IReadOnlyList<KeyGlance> reads, CausalToken? token, Action<bool> done) => done?.Invoke(false);

    public void Survey(KeyQuery query, Action<KeyListing?> done) => done?.Invoke(null);

    public long MarkWrite(ushort node, long position, ushort? partition) => 0;

    public bool IsFenced(ushort partition) => false;

    public void RaiseFence(Fence fence) => fence?.Stand(mark: 0);

    public void LiftFence(Fence fence)
    {
    }

    public void Fetch(ReadOnlySpan<int> hashes)
    {
    }

    public void NoteWritten(ushort partition, long position)
    {
    }
}
