using Marekvs.Abstractions;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Diagnostics;

/// <summary>What a search for hot keys has found so far (HOTKEYS GET).</summary>
/// <param name="Options">What it looks for.</param>
/// <param name="IsActive">Whether it goes on.</param>
/// <param name="All">All calls with keys.</param>
/// <param name="Selected">Those on the selected slots.</param>
/// <param name="Sampled">Those of them that were looked at.</param>
internal sealed record HotKeyReport(
    HotKeyOptions Options, bool IsActive, CallCost All, CallCost Selected, CallCost Sampled)
{
    public required DateTimeOffset StartedAt { get; init; }

    public required TimeSpan Duration { get; init; }

    public required TimeSpan UserTime { get; init; }

    public required TimeSpan SystemTime { get; init; }

    public required List<(byte[] Name, long Weight)> ByMicroseconds { get; init; }

    public required List<(byte[] Name, long Weight)> ByBytes { get; init; }

    public void WriteTo(RespWriter writer)
    {
        bool selects = Options.Slots is not null;
        bool samples = selects && Options.SampleRatio > 1;
        List<(string Name, bool IsShown, Action<RespWriter> Write)> fields =
        [
            ("tracking-active", true, Number(IsActive ? 1 : 0)),
            ("sample-ratio", true, Number(Options.SampleRatio)),
            ("selected-slots", true, WriteSlots),
            ("sampled-commands-selected-slots-us", samples, Number(Sampled.Microseconds)),
            ("all-commands-selected-slots-us", selects, Number(Selected.Microseconds)),
            ("all-commands-all-slots-us", true, Number(All.Microseconds)),
            ("net-bytes-sampled-commands-selected-slots", samples, Number(Sampled.Bytes)),
            ("net-bytes-all-commands-selected-slots", selects, Number(Selected.Bytes)),
            ("net-bytes-all-commands-all-slots", true, Number(All.Bytes)),
            ("collection-start-time-unix-ms", true, Number(StartedAt.ToUnixTimeMilliseconds())),
            ("collection-duration-ms", true, Number((long)Duration.TotalMilliseconds)),
            ("total-cpu-time-user-ms", Options.ByTime, Number((long)UserTime.TotalMilliseconds)),
            ("total-cpu-time-sys-ms", Options.ByTime, Number((long)SystemTime.TotalMilliseconds)),
            ("total-net-bytes", Options.ByBytes, Number(Sampled.Bytes)),
            ("by-cpu-time-us", Options.ByTime, Keys(ByMicroseconds)),
            ("by-net-bytes", Options.ByBytes, Keys(ByBytes)),
        ];
        fields.RemoveAll(field => !field.IsShown);
        writer.Map(fields.Count);
        foreach ((string name, _, Action<RespWriter> write) in fields)
        {
            writer.Bulk(name);
            write(writer);
        }
    }

    private void WriteSlots(RespWriter writer)
    {
        List<(int First, int Last)> ranges = Options.Slots?.Ranges() ?? [(0, Limits.Slots - 1)];
        writer.Array(ranges.Count);
        foreach ((int first, int last) in ranges)
        {
            writer.Array(first == last ? 1 : 2);
            writer.Integer(first);
            if (first != last)
            {
                writer.Integer(last);
            }
        }
    }

    private static Action<RespWriter> Number(long number) => writer => writer.Integer(number);

    private static Action<RespWriter> Keys(List<(byte[] Name, long Weight)> keys) => writer =>
    {
        writer.Array(2 * keys.Count);
        foreach ((byte[] name, long weight) in keys)
        {
            writer.Bulk(name);
            writer.Integer(weight);
        }
    };
}
