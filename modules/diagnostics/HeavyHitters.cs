using System.Runtime.InteropServices;
using System.Text;
using Marekvs.Abstractions;

namespace Marekvs.Modules.Diagnostics;

/// <summary>
/// Finds the names with the most weight in a stream, in bounded memory, after Misra and Gries: when there are too many
/// names, all lose the median of their credit, and those go that have none left.
/// </summary>
/// <remarks>A weight that is told is never more than the true one, and less by at most 2 / capacity of all weight: what
/// a name loses, half of all the others lose too.</remarks>
/// <param name="capacity">How many names are followed.</param>
internal sealed class HeavyHitters(int capacity)
{
    // One byte of the name in each character.
    private readonly Dictionary<string, Tally> _tallies = new(StringComparer.Ordinal);

    public void Add(ReadOnlySpan<byte> name, long weight)
    {
        Span<char> text = stackalloc char[Math.Min(name.Length, Limits.HotKeyBytesMax)];
        Encoding.Latin1.GetChars(name[..text.Length], text);
        ref Tally tally = ref CollectionsMarshal.GetValueRefOrAddDefault(
            _tallies.GetAlternateLookup<ReadOnlySpan<char>>(), text, out _);
        tally = new Tally(tally.Weight + weight, tally.Credit + weight);
        if (_tallies.Count > capacity)
        {
            DropLighterHalf();
        }
    }

    /// <summary>The heaviest, in that order.</summary>
    public List<(byte[] Name, long Weight)> Top(int count) =>
    [
        .. _tallies.OrderByDescending(tally => tally.Value.Weight).Take(count)
            .Select(tally => (Encoding.Latin1.GetBytes(tally.Key), tally.Value.Weight)),
    ];

    private void DropLighterHalf()
    {
        long median = _tallies.Values.Select(tally => tally.Credit).Order().ElementAt(_tallies.Count / 2);
        foreach ((string name, Tally tally) in _tallies)
        {
            if (tally.Credit <= median)
            {
                _tallies.Remove(name);
            }
            else
            {
                CollectionsMarshal.GetValueRefOrNullRef(_tallies, name).Credit -= median;
            }
        }
    }

    /// <param name="Weight">All since the name is followed.</param>
    /// <param name="Credit">What is left of it.</param>
    private record struct Tally(long Weight, long Credit);
}
