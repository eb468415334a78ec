using System.Numerics;

namespace Marekvs.Storage.Engine;

/// <summary>The time in which locked shards lend entries to a write (<see cref="KeyLoans"/>). It must end before they are unlocked.</summary>
internal readonly ref struct Lending
{
    private readonly Shard[] _shards;
    private readonly ulong _mask;

    public Lending(Shard[] shards, ulong mask, LoanPool pool)
    {
        for ((_shards, _mask) = (shards, mask); mask != 0; mask &= mask - 1)
        {
            shards[BitOperations.TrailingZeroCount(mask)].Loans.Begin(pool);
        }
    }

    public void Dispose()
    {
        for (ulong left = _mask; left != 0; left &= left - 1)
        {
            _shards[BitOperations.TrailingZeroCount(left)].Loans.End();
        }
    }
}
