namespace Marekvs.Modules.Probabilistic.TopK;

/// <summary>Wears down a bucket that holds another item: each unit of an increment takes 1 off its count with the probability decay^count.</summary>
internal static class Decay
{
    /// <summary>About the most work that <see cref="Apply"/> takes, in the steps of <see cref="Common.SketchWork"/>.</summary>
    public const int Steps = 64;

    /// <summary>Decrements are taken together as long as the probability changes by about this much.</summary>
    private const double BatchTolerance = 0.05;

    private const int BatchShare = 8;

    /// <summary>Draws how many units each decrement takes, so the time does not grow with the increment.</summary>
    /// <returns>The new count, and whether the bucket has passed to the new item.</returns>
    public static (uint Count, bool IsTaken) Apply(uint count, uint increment, double decay, Random random)
    {
        for (double left = increment; left >= 1;)
        {
            uint batch = (uint)Math.Max(1, Math.Min(Math.Min(count, left) / BatchShare, BatchTolerance / (1 - decay)));
            double chance = Math.Pow(decay, count - ((batch - 1) / 2.0));
            double units = batch > 1 || chance == 1 ? Math.Round(batch / chance) : 1 + Math.Floor(Math.Log(1 - random.NextDouble()) / Math.Log(1 - chance));
            if (1 - chance == 1 || units > left)
            {
                return (count - (batch > 1 ? (uint)((left * chance) + random.NextDouble()) : 0), false);
            }

            (count, left) = (count - batch, left - units);
            if (count == 0)
            {
                // The unit that has emptied the bucket counts for the new item.
                return ((uint)left + 1, true);
            }
        }

        return (count, false);
    }
}
