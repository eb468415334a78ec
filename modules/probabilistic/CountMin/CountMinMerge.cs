using System.Buffers.Binary;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Probabilistic.Common;
using static Marekvs.Modules.Probabilistic.Common.Arguments;

namespace Marekvs.Modules.Probabilistic.CountMin;

/// <summary>CMS.MERGE, computed window by window. If it only adds to its destination, it increments this node's part, and concurrent increments
/// count exactly. Otherwise it replaces the key.</summary>
internal sealed class CountMinMerge(Grid grid, List<CountMinMerge.Source> sources)
{
    private const int WindowBytes = 32 * 1024;
    private const string Overflow = "CMS: MERGE overflow";

    private readonly byte[] _counters = new byte[WindowBytes];
    private readonly long[] _sums = new long[WindowBytes / sizeof(uint)];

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
        List<Source> sources = [];
        int kept = -1;
        for (int i = 0; i < count; i++)
        {
            long weight = weights < 0 ? 1 : Integer(args[weights + 1 + i], "CMS: invalid weight value");
            CountMinSketch source = CountMinCommands.Existing(call.Keyspace.OpenToRead(args[3 + i]));
            kept = weight == 1 && args[3 + i].SequenceEqual(key.Name) ? i : kept;
            sources.Add(source.Grid == destination.Grid && !source.IsMixed
                ? new Source(source, 3 + i, weight)
                : throw new SketchException("CMS: width/depth is not equal"));
        }

        try
        {
            bool onlyAdds = kept >= 0 && sources.TrueForAll(static source => source.Weight >= 0);
            long total = sources.Sum(static source => checked(source.Sketch.Total * source.Weight));
            InRange(total, 0, long.MaxValue, Overflow);
            var merge = new CountMinMerge(destination.Grid, Distinct(args, sources));
            if (onlyAdds)
            {
                merge.AddTo(call, key, destination, total);
            }
            else
            {
                merge.Replace(call, key, total);
            }

            return Reply.Ok;
        }
        catch (OverflowException)
        {
            return Reply.Error(Overflow);
        }
    }

    /// <summary>Names each source once, with the sum of its weights, so that repeating it adds no work.</summary>
    private static List<Source> Distinct(CommandArgs args, List<Source> sources)
    {
        var byName = new OrderedDictionary<byte[], Source>(BytesComparer.Instance);
        foreach (Source source in sources)
        {
            byte[] name = args[source.Argument].ToArray();
            byName[name] = source with { Weight = checked(source.Weight + byName.GetValueOrDefault(name).Weight) };
        }

        return [.. byName.Values];
    }

    /// <summary>The destination is a source too, so each window is read before it is written.</summary>
    private void AddTo(in CommandCall call, Key key, CountMinSketch kept, long total)
    {
        CountMinPart target = kept.Own(key);
        target.Total += total - kept.Total;
        for (long offset = 0; offset < grid.Cells * sizeof(uint); offset += WindowBytes)
        {
            if (SumSources(call, offset))
            {
                SubtractKept(key, kept, target, offset);
                foreach ((byte[] name, byte[] page) in ChangedPages(target, offset))
                {
                    key.Put(CountMinSketch.Pages, name, SketchRecords.Trim(page));
                }
            }
        }

        target.Save(key);
    }

    private void Replace(in CommandCall call, Key key, long total)
    {
        long deadline = key.Deadline;
        var target = new CountMinPart { Grid = grid, Total = total };
        target.Claim(key);
        ResultBuilder result = key.Replace();
        for (long offset = 0; offset < grid.Cells * sizeof(uint); offset += WindowBytes)
        {
            if (SumSources(call, offset))
            {
                Array.Clear(_counters);
                foreach ((byte[] name, byte[] page) in ChangedPages(target, offset))
                {
                    result.Put(CountMinSketch.Pages, name, SketchRecords.Trim(page));
                }
            }
        }

        target.Save(result.Key);
        if (deadline != Cell.NoDeadline)
        {
            result.Key.SetDeadline(deadline);
        }

        result.Publish();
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

    /// <summary>Subtracts the kept sketch from the sums, and reads the target's counters.</summary>
    private void SubtractKept(Key key, CountMinSketch kept, CountMinPart target, long offset)
    {
        Array.Clear(_counters);
        if (kept.ReadSums(key, grid, offset, _counters))
        {
            for (int i = 0; i < _sums.Length; i++)
            {
                _sums[i] -= PageBuffer.UInt32In(_counters, i * sizeof(uint));
            }

            Array.Clear(_counters);
            CountMinSketch.Arrays.Read(key, target.Id, offset, _counters);
        }
    }

    /// <summary>Adds the sums to the counters, and returns the pages that change.</summary>
    private IEnumerable<(byte[] Name, byte[] Page)> ChangedPages(CountMinPart target, long offset)
    {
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

            long index = (offset / CountMinSketch.PageBytes) + (first / CountMinSketch.CountersPerPage);
            yield return (SketchRecords.PageName(target.Id, index), page);
        }
    }

    internal readonly record struct Source(CountMinSketch Sketch, int Argument, long Weight);
}
