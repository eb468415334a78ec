using System.Runtime.InteropServices;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.TimeSeries.Records;
using Marekvs.Modules.TimeSeries.Samples;
using Marekvs.Modules.TimeSeries.Writing;

namespace Marekvs.Modules.TimeSeries.Exchange;

/// <summary>Reads versions 0 to 9 of the format that <see cref="SeriesRdbWriter"/> describes.</summary>
internal sealed class SeriesRdbReader
{
    private const int EncodingVersion = 1;
    private const int ChunksVersion = 2;
    private const int PolicyVersion = 3;
    private const int IgnoreVersion = 8;
    private const int BufferedSamples = 16 * 1024;

    private readonly List<Sample> _samples = [];
    private readonly KeyspaceCall _call;
    private readonly KeyHandle _handle;
    private readonly byte[] _name;
    private readonly Dot _lane;

    private SeriesRdbReader(Key key) => (_call, _handle, _name, _lane) = (key.Call, key.Handle, key.Name.ToArray(), key.Dot);

    private Key Key => new(_call, _name, _handle);

    public static void Read(ref RdbModuleReader reader, Key key) => new SeriesRdbReader(key).Read(ref reader);

    private static void Require(bool condition, string problem)
    {
        if (!condition)
        {
            throw new RecordFormatException(problem);
        }
    }

    private static ulong ReadCount(ref RdbModuleReader reader, int max) =>
        reader.ReadUInt64() is var count && count <= (ulong)max ? count : throw new RecordFormatException("a count in a time series is too large");

    private void Read(ref RdbModuleReader reader)
    {
        Key.Put(SeriesRecords.Metadata, SeriesRecords.HeadName(_lane), []);
        SeriesOptions options = ReadOptions(ref reader, out long last);
        if (options != SeriesOptions.Default)
        {
            Key.Put(SeriesRecords.Metadata, [SeriesRecords.Options], options.ToPayload());
        }

        ReadLabels(ref reader);
        for (ulong left = ReadCount(ref reader, Limits.TimeSeriesRulesMax); left > 0; left--)
        {
            Rule rule = RuleRdb.Read(ref reader, Buckets.Add(last, 1), _lane.Stamp);
            Key.Put(SeriesRecords.Metadata, rule.RecordName, rule.ToPayload());
        }

        for (ulong left = ReadCount(ref reader, reader.Remaining); left > 0; left--)
        {
            if (reader.Version < ChunksVersion)
            {
                Add(new Sample(reader.ReadInt64(), reader.ReadDouble()));
            }
            else if (options.IsUncompressed)
            {
                ReadRaw(ref reader);
            }
            else
            {
                GorillaChunk.Read(ref reader, Add);
            }
        }

        ChunkWriter.Put(Key, _lane, CollectionsMarshal.AsSpan(_samples));
    }

    private SeriesOptions ReadOptions(ref RdbModuleReader reader, out long last)
    {
        int version = reader.Version;
        reader.ReadString();
        SeriesOptions options = SeriesOptions.Default with
        {
            Retention = reader.ReadInt64(),
            ChunkSize = (long)Math.Min(reader.ReadUInt64(), SeriesOptions.ChunkSizeMax) * (version < ChunksVersion ? SeriesRdbWriter.RawSampleBytes : 1),
            IsUncompressed = version < EncodingVersion || (reader.ReadInt64() & SeriesRdbWriter.Uncompressed) != 0,
        };
        last = Series.None;
        if (version >= ChunksVersion)
        {
            (long timestamp, _, ulong count) = (reader.ReadInt64(), reader.ReadDouble(), reader.ReadUInt64());
            last = count == 0 ? Series.None : timestamp;

            // 0 stands for the server's default.
            options = options with { Policy = (DuplicatePolicy)Math.Clamp(version < PolicyVersion ? 0 : reader.ReadUInt64(), 1, byte.MaxValue) };
            if (reader.ReadUInt64() != 0)
            {
                Key.Put(SeriesRecords.Metadata, [SeriesRecords.Source], reader.ReadString());
            }
        }

        options = version < IgnoreVersion ? options : options with { IgnoredInterval = reader.ReadInt64(), IgnoredDifference = reader.ReadDouble() };
        Require(options.IsValid && last >= Series.None, "the options of a time series are invalid");
        return options;
    }

    private void ReadLabels(ref RdbModuleReader reader)
    {
        var labels = new RecordWriter();
        for (ulong left = ReadCount(ref reader, Limits.TimeSeriesLabelsMax); left > 0; left--)
        {
            Require(LabelSet.TryAdd(labels, reader.ReadString(), reader.ReadString()), "the labels of a time series are too long");
        }

        if (labels.Length > 0)
        {
            LabelSet.Put(Key, labels.Written);
        }
    }

    private void ReadRaw(ref RdbModuleReader reader)
    {
        (_, ulong count, long bytes) = (reader.ReadInt64(), reader.ReadUInt64(), reader.ReadInt64());
        var data = new RecordReader(reader.ReadString());
        Require(bytes == data.Remaining, "a chunk has a wrong size");
        for (; count > 0; count--)
        {
            Add(new Sample(data.ReadInt64(), Sample.ValueOf(data.ReadUInt64())));
        }
    }

    /// <summary>Early versions could store a timestamp twice. The later value stays.</summary>
    private void Add(Sample sample)
    {
        long last = _samples.Count == 0 ? Series.None : _samples[^1].Timestamp;
        Require(sample.Timestamp >= Math.Max(0, last), "the timestamps of a time series do not ascend");
        if (sample.Timestamp == last)
        {
            _samples.RemoveAt(_samples.Count - 1);
        }
        else if (_samples.Count == BufferedSamples)
        {
            ChunkWriter.Put(Key, _lane, CollectionsMarshal.AsSpan(_samples));
            _samples.Clear();
        }

        _samples.Add(sample);
    }
}
