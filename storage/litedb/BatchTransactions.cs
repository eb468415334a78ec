using LiteDB.Engine;

namespace Marekvs.Storage.LiteDb;

/// <summary>
/// Writes a batch as a series of small transactions. LiteDB's page cache grows to hold all pages of the largest transaction and of the
/// log's write queue, and never shrinks.
/// </summary>
/// <remarks>The batch stays atomic: readers wait for all of it, and a crash drops the whole <see cref="UnsureLog"/>. After a failure in
/// between, the store finds <see cref="StoreState.Incomplete"/> and refuses the log.</remarks>
internal sealed class BatchTransactions(LiteEngine engine, Collection states, UnsureLog log)
{
    private const int PagesMax = 256;
    private const int WritesPerCheck = 8;

    private int _writes;

    public void Begin() => engine.BeginTrans();

    /// <summary>Follows the write or delete of a small document.</summary>
    public void CountWrite()
    {
        if (++_writes % WritesPerCheck == 0)
        {
            SplitIfLarge();
        }
    }

    /// <summary>Follows the write or delete of a large document.</summary>
    public void SplitIfLarge()
    {
        if (Ask("$transactions", "transactionSize") >= PagesMax)
        {
            Commit(StoreState.Incomplete);
            Begin();
        }
    }

    /// <summary>Commits, and waits until the log has the pages, though not durably.</summary>
    public void Commit(StoreState state)
    {
        state.Write(states);
        engine.Commit();
        log.AwaitLength(Ask("$database", "logFileSize"));
    }

    private int Ask(string collection, string field) => new Collection(engine, collection).First()[field].AsInt32;
}
