using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>Calls that wait for keys of one shard; guarded by its lock.</summary>
internal sealed class KeyWaiters(Lock shardLock)
{
    private readonly Dictionary<byte[], WaitQueue> _queues = new(SuffixComparer.Instance);

    /// <summary>Keys that somebody waits for.</summary>
    public int Count => _queues.Count;

    /// <summary>Those of them that somebody also waits for to go.</summary>
    public int CountOfLoss { get; set; }

    /// <summary>Keys at which a waiting call has its turn.</summary>
    public int Turns { get; set; }

    /// <summary>The shard's.</summary>
    public Lock Lock { get; } = shardLock;

    public bool Has(byte[] name) => _queues.ContainsKey(name);

    /// <summary>Those who wait for a key.</summary>
    public WaitQueue QueueOf(byte[] name)
    {
        if (!_queues.TryGetValue(name, out WaitQueue? queue))
        {
            _queues.Add(name, queue = new WaitQueue(this, name));
        }

        return queue;
    }

    public void Forget(WaitQueue queue) => _queues.Remove(queue.Name);

    /// <summary>A key has changed: whoever waits for it gets a turn.</summary>
    /// <param name="name">The key.</param>
    /// <param name="type">What it holds now, or null when it is gone.</param>
    public void Offer(ReadOnlySpan<byte> name, KeyType? type)
    {
        if (_queues.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(name, out WaitQueue? queue))
        {
            queue.Offer(type);
        }
    }

    /// <summary>Keys were flushed: whoever waits for a key to go gets a turn, wherever the key was.</summary>
    /// <param name="isGone">Whether a key is among them.</param>
    public void OfferLoss(Predicate<byte[]> isGone)
    {
        foreach (byte[] name in _queues.Keys.ToArray())
        {
            if (isGone(name))
            {
                Offer(name, type: null);
            }
        }
    }

    /// <summary>All who wait look whether their keys are others now.</summary>
    public void Stir()
    {
        foreach (WaitQueue queue in _queues.Values)
        {
            queue.Stir();
        }
    }

    /// <summary>Puts a call aside when a call that waited for the key has its turn there.</summary>
    /// <returns>False when the call may run.</returns>
    public bool HoldBack(ReadOnlySpan<byte> name, IKeyWaiter call) =>
        Turns > 0 && _queues.TryGetValue(name.ToArray(), out WaitQueue? queue) && queue.HoldBack(call);
}
