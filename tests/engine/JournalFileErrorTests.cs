using Marekvs.Abstractions.Crdt;
using Marekvs.Testing;
using Microsoft.Extensions.Logging;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>A segment cannot be created or deleted, as on Windows while another program has it open. A directory with the
/// segment's name has that effect everywhere.</summary>
[TestClass]
public sealed class JournalFileErrorTests : ILogger
{
    private const int SegmentBytes = 64 * 1024;

    private readonly List<string> _log = [];

    [TestMethod]
    public void FailedRollover_LogsItsReason_AndIsRetried()
    {
        using var directory = new TemporaryDirectory();
        using JournalLog journal = Open(directory);
        string second = directory.Combine(JournalSegment.FileName(SegmentBytes));
        Directory.CreateDirectory(second);

        Assert.IsTrue(TryFillSegment(journal));
        Assert.IsFalse(TryFillSegment(journal));
        Assert.Contains(second, _log[^1]);

        Directory.Delete(second);
        Assert.IsTrue(TryFillSegment(journal));
    }

    [TestMethod]
    public void FailedDelete_LeavesNoGap_AndIsRetried()
    {
        using var directory = new TemporaryDirectory();
        using JournalLog journal = Open(directory);
        for (int i = 0; i < 3; i++)
        {
            Assert.IsTrue(TryFillSegment(journal));
        }

        string first = directory.Combine(JournalSegment.FileName(0));
        File.Move(first, directory.Combine("aside"));
        Directory.CreateDirectory(first);
        journal.Release(SegmentBytes);
        journal.Release(2 * SegmentBytes);
        Assert.Contains(first, _log[^1]);
        Assert.HasCount(3, Directory.GetFileSystemEntries(directory.Path, "*.journal"));

        Directory.Delete(first);
        File.Move(directory.Combine("aside"), first);
        journal.Release(2 * SegmentBytes);
        Assert.HasCount(1, Directory.GetFiles(directory.Path, "*.journal"));
    }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        _log.Add(formatter(state, exception));

    private static bool TryFillSegment(JournalLog journal) =>
        journal.TryAppend(new byte[SegmentBytes / 2], 1, default, default, new Origin(1, 1)) > 0;

    private JournalLog Open(TemporaryDirectory directory) =>
        JournalLog.Open(directory.Path, SegmentBytes, Guid.Empty, repair: false, this, preparesAhead: false);
}
