using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The large values of a key that repair is bringing part by part. Checkpoints store their pages, but no reader, digest or peer sees
/// them until the key's record names them. Each is complete up to its length.
/// </summary>
/// <param name="flush">The <see cref="UnsweptSlices.LatestFlush"/> at the first part.</param>
internal sealed class IncomingValues(int flush)
{
    public Dictionary<Dot, PagedValue> Values { get; } = [];

    /// <summary>Since when no part has arrived, as far as the sweeper has seen.</summary>
    public long? IdleSince { get; set; }

    public long Cost => Values.Values.Sum(static value => value.Cost);

    /// <summary>Null after a later flush. Every flush discards them, because its replay may drop a slice that was only swept at the time.</summary>
    public IncomingValues? UnlessFlushed(int latestFlush) => flush == latestFlush ? this : null;

    /// <summary>Releases the values that a record now owns.</summary>
    /// <returns>Null if none is left.</returns>
    public IncomingValues? Without(in RecordState record)
    {
        foreach (CellDot dot in record.Cell?.Values ?? [])
        {
            if (dot.IsLive)
            {
                Values.Remove(dot.Dot);
            }
        }

        return Values.Count > 0 ? this : null;
    }

    /// <summary>See <see cref="PagedValue.Trim"/>.</summary>
    public void TrimPages()
    {
        foreach (PagedValue value in Values.Values)
        {
            value.Trim();
        }
    }
}
