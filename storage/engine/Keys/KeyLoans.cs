namespace Marekvs.Storage.Engine;

/// <summary>
/// The entries that a shard lends to one write. A borrowed entry stands in the index like any other, but its key keeps its block.
/// When the write ends, the block is updated in place and the entry serves the next key.
/// </summary>
/// <remarks>An entry that has become too large or complex for a block stays in the index, and so does one that is pinned
/// or kept (<see cref="KeyEntry.Keep"/>).</remarks>
internal sealed class KeyLoans(Shard shard)
{
    private readonly BlockEntry?[] _loans = new BlockEntry?[LoanPool.LoansMax];
    private int _count;
    private LoanPool? _pool;

    /// <summary>A write begins. It must call <see cref="End"/> before it releases the shard's lock.</summary>
    public void Begin(LoanPool pool) => _pool = pool;

    /// <summary>The next free loan; null outside a write, or if there are no more.</summary>
    public BlockEntry? Next => _count < LoanPool.LoansMax ? _pool?.FindFree() : null;

    /// <summary>The entry of <see cref="Next"/> is in the index now.</summary>
    public void Take(BlockEntry loan)
    {
        (loan.IsLent, loan.Entry.IsBorrowed, loan.OpenedDeadline) = (true, true, loan.Entry.Deadline);
        _loans[_count++] = loan;
    }

    /// <summary>The loan of a borrowed entry.</summary>
    public BlockEntry Of(KeyEntry entry)
    {
        int at = _count - 1;
        while (_loans[at]!.Entry != entry)
        {
            at--;
        }

        return _loans[at]!;
    }

    /// <summary>Takes all entries back.</summary>
    public void End()
    {
        // The last first, since removing the last entry of the index moves no other.
        for (_pool = null; _count > 0; _count--)
        {
            BlockEntry loan = _loans[_count - 1]!;
            shard.Return(loan);
            loan.IsLent = false;
        }
    }
}
