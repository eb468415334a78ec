using System.Globalization;
using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.RedisCluster;

/// <summary>A cursor of CLUSTERSCAN: <c>fingerprint-{tag}-position</c>. Clients send it where a key of that tag lies.
/// </summary>
/// <param name="Fingerprint">What the position means.</param>
/// <param name="Slot">The slot of the tag.</param>
/// <param name="Position">A cursor of SCAN.</param>
internal readonly record struct ClusterCursor(string Fingerprint, int Slot, ulong Position)
{
    private static readonly Lazy<int[]> Tags = new(FindTags);

    /// <summary>The cursor 0.</summary>
    public static ClusterCursor Start { get; } = new("", 0, 0);

    public static bool TryParse(ReadOnlySpan<byte> text, out ClusterCursor cursor)
    {
        cursor = Start;
        int open = text.IndexOf("-{"u8);
        int close = text.IndexOf("}-"u8);
        if (open < 1 || close <= open + 2 || !ScanOptions.TryParseCursor(text[(close + 2)..], out ulong position))
        {
            return text.SequenceEqual("0"u8);
        }

        cursor = new ClusterCursor(Encoding.Latin1.GetString(text[..open]), KeyAddress.SlotOf(text), position);
        return true;
    }

    public override string ToString() => this == Start
        ? "0"
        : string.Create(CultureInfo.InvariantCulture, $"{Fingerprint}-{{{Tags.Value[Slot]}}}-{Position}");

    /// <summary>For each slot the least positive number whose digits lie in it.</summary>
    private static int[] FindTags()
    {
        int[] tags = new int[Limits.Slots];
        Span<byte> digits = stackalloc byte[10];
        for (int number = 1, missing = tags.Length; missing > 0; number++)
        {
            number.TryFormat(digits, out int length, provider: CultureInfo.InvariantCulture);
            ref int tag = ref tags[KeyAddress.SlotOf(digits[..length])];
            if (tag == 0)
            {
                tag = number;
                missing--;
            }
        }

        return tags;
    }
}
