using System.Text;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Storage;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>The search for deadlines in the store misses none, and goes back no further than it must.</summary>
[TestClass]
public sealed class StoredDeadlinesTests : IDisposable
{
    private readonly SortedStore _store = new();
    private readonly StoredDeadlines _deadlines = new();

    public void Dispose() => _store.Dispose();

    [TestMethod]
    public void ReadDue_InParts_TellsEachOnce()
    {
        Checkpoint((10, "a"), (10, "b"), (10, "c"), (20, "d"));

        Assert.AreEqual("a b", Due(10));
        Assert.AreEqual("c", Due(19));
        Assert.AreEqual("d", Due(20));
        Assert.AreEqual("", Due(30));
    }

    [TestMethod]
    public void ReadDue_AfterACheckpoint_TellsWhatCameLateAndWhatStayed()
    {
        Checkpoint((20, "stays"));
        Assert.AreEqual("stays", Due(30));

        Checkpoint();
        Assert.AreEqual("stays", Due(30));

        Checkpoint((10, "late"));
        Checkpoint((40, "later"));
        Assert.AreEqual("late stays", Due(30));
    }

    [TestMethod]
    public void ReadDue_WhereNothingWasOrCame_DoesNotLookAgain()
    {
        Assert.AreEqual("", Due(30));

        // In the place of the deleted rows that a store would step over.
        _store.Commit(Rows((10, "behind")));
        Checkpoint((40, "new"));

        Assert.AreEqual("new", Due(50));
    }

    [TestMethod]
    [DataRow(256, "14000000000000000A0007", "")]
    [DataRow(257, "14000000000000000A0007B9F5AEC5F153D0CB", "01")]
    public void Row_ByLengthOfName_HasItsFormat(int length, string prefix, string value)
    {
        string name = new('n', length);
        Checkpoint((10, name));

        byte[]? row = _store.Get([.. Convert.FromHexString(prefix), .. Encoding.ASCII.GetBytes(name)]);

        CollectionAssert.AreEqual(Convert.FromHexString(value), row);
        Assert.AreEqual(name, Due(10));
    }

    private static WriteBatch Rows(params (long Deadline, string Name)[] keys)
    {
        var batch = new WriteBatch();
        var row = new RecordWriter();
        foreach ((long deadline, string name) in keys)
        {
            DeadlineRow.Move(batch, row, partition: 7, Encoding.ASCII.GetBytes(name), Cell.NoDeadline, deadline);
        }

        return batch;
    }

    private void Checkpoint(params (long Deadline, string Name)[] keys)
    {
        _store.Commit(Rows(keys));
        _deadlines.NoteCheckpoint(keys.Select(static key => key.Deadline).DefaultIfEmpty(Cell.NoDeadline).Min());
    }

    private string Due(long now) =>
        string.Join(' ', _deadlines.ReadDue(_store, now, atMost: 2).Select(key => Encoding.ASCII.GetString(key.Name)));
}
