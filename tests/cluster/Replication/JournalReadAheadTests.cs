using Marekvs.Cluster.Gossip.Replication;

namespace Marekvs.Cluster.Tests.Replication;

[TestClass]
public sealed class JournalReadAheadTests
{
    private const long Chunk = JournalReadAhead.ChunkBytes;
    private const long End = 100 * Chunk;

    private readonly Queue<(long From, long To, TaskCompletionSource Done)> _loads = new();
    private readonly JournalReadAhead _readAhead;

    public JournalReadAheadTests() => _readAhead = new JournalReadAhead((from, to) =>
    {
        var done = new TaskCompletionSource();
        _loads.Enqueue((from, to, done));
        return done.Task;
    });

    [TestMethod]
    public void RecentEntries_AreReadAtOnce()
    {
        Assert.IsTrue(_readAhead.IsLoaded(End - JournalReadAhead.RecentBytes, End));
        Assert.IsEmpty(_loads);
    }

    [TestMethod]
    public void OldEntries_WaitForTheirChunk_AndTheNextIsLoadedMeanwhile()
    {
        Assert.IsFalse(_readAhead.IsLoaded(128, End));
        CompleteLoadAt(128);
        Assert.IsTrue(_readAhead.IsLoaded(128, End));
        CompleteLoadAt(128 + Chunk);
        Assert.IsTrue(_readAhead.IsLoaded(128, End));
        Assert.IsEmpty(_loads);
        Assert.IsTrue(_readAhead.IsLoaded(128 + Chunk, End));
        Assert.IsFalse(_readAhead.IsLoaded(129 + Chunk, End));
    }

    [TestMethod]
    [DataRow(2)]
    [DataRow(50)]
    public void StreamThatResumesElsewhere_LoadsFromThere(int chunk)
    {
        Assert.IsFalse(_readAhead.IsLoaded(10 * Chunk, End));
        Assert.IsFalse(_readAhead.IsLoaded(chunk * Chunk, End));
        CompleteLoadAt(10 * Chunk);
        Assert.IsFalse(_readAhead.IsLoaded(chunk * Chunk, End));
        CompleteLoadAt(chunk * Chunk);
        Assert.IsTrue(_readAhead.IsLoaded(chunk * Chunk, End));
    }

    private void CompleteLoadAt(long position)
    {
        (long from, long to, TaskCompletionSource done) = _loads.Dequeue();
        Assert.AreEqual((position, position + Chunk), (from, to));
        done.SetResult();
    }
}
