using System.Runtime.InteropServices;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;

namespace Marekvs.Modules.RedisReplication.RdbReading;

/// <summary>What is in a file that was found whole. A file says so only at its end, so it is surveyed before anything of
/// it is taken in.</summary>
internal sealed class RdbSurvey
{
    /// <summary>Kinds of things left out that are told apart.</summary>
    private const int KindsMax = 100;

    private readonly RdbFileReader _reader;
    private readonly long[] _byValueType = new long[byte.MaxValue + 1];

    /// <param name="file">One that can seek.</param>
    /// <param name="now">Unix milliseconds.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <param name="ownsSlot">See <see cref="RdbFileReader.OwnsSlot"/>.</param>
    /// <param name="readsModule">See <see cref="RdbFileReader.ReadsModule"/>.</param>
    /// <exception cref="InvalidDataException">It is damaged.</exception>
    public RdbSurvey(Stream file, long now, CancellationToken cancellation, Predicate<int>? ownsSlot = null, ModuleSupport? readsModule = null)
    {
        _reader = new RdbFileReader(file)
        {
            LeftOut = what => Count(LeftOut, what),
            ModuleAux = what => Count(ModuleAux, what),
            OwnsSlot = ownsSlot,
            ReadsModule = readsModule,
        };
        while (_reader.MoveNext())
        {
            cancellation.ThrowIfCancellationRequested();
            _byValueType[_reader.ValueType]++;
            if (_reader.IsKey)
            {
                CountKey(now);
            }
        }

        (Checksum, HasChecksum) = _reader.CheckEnd();
    }

    public int Version => _reader.Version;

    /// <inheritdoc cref="RdbFileReader.Writer"/>
    public string? Writer => _reader.Writer;

    /// <inheritdoc cref="RdbFileReader.StreamDatabase"/>
    public int StreamDatabase => _reader.StreamDatabase;

    /// <summary>That of the content, whether the file has it or not.</summary>
    public ulong Checksum { get; }

    public bool HasChecksum { get; }

    public long Keys => KeysByDatabase.Values.Sum();

    public long KeysWithDeadline { get; private set; }

    public long KeysExpired { get; private set; }

    public long Libraries => _byValueType[RdbOpcode.Function];

    public Dictionary<int, long> KeysByDatabase { get; } = [];

    /// <summary>How many databases a node needs for all keys.</summary>
    public int Databases => KeysByDatabase.Keys.DefaultIfEmpty().Max() + 1;

    public IEnumerable<KeyValuePair<string, long>> KeysByType => _byValueType
        .Select((keys, valueType) => (Type: RdbValueLayout.TypeOf((byte)valueType, _reader.IsValkey), Keys: keys))
        .Where(row => row is { Type: not null, Keys: > 0 })
        .AggregateBy(row => row.Type!, 0L, (sum, row) => sum + row.Keys);

    /// <summary>The key whose value takes most of the file.</summary>
    public (string Name, long Bytes) Largest { get; private set; }

    /// <summary>What has no place here, in words, and how often it came.</summary>
    public Dictionary<string, long> LeftOut { get; } = [];

    /// <summary>Skipped auxiliary records of modules, by description. They hold no keys, so they do not count as left out.</summary>
    public Dictionary<string, long> ModuleAux { get; } = [];

    /// <inheritdoc cref="RdbFileReader.OwnsSlot"/>
    public Predicate<int>? OwnsSlot => _reader.OwnsSlot;

    /// <inheritdoc cref="RdbFileReader.ReadsModule"/>
    public ModuleSupport? ReadsModule => _reader.ReadsModule;

    private void CountKey(long now)
    {
        CollectionsMarshal.GetValueRefOrAddDefault(KeysByDatabase, _reader.Database, out _)++;
        KeysWithDeadline += _reader.Deadline == Cell.NoDeadline ? 0 : 1;
        KeysExpired += _reader.Deadline <= now ? 1 : 0;
        if (_reader.ValueEnd - _reader.ValueStart > Largest.Bytes)
        {
            Largest = (RdbFileReader.Shown(_reader.Name), _reader.ValueEnd - _reader.ValueStart);
        }
    }

    private static void Count(Dictionary<string, long> counts, string what)
    {
        what = counts.Count < KindsMax || counts.ContainsKey(what) ? what : "other things";
        counts[what] = counts.GetValueOrDefault(what) + 1;
    }
}
