namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>Finds one key, from the newest run to the oldest.</summary>
internal static class Lookup
{
    /// <returns>Null if the key is absent, or the budget has stalled.</returns>
    public static byte[]? Find(Run[] runs, ReadOnlySpan<byte> key, ReadBudget? budget)
    {
        ulong hash = SectionIndex.HashOf(key);
        (var blocks, var others) = (new FrameReader(budget), new FrameReader(budget));
        try
        {
            for (int i = runs.Length - 1; i >= 0 && budget is not { HasStalled: true }; i--)
            {
                if (ReadBlock(runs[i], key, hash, ref others, ref blocks) is { Count: > 0 } block &&
                    BlockRow.Seek(block, key) is var row && row.KeyIn(block).SequenceEqual(key))
                {
                    return row.Form == RowForm.Tombstone ? null : runs[i].ReadValue(block, row, ref others).ToArray();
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
            blocks.Dispose();
            others.Dispose();
        }
    }

    /// <summary>The only block of a run that may have a key; empty if there is none.</summary>
    private static ArraySegment<byte> ReadBlock(Run run, ReadOnlySpan<byte> key, ulong hash, ref FrameReader indexes, ref FrameReader blocks)
    {
        if (!run.Footer.Keys.Contains(key))
        {
            return default;
        }

        int section = run.Footer.Separators.PartOf(key);
        if (run.ReadIndex(section, ref indexes, mayKeep: true) is not { Count: > 0 } encoded || !SectionIndex.MayContain(encoded, hash))
        {
            return default;
        }

        var index = new SectionIndex(encoded);
        return run.ReadBlock(section, index, index.Separators.PartOf(key), ref blocks, isForwardWalk: false);
    }
}
