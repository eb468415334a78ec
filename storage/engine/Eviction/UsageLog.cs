using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;

namespace Marekvs.Storage.Engine;

/// <summary>Counts the keys that local clients have used since the last report to peers. Thread-safe.</summary>
/// <remarks>A full log ignores further keys. That samples by frequency: the hotter a key, the earlier it is likely to come.</remarks>
internal sealed class UsageLog
{
    private const int Stripes = 16;

    private readonly Stripe[] _stripes = [.. Enumerable.Range(0, Stripes).Select(_ => new Stripe())];

    public void Add(scoped in KeyIdentity key)
    {
        Stripe stripe = _stripes[key.Hash % Stripes];
        lock (stripe.Lock)
        {
            if (stripe.Keys.TryGetValue(key.Hash, out UsedKey used))
            {
                stripe.Keys[key.Hash] = new UsedKey(used.Key, byte.CreateSaturating(used.Count + 1));
            }
            else if (stripe.Keys.Count < Limits.UsageReportKeysMax / Stripes &&
                stripe.Bytes + key.Name.Length <= Limits.UsageReportBytesMax / Stripes)
            {
                stripe.Keys.Add(key.Hash, new UsedKey(new KeyName(key.Partition, key.Name.ToArray()), 1));
                stripe.Bytes += key.Name.Length;
            }
        }
    }

    /// <summary>Empties the log.</summary>
    public IReadOnlyList<UsedKey> Take()
    {
        List<UsedKey> uses = [];
        foreach (Stripe stripe in _stripes)
        {
            lock (stripe.Lock)
            {
                uses.AddRange(stripe.Keys.Values);
                stripe.Keys.Clear();
                stripe.Bytes = 0;
            }
        }

        return uses;
    }

    private sealed class Stripe
    {
        public Lock Lock { get; } = new();

        public Dictionary<ulong, UsedKey> Keys { get; } = [];

        public int Bytes { get; set; }
    }
}
