namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>Finds one key, from the newest run to the oldest.</summary>
internal static class Lookup
{
    /// <returns>Null if the key is absent, or the budget has stalled.</returns>
    public static byte[]? Find(Run[] runs, ReadOnlySpan<byte> key, ReadBudget? budget)
    {
        ulong hash = SectionIndex.HashOf(key);
        var frames = new FrameReader(budget);
        try
        {
            for (int i = runs.Length - 1; i >= 0 && budget is not { HasStalled: true }; i--)
            {
                ArraySegment<byte> block = ReadBlock(runs[i], key, hash, ref frames);
                if (BlockRow.Seek(block, key) is var row && row.KeyIn(block).SequenceEqual(key))
                {
                    return row.Form == RowForm.Tombstone ? null : frames.ReadValue(runs[i], block, row).ToArray();
                }

                if (KeyInterval.Find(runs[i].Footer.Deleted, key) is not null)
                {
                    break;
                }
            }

            return null;
        }
        finally
        {
            frames.Dispose();
        }
    }

    /// <summary>The only block of a run that may have a key; empty if there is none.</summary>
    private static ArraySegment<byte> ReadBlock(Run run, ReadOnlySpan<byte> key, ulong hash, ref FrameReader frames)
    {
        if (!run.Footer.Keys.Contains(key))
        {
            return default;
        }

        int section = run.Footer.Separators.PartOf(key);
        if (run.ReadIndex(section, ref frames, mayKeep: true) is not { Count: > 0 } encoded || (new SectionIndex(encoded) is var index && !index.MayContain(hash)))
        {
            return default;
        }

        (int start, int length) = index.Blocks[index.Separators.PartOf(key)];
        return frames.Read(run.File, run.Id, run.Footer.Sections[section].Start + start, length);
    }
}
