using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine.Resident;

/// <summary>A Bloom filter of the keys that have stored resets or removals, and the timestamp of the oldest.</summary>
internal sealed class RemovalSummary
{
    private const int Words = 16;

    private readonly ulong[] _bits = new ulong[Words];

    public Stamp Oldest { get; private set; } = Stamp.Latest;

    public bool IsEmpty => Oldest == Stamp.Latest;

    public bool MayHave(ulong hash) => (_bits[hash / 64 % Words] & (1UL << (int)(hash % 64))) != 0;

    public void Add(ulong hash, Stamp version)
    {
        _bits[hash / 64 % Words] |= 1UL << (int)(hash % 64);
        Oldest = Stamp.Min(Oldest, version);
    }

    public void Add(RemovalSummary other)
    {
        for (int i = 0; i < Words; i++)
        {
            _bits[i] |= other._bits[i];
        }

        Oldest = Stamp.Min(Oldest, other.Oldest);
    }
}
