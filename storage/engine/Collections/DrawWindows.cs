using System.Buffers.Binary;
using System.IO.Hashing;

namespace Marekvs.Storage.Engine;

/// <summary>A range of hashes laid at random: those from <paramref name="Start"/>, which may lie before the first, up
/// to, not including, Start + <paramref name="Width"/>; and the numbers from 0 to 1 that decide whether it is taken and
/// which of its elements is drawn.</summary>
internal readonly record struct DrawWindow(long Start, long Width, double Acceptance, double Choice);

/// <summary>
/// The windows of one paged collection that a call draws from. They follow from a seed, so each run has the same: one
/// that laid others would need other pages of the store, and would be rolled back for ever; and a call whose luck were
/// tried again whenever a page is missing would end up with elements that need none.
/// </summary>
internal sealed class DrawWindows(long seed)
{
    /// <summary>All hashes.</summary>
    public const long HashCount = 1L << 32;

    /// <summary>Elements a window holds on average, unless they are large.</summary>
    public const int ElementsWantedMax = 16;

    /// <summary>The bits of the element count that decide a window's width, so that others' writes between two runs rarely change it.</summary>
    private const int CountBits = 4;

    private const int AheadAtLeast = 4;

    private long _next;

    /// <summary>The collection's generation when the windows were laid.</summary>
    public int Generation { get; init; }

    /// <summary>Elements these windows hold on average.</summary>
    public int ElementsWanted { get; init; } = ElementsWantedMax;

    /// <summary>A window has more elements once in millions of times.</summary>
    public int ElementsMax => 8 + (2 * ElementsWanted);

    /// <summary>Begins with the first window again.</summary>
    public void Restart() => _next = 0;

    /// <summary>The next window.</summary>
    public DrawWindow Next(long elements) => At(_next++, elements);

    /// <summary>The window last given and some that will come next, to be asked for at once: as many as there were
    /// before, so that a call with many draws runs only a few times.</summary>
    public IEnumerable<DrawWindow> Coming(long elements)
    {
        for (long at = _next - 1, end = at + Math.Max(AheadAtLeast, at); at < end; at++)
        {
            yield return At(at, elements);
        }
    }

    private DrawWindow At(long index, long elements)
    {
        int ignoredBits = Math.Max(0, (int)long.Log2(elements) + 1 - CountBits);
        long width = Math.Clamp((long)((double)HashCount * ElementsWanted / (elements | ((1L << ignoredBits) - 1))), 1, HashCount);

        // As many windows begin before the first hash as end behind the last, so that every hash is in equally many.
        long start = width == HashCount ? 0 : 1 - width + (long)(Uniform(3 * index) * (HashCount + width - 1));
        return new DrawWindow(start, width, Uniform((3 * index) + 1), Uniform((3 * index) + 2));
    }

    /// <summary>A pseudorandom number from 0 up to, but excluding, 1.</summary>
    private double Uniform(long index)
    {
        Span<byte> counter = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(counter, index);
        return (XxHash3.HashToUInt64(counter, seed) >> 11) / (double)(1L << 53);
    }
}

/// <summary>The windows of all collections that a call draws from.</summary>
internal sealed class DrawWindowCache
{
    private readonly Dictionary<Collection, DrawWindows> _windows = [];

    public DrawWindows Of(Collection elements, Random random)
    {
        if (!_windows.TryGetValue(elements, out DrawWindows? windows) || windows.Generation != elements.Generation)
        {
            _windows[elements] = windows = new DrawWindows(random.NextInt64())
            {
                Generation = elements.Generation,
                ElementsWanted = RunRules.ShortWalk(elements, DrawWindows.ElementsWantedMax),
            };
        }

        return windows;
    }

    /// <summary>The call runs again.</summary>
    public void Restart()
    {
        if (_windows.Count == 0)
        {
            return;
        }

        foreach (DrawWindows windows in _windows.Values)
        {
            windows.Restart();
        }
    }
}
