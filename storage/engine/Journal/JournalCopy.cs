using Marekvs.Abstractions.Storage;
using Microsoft.Win32.SafeHandles;

namespace Marekvs.Storage.Engine;

/// <summary>Copies a part of a live journal for a backup. It reads through file handles of its own, so it holds no lock of the journal
/// while it waits for either disk.</summary>
internal static class JournalCopy
{
    private const int PartBytes = 1024 * 1024;

    /// <summary>Writes a journal that has the entries between two positions, and ends there.</summary>
    /// <exception cref="IOException">A disk failed, or the beginning is no longer kept.</exception>
    public static void Write(JournalLog journal, string directory, long from, long to, CancellationToken cancellation)
    {
        do
        {
            SegmentFile source = Array.FindLast(journal.ListFiles(), file => file.First <= from && file.First < to)
                ?? throw new IOException("the disk was too full to keep the journal");
            from = Math.Min(source.End, to);
            using var copy = JournalSegment.Create(directory, journal.Identity, source.First, source.FirstSequence, from - source.First);
            CopyEntries(source.Path, copy, cancellation);
            (copy.Synced, copy.IsContinued) = (to, from < to);
            copy.Flush(0, copy.Length, DiskSync.SyncFile);
        }
        while (from < to);

        DiskSync.SyncDirectory(directory);
    }

    private static void CopyEntries(string path, JournalSegment copy, CancellationToken cancellation)
    {
        using SafeFileHandle file = File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);
        for (long at = JournalSegment.HeaderBytes; at < copy.Length;)
        {
            cancellation.ThrowIfCancellationRequested();
            int read = RandomAccess.Read(file, copy.Room(at, (int)Math.Min(PartBytes, copy.Length - at)), at);
            at += read > 0 ? read : throw new EndOfStreamException($"{path} is shorter than its header says");
        }
    }
}

/// <summary>A segment's header and path, which stay valid after it is closed.</summary>
internal sealed record SegmentFile(string Path, long First, long End, ulong FirstSequence);
