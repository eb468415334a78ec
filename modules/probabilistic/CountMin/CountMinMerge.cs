using System.Buffers.Binary;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Probabilistic.Common;
using static Marekvs.Modules.Probabilistic.Common.Arguments;

namespace Marekvs.Modules.Probabilistic.CountMin;

/// <summary>CMS.MERGE, computed window by window. If it only adds to its destination, it increments this node's part, and concurrent increments
/// count exactly. Otherwise it replaces the key.</summary>
internal sealed class CountMinMerge(Grid grid, List<(CountMinSketch Sketch, int Argument, long Weight)> sources)
{
    private const int WindowBytes = 32 * 1024;
    private const string Overflow = "CMS: MERGE overflow";

    private readonly byte[] _counters = new byte[WindowBytes];
    private readonly long[] _sums = new long[WindowBytes / sizeof(uint)];
    private readonly List<(long Index, byte[] Page)> _pages = [];

    public static Reply Run(in CommandCall call)
    {
        CommandArgs args = call.Args;
        long count = InRange(Integer(args[2], "CMS: invalid numkeys"), 1, long.MaxValue, "CMS: Number of keys must be positive");
        int weights = IndexOf(args, "WEIGHTS", 3);
        if (weights < 0 ? count != args.Count - 3 : count != weights - 3 || count != args.Count - weights - 1)
        {
            return Reply.Error(weights < 0 ? "CMS: wrong number of keys"u8 : "CMS: wrong number of keys/weights"u8);
        }

        Key key = call.Open(args[1]);
        CountMinSketch destination = CountMinCommands.Existing(key);
        List<(CountMinSketch Sketch, int Argument, long Weight)> sources = [];
        int kept = -1;
        for (int i = 0; i < count; i++)
        {
            long weight = weights < 0 ? 1 : Integer(args[weights + 1 + i], "CMS: invalid weight value");
            CountMinSketch source = CountMinCommands.Existing(call.Keyspace.OpenToRead(args[3 + i]));
            kept = weight == 1 && args[3 + i].SequenceEqual(key.Name) ? i : kept;
            sources.Add(source.Grid == destination.Grid && !source.IsMixed ? (source, 3 + i, weight) : throw new SketchException("CMS: width/depth is not equal"));
        }

        try
        {
            bool onlyAdds = kept >= 0 && sources.TrueForAll(static source => source.Weight >= 0);
            new CountMinMerge(destination.Grid, sources).Write(call, key, onlyAdds ? destination : null);
            return Reply.Ok;
        }
        catch (OverflowException)
        {
            return Reply.Error(Overflow);
        }
    }

    private void Write(in CommandCall call, Key key, CountMinSketch? kept)
    {
        long total = InRange(sources.Sum(static source => checked(source.Sketch.Total * source.Weight)), 0, long.MaxValue, Overflow);
        (long deadline, bool isSliced) = (key.Deadline, call.Keyspace.IsSliced);
        CountMinPart target = kept?.Own(key) ?? new CountMinPart { Grid = grid };
        target.Total += total - (kept?.Total ?? 0);
        if (kept is null)
        {
            target.Claim(key);
        }

        // In slices, reads do not see the command's own writes. Otherwise the result waits until all sources are read.
        if (isSliced && kept is null)
        {
            key.Delete();
        }

        var meter = new WriteMeter(call.Keyspace);
        for (long offset = 0; offset < grid.Cells * sizeof(uint); offset += WindowBytes)
        {
            int before = _pages.Count;
            if (SumSources(call, offset))
            {
                CollectPages(key, kept, target, offset);
            }

            if (isSliced)
            {
                WritePages(key, target);
            }
            else if (!meter.TryAdd((_pages.Count - before) * CountMinSketch.PageBytes, _pages.Count - before))
            {
                return;
            }
        }

        if (!isSliced && kept is null)
        {
            key.Delete();
        }

        WritePages(key, target);
        target.Save(key);
        if (kept is null && deadline != Cell.NoDeadline)
        {
            key.SetDeadline(deadline);
        }
    }

    /// <returns>False if the window is all zeros.</returns>
    private bool SumSources(in CommandCall call, long offset)
    {
        bool hasAny = false;
        Array.Clear(_sums);
        foreach ((CountMinSketch sketch, int argument, long weight) in sources)
        {
            Array.Clear(_counters);
            if (sketch.ReadSums(call.Keyspace.OpenToRead(call.Args[argument]), grid, offset, _counters))
            {
                hasAny = true;
                for (int i = 0; i < _sums.Length; i++)
                {
                    _sums[i] = checked(_sums[i] + (weight * PageBuffer.UInt32In(_counters, i * sizeof(uint))));
                }
            }
        }

        return hasAny && (_sums.AsSpan().ContainsAnyExceptInRange(0, uint.MaxValue) ? throw new OverflowException() : true);
    }

    /// <summary>Adds to the target's counters what the sums have more than the kept sketch, and notes the pages that change.</summary>
    private void CollectPages(Key key, CountMinSketch? kept, CountMinPart target, long offset)
    {
        Array.Clear(_counters);
        if (kept is not null && kept.ReadSums(key, grid, offset, _counters))
        {
            for (int i = 0; i < _sums.Length; i++)
            {
                _sums[i] -= PageBuffer.UInt32In(_counters, i * sizeof(uint));
            }

            Array.Clear(_counters);
            CountMinSketch.Arrays.Read(key, target.Id, offset, _counters);
        }

        for (int first = 0; first < _sums.Length; first += CountMinSketch.CountersPerPage)
        {
            if (!_sums.AsSpan(first, CountMinSketch.CountersPerPage).ContainsAnyExcept(0))
            {
                continue;
            }

            byte[] page = _counters.AsSpan(first * sizeof(uint), CountMinSketch.PageBytes).ToArray();
            for (int at = 0; at < page.Length; at += sizeof(uint))
            {
                BinaryPrimitives.WriteUInt32LittleEndian(page.AsSpan(at), (uint)Math.Clamp(PageBuffer.UInt32In(page, at) + _sums[first + (at / sizeof(uint))], 0, uint.MaxValue));
            }

            _pages.Add(((offset / CountMinSketch.PageBytes) + (first / CountMinSketch.CountersPerPage), page));
        }
    }

    private void WritePages(Key key, CountMinPart target)
    {
        foreach ((long index, byte[] page) in _pages)
        {
            key.Put(CountMinSketch.Pages, SketchRecords.PageName(target.Id, index), SketchRecords.Trim(page));
        }

        _pages.Clear();
    }
}
