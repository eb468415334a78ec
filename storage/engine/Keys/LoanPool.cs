namespace Marekvs.Storage.Engine;

/// <summary>The objects behind a writer's <see cref="KeyLoans"/>. They belong to it and not to a shard, so they stay in its core's cache.</summary>
internal sealed class LoanPool(KeyTypeCatalog types)
{
    /// <summary>Further keys of one write get entries of their own.</summary>
    public const int LoansMax = 32;

    private readonly BlockEntry?[] _loans = new BlockEntry?[LoansMax];

    /// <returns>Null if all are lent.</returns>
    public BlockEntry? FindFree()
    {
        foreach (ref BlockEntry? loan in _loans.AsSpan())
        {
            if (loan is not { IsLent: true })
            {
                return loan ??= new BlockEntry(types);
            }
        }

        return null;
    }
}
