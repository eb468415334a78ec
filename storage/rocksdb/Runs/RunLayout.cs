using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>
/// The runs of one moment: ranges that together cover all keys. It is immutable, and keeps its runs open until its last reader disposes it.
/// Its encoding is the manifest, in which numbers are varints:
/// <code>version u8 | runs | { number | offset of the footer | bytes } | ranges | { first prefix | runs | { number } }</code>
/// </summary>
internal sealed class RunLayout : IDisposable
{
    private const byte Version = 1;

    private readonly UInt128[] _firsts;
    private int _references = 1;

    /// <param name="ranges">In order. Neighbours without runs become one; a range with runs must never widen.</param>
    public RunLayout(IEnumerable<RunRange> ranges)
    {
        List<RunRange> joined = [];
        foreach (RunRange range in ranges)
        {
            if (range.Runs.Length == 0 && joined is [.., { Runs: [] }])
            {
                joined[^1] = joined[^1] with { Last = range.Last };
            }
            else
            {
                joined.Add(range);
            }
        }

        Ranges = [.. joined];
        _firsts = Array.ConvertAll(Ranges, static range => range.First);
        Runs = [.. Ranges.SelectMany(static range => range.Runs).Distinct()];
        Bytes = Runs.Sum(static run => run.Bytes);
        Array.ForEach(Runs, static run => run.Retain());
    }

    public RunRange[] Ranges { get; }

    /// <summary>Each run once.</summary>
    public Run[] Runs { get; }

    public long Bytes { get; }

    public byte[] Manifest => field ??= Encode();

    public static RunLayout CreateEmpty() => new([new RunRange(0, UInt128.MaxValue, [])]);

    /// <exception cref="IOException">A file is missing, or cannot be read.</exception>
    /// <exception cref="InvalidDataException">A footer is damaged, or the manifest is of another version.</exception>
    public static RunLayout Open(byte[] manifest, IRunFiles files, IndexMemory memory)
    {
        var reader = new RecordReader(manifest);
        if (reader.ReadByte() != Version)
        {
            throw new InvalidDataException($"the list of runs has version {manifest[0]}, and this program reads version {Version}");
        }

        Dictionary<long, Run> runs = [];
        try
        {
            for (int left = (int)reader.ReadVarint(); left > 0; left--)
            {
                var run = Run.Open(files, (long)reader.ReadVarint(), (long)reader.ReadVarint(), (long)reader.ReadVarint(), memory);
                runs.Add(run.Id, run);
            }

            var ranges = new RunRange[(int)reader.ReadVarint()];
            for (int i = 0; i < ranges.Length; i++)
            {
                ranges[i] = new RunRange(reader.ReadVarint(), UInt128.MaxValue, new Run[(int)reader.ReadVarint()]);
                foreach (ref Run run in ranges[i].Runs.AsSpan())
                {
                    run = runs[(long)reader.ReadVarint()];
                }
            }

            return new RunLayout(ranges.Select((range, i) => i + 1 < ranges.Length ? range with { Last = ranges[i + 1].First - 1 } : range));
        }
        finally
        {
            runs.Values.ToList().ForEach(static run => run.Release());
        }
    }

    /// <returns>False if it has ended.</returns>
    public bool TryRetain()
    {
        for (int seen = Volatile.Read(ref _references), before; seen > 0; seen = before)
        {
            if ((before = Interlocked.CompareExchange(ref _references, seen + 1, seen)) == seen)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Gives up one reference.</summary>
    public void Dispose()
    {
        if (Interlocked.Decrement(ref _references) == 0)
        {
            Array.ForEach(Runs, static run => run.Release());
        }
    }

    /// <summary>The index of the range that has a prefix.</summary>
    public int RangeOf(UInt128 prefix) => Ascending.LastThrough(_firsts, prefix);

    /// <returns>False if the disk has been asked, and the lookup may not wait.</returns>
    public bool TryGet(ReadOnlySpan<byte> key, bool mayWait, out byte[]? value)
    {
        var lookup = new Lookup(key, mayWait);
        Run[] runs = Ranges[RangeOf(lookup.Prefix)].Runs;
        LookupResult result = LookupResult.Unknown;
        for (int i = runs.Length - 1; i >= 0 && result == LookupResult.Unknown; i--)
        {
            result = runs[i].Find(ref lookup);
        }

        lookup.Buffers.Trim();
        value = lookup.Value;
        return result != LookupResult.WouldWait;
    }

    private byte[] Encode()
    {
        var manifest = new RecordWriter();
        manifest.WriteByte(Version);
        manifest.WriteLength(Runs.Length);
        foreach (long number in Runs.SelectMany(static run => new[] { run.Id, run.Footer.Offset, run.Bytes }))
        {
            manifest.WriteVarint((ulong)number);
        }

        manifest.WriteLength(Ranges.Length);
        foreach (RunRange range in Ranges)
        {
            manifest.WriteVarint(range.First);
            manifest.WriteLength(range.Runs.Length);
            Array.ForEach(range.Runs, run => manifest.WriteVarint((ulong)run.Id));
        }

        return manifest.ToArray();
    }
}
