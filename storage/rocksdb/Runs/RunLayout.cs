using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.RocksDb.Runs;

/// <summary>
/// The runs of one moment: ranges that together cover all keys. It is immutable, and keeps its runs open until its last reader disposes it.
/// Its encoding is the manifest, in which numbers are varints:
/// <code>version u8 | runs | { number | offset of the footer | bytes } | ranges | { KeyInterval | runs | { number } }</code>
/// </summary>
internal sealed class RunLayout : IDisposable
{
    private const byte Version = 2;

    private readonly byte[] _separators;
    private int _references = 1;

    /// <param name="ranges">In order. Neighbours without runs become one; a range with runs must never widen.</param>
    public RunLayout(IEnumerable<RunRange> ranges)
    {
        List<RunRange> joined = [];
        foreach (RunRange range in ranges)
        {
            if (range.Runs.Length == 0 && joined is [.., { Runs: [] }])
            {
                joined[^1] = joined[^1] with { Keys = joined[^1].Keys with { To = range.Keys.To } };
            }
            else
            {
                joined.Add(range);
            }
        }

        Ranges = [.. joined];
        _separators = Separators.Encode([.. joined.Skip(1).Select(static range => range.Keys.From)]);
        Runs = [.. Ranges.SelectMany(static range => range.Runs).Distinct()];
        Bytes = Runs.Sum(static run => run.Bytes);
        Array.ForEach(Runs, static run => run.Retain());
    }

    public RunRange[] Ranges { get; }

    /// <summary>Those of its ranges.</summary>
    public Separators Separators => new(_separators);

    /// <summary>Each run once.</summary>
    public Run[] Runs { get; }

    public long Bytes { get; }

    public byte[] Manifest => field ??= Encode();

    public static RunLayout CreateEmpty(KeyInterval keys) => new([new RunRange(keys, [])]);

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
                ranges[i] = new RunRange(KeyInterval.Read(ref reader), new Run[(int)reader.ReadVarint()]);
                foreach (ref Run run in ranges[i].Runs.AsSpan())
                {
                    run = runs[(long)reader.ReadVarint()];
                }
            }

            return new RunLayout(ranges);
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

    /// <inheritdoc cref="Lookup.Find"/>
    public byte[]? Get(ReadOnlySpan<byte> key, ReadBudget? budget) => Lookup.Find(Ranges[Separators.PartOf(key)].Runs, key, budget);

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
            range.Keys.Write(manifest);
            manifest.WriteLength(range.Runs.Length);
            Array.ForEach(range.Runs, run => manifest.WriteVarint((ulong)run.Id));
        }

        return manifest.ToArray();
    }
}
