using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Diagnostics;

/// <summary>What HOTKEYS START is told.</summary>
internal sealed class HotKeyOptions
{
    private const int MetricsAt = 4;

    private int _count = 10;
    private int _seconds;
    private int _sampleRatio = 1;

    public bool ByTime { get; private set; }

    public bool ByBytes { get; private set; }

    /// <summary>How many keys are shown.</summary>
    public int Count => _count;

    /// <summary>How long the search lasts unless it is stopped.</summary>
    public TimeSpan Duration => _seconds == 0 ? Timeout.InfiniteTimeSpan : TimeSpan.FromSeconds(_seconds);

    /// <summary>One call in so many is looked at.</summary>
    public int SampleRatio => _sampleRatio;

    /// <summary>The slots whose keys count; null for all.</summary>
    public SlotSet? Slots { get; private set; }

    /// <summary>Reads the command.</summary>
    /// <returns>Null, or what is wrong.</returns>
    public string? Read(CommandArgs args, bool hasSlots)
    {
        string? mistake = ReadMetrics(args, out int metrics);
        for (int i = MetricsAt + metrics; mistake is null && i < args.Count; i += 2)
        {
            mistake = (i + 1 < args.Count ? Word(args[i]) : "") switch
            {
                "COUNT" => TryCount(args[i + 1], 64, out _count) ? null : "COUNT must be between 1 and 64",
                "DURATION" =>
                    TryCount(args[i + 1], 1_000_000, out _seconds) ? null : "DURATION must be between 1 and 1000000",
                "SAMPLE" => TryCount(args[i + 1], int.MaxValue, out _sampleRatio) ? null : "SAMPLE ratio must be positive",
                "SLOTS" when !hasSlots => "SLOTS parameter cannot be used in non-cluster mode",
                "SLOTS" => Slots is null ? ReadSlots(args, ref i) : "SLOTS parameter already specified",
                _ => "syntax error",
            };
        }

        return mistake;
    }

    private string? ReadMetrics(CommandArgs args, out int count)
    {
        count = 0;
        if (args.Count < MetricsAt || Word(args[2]) != "METRICS")
        {
            return "METRICS parameter is required";
        }

        if (!TryCount(args[3], 2, out count))
        {
            return "METRICS count must be > 0 and <= 2";
        }

        if (args.Count < MetricsAt + count)
        {
            return "METRICS count does not match number of metric types provided";
        }

        string first = Word(args[MetricsAt]);
        string second = count == 2 ? Word(args[MetricsAt + 1]) : "";
        ByTime = first == "CPU" || second == "CPU";
        ByBytes = first == "NET" || second == "NET";
        return !ByTime && !ByBytes ? "METRICS no valid metrics passed. Supported: CPU|NET"
            : first == second ? $"METRICS {first} defined more than once!"
            : null;
    }

    private string? ReadSlots(CommandArgs args, ref int at)
    {
        if (!TryCount(args[at + 1], Limits.Slots, out int count))
        {
            return $"SLOTS count must be between 1 and {Limits.Slots}";
        }

        if (at + 2 + count > args.Count)
        {
            return "not enough slot numbers provided";
        }

        Slots = new SlotSet();
        for (int i = 0; i < count; i++)
        {
            if (!SlotNumber.TryParse(args[at + 2 + i], out ushort slot))
            {
                return SlotNumber.Mistake;
            }

            if (!Slots.Add(slot))
            {
                return "duplicate slot number";
            }
        }

        at += count;
        return null;
    }

    private static string Word(ReadOnlySpan<byte> argument) => Encoding.ASCII.GetString(argument).ToUpperInvariant();

    private static bool TryCount(ReadOnlySpan<byte> text, int most, out int count)
    {
        count = RedisNumber.TryParseInt64(text, out long number) && number >= 1 && number <= most ? (int)number : 0;
        return count > 0;
    }
}
