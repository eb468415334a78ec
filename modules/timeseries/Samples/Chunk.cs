using System.Runtime.InteropServices;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Modules.TimeSeries.Samples;

/// <summary>
/// The payload of a chunk: one or more samples in ascending order.
/// <code>
/// 0 for a chunk, 1 for an amendment | version u64 | the SampleCodec's state after the last sample | samples
/// </code>
/// Join: the higher version; within one version, the union of the samples. An append is an amendment with the chunk's version.
/// </summary>
internal static class Chunk
{
    /// <summary>The length from which a chunk is full. Each append copies and hashes the chunk in memory.</summary>
    public const int FullBytes = 768;

    private const int StateAt = 1 + sizeof(ulong);
    private const int HeaderBytes = StateAt + SampleCodec.StateBytes;
    private const int SampleBytesMax = 21;

    public static bool IsAmendment(ReadOnlySpan<byte> payload) => payload is [1, ..];

    public static int CountOf(ReadOnlySpan<byte> payload) => StateOf(payload).Count;

    public static Sample LastOf(ReadOnlySpan<byte> payload) => StateOf(payload).Last;

    /// <summary>The new sample, if a change has appended exactly one.</summary>
    public static Sample? OnlyAppended(ReadOnlySpan<byte> before, ReadOnlySpan<byte> after) =>
        !before.IsEmpty && !after.IsEmpty && CountOf(after) == CountOf(before) + 1 && after[HeaderBytes..].StartsWith(before[HeaderBytes..]) ? LastOf(after) : null;

    /// <summary>Encodes the first samples, until the chunk has a length.</summary>
    public static ReadOnlySpan<byte> Encode(Stamp version, ReadOnlySpan<Sample> samples, int bytes, out int taken) =>
        Encode(isAmendment: false, version.Value, samples, bytes, out taken);

    /// <summary>The amendment that appends as many samples to a chunk as fit.</summary>
    public static ReadOnlySpan<byte> Amendment(ReadOnlySpan<byte> payload, ReadOnlySpan<Sample> samples, out int taken) =>
        Encode(isAmendment: true, VersionOf(payload), samples, FullBytes - payload.Length + HeaderBytes, out taken);

    /// <summary>Adds a chunk's samples to a list.</summary>
    /// <exception cref="RecordFormatException">The payload is no chunk.</exception>
    public static void Decode(ReadOnlySpan<byte> payload, List<Sample> samples)
    {
        samples.EnsureCapacity(samples.Count + Math.Clamp(CountOf(payload), 0, payload.Length));
        SampleCodec codec = default;
        for (var reader = new RecordReader(payload[HeaderBytes..]); reader.Remaining > 0;)
        {
            samples.Add(codec.Read(ref reader));
        }
    }

    /// <summary>Whether a payload is the one encoding of its samples, which the join relies on.</summary>
    /// <exception cref="RecordFormatException">It is no chunk.</exception>
    public static bool IsValid(ReadOnlySpan<byte> payload)
    {
        List<Sample> samples = [];
        Decode(payload, samples);
        return samples.Count > 0 && payload.SequenceEqual(Encode(IsAmendment(payload), VersionOf(payload), CollectionsMarshal.AsSpan(samples), int.MaxValue, out _));
    }

    public static void Merge(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right, RecordWriter joined)
    {
        if (left.IsEmpty || right.IsEmpty || VersionOf(left) != VersionOf(right))
        {
            joined.WriteByte(0);
            joined.WriteBytes(left.IsEmpty || (!right.IsEmpty && VersionOf(right) > VersionOf(left)) ? right[1..] : left[1..]);
            return;
        }

        List<Sample> samples = [];
        Decode(right, samples);
        if (samples.Count > 0 && samples[0].Timestamp > LastOf(left).Timestamp)
        {
            Append(left, CollectionsMarshal.AsSpan(samples), joined);
            return;
        }

        Decode(left, samples);
        Sample[] united = [.. samples.GroupBy(static one => one.Timestamp, static (_, equal) => equal.MaxBy(static one => Sample.BitsOf(one.Value))).OrderBy(static one => one.Timestamp)];
        joined.WriteBytes(Encode(isAmendment: false, VersionOf(left), united, int.MaxValue, out _));
    }

    private static ulong VersionOf(ReadOnlySpan<byte> payload) => new RecordReader(Header(payload)[1..]).ReadUInt64();

    private static SampleCodec StateOf(ReadOnlySpan<byte> payload) => SampleCodec.ReadState(Header(payload)[StateAt..]);

    private static ReadOnlySpan<byte> Header(ReadOnlySpan<byte> payload) => new RecordReader(payload).ReadBytes(HeaderBytes);

    private static ReadOnlySpan<byte> Encode(bool isAmendment, ulong version, ReadOnlySpan<Sample> samples, int bytes, out int taken)
    {
        var writer = new RecordWriter(HeaderBytes + SampleCodec.StateBytes + Math.Min(FullBytes, Math.Min(samples.Length, FullBytes) * SampleBytesMax));
        writer.WriteByte(isAmendment ? (byte)1 : (byte)0);
        writer.WriteUInt64(version);
        writer.Reserve(SampleCodec.StateBytes);
        SampleCodec codec = default;
        for (taken = 0; taken < samples.Length && (taken == 0 || writer.Length < bytes); taken++)
        {
            codec.Write(samples[taken], writer);
        }

        SetState(writer, chunkAt: 0, codec);
        return writer.Written;
    }

    private static void Append(ReadOnlySpan<byte> payload, ReadOnlySpan<Sample> samples, RecordWriter joined)
    {
        (int start, SampleCodec codec) = (joined.Length, StateOf(payload));
        joined.WriteByte(0);
        joined.WriteBytes(payload[1..]);
        foreach (Sample sample in samples)
        {
            codec.Write(sample, joined);
        }

        SetState(joined, start, codec);
    }

    /// <summary>Fills in the header, using the end of the writer as scratch space.</summary>
    private static void SetState(RecordWriter writer, int chunkAt, in SampleCodec codec)
    {
        int end = writer.Length;
        codec.WriteState(writer);
        writer.Written[end..].CopyTo(writer.At(chunkAt + StateAt, SampleCodec.StateBytes));
        writer.Truncate(end);
    }
}
