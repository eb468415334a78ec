using Marekvs.Abstractions.Records;

namespace Marekvs.Storage.Engine;

/// <summary>
/// The calls that wait for one key, in the order in which they began to. When the key changes they run again one after
/// the other, as long as there is something for them. Until the last has had its turn all other calls on the key are held
/// back, so that nobody who came later takes what is theirs.
/// </summary>
/// <remarks>A call keeps its turn while its data is read from disk. Once a call has found nothing, those with the same
/// <see cref="WaitCondition"/> are skipped until the key changes again.</remarks>
internal sealed class WaitQueue(KeyWaiters shard, byte[] name)
{
    private readonly LinkedList<IKeyWaiter> _waiting = [];
    private readonly List<IKeyWaiter> _heldBack = [];

    // Conditions that the key's current value does not meet, each with the time at which it may.
    private Dictionary<object, long>? _unmet;
    private IKeyWaiter? _turn;
    private KeyType? _type;
    private bool _hasChanged;
    private int _awaitLoss;

    public byte[] Name { get; } = name;

    /// <summary>Guards the queue.</summary>
    public Lock Lock => shard.Lock;

    /// <summary>Lines a call up. One that had its turn and found nothing comes back to its place.</summary>
    public void Add(IKeyWaiter call)
    {
        LinkedListNode<IKeyWaiter>? before = _waiting.Last;
        while (before is not null && before.Value.Arrival > call.Arrival)
        {
            before = before.Previous;
        }

        if (before is null)
        {
            _waiting.AddFirst(call);
        }
        else
        {
            _waiting.AddAfter(before, call);
        }

        CountLoss(call, 1);
        if (ReferenceEquals(_turn, call) && call.Condition is { } condition)
        {
            (_unmet ??= [])[condition.Identity] = condition.RetryAt;
        }
    }

    public void Remove(IKeyWaiter call)
    {
        if (_waiting.Remove(call))
        {
            CountLoss(call, -1);
        }

        ForgetIfUnused();
    }

    /// <summary>The key has changed.</summary>
    /// <param name="type">What it holds now, or null when it is gone.</param>
    public void Offer(KeyType? type)
    {
        _type = type;
        _unmet?.Clear();
        _hasChanged = _turn is not null;
        if (_turn is null)
        {
            GiveTurn(arrivedAfter: 0);
        }
    }

    /// <summary>All calls run again, whatever has become of the key.</summary>
    public void Stir()
    {
        foreach (IKeyWaiter call in _waiting)
        {
            call.RunAgain();
        }
    }

    /// <summary>Puts a call aside while another has its turn.</summary>
    /// <returns>False when the call may run.</returns>
    public bool HoldBack(IKeyWaiter call)
    {
        if (_turn is null || ReferenceEquals(_turn, call))
        {
            return false;
        }

        call.Park();
        _heldBack.Add(call);
        return true;
    }

    /// <summary>Passes the turn to the next call. The lock is held or free.</summary>
    public void EndTurn(IKeyWaiter call)
    {
        lock (Lock)
        {
            _turn = null;
            shard.Turns--;
            GiveTurn(call.Arrival);
        }
    }

    private void GiveTurn(long arrivedAfter)
    {
        foreach (IKeyWaiter call in _waiting)
        {
            if (call.Arrival > arrivedAfter && call.AwaitsKeyOf(_type) && !IsUnmet(call.Condition) && call.TryTakeTurn(this))
            {
                _turn = call;
                shard.Turns++;
                return;
            }
        }

        // Only at the end of a pass: starting over after each served call would be quadratic.
        if (_hasChanged)
        {
            _hasChanged = false;
            GiveTurn(arrivedAfter: 0);
            return;
        }

        foreach (IKeyWaiter call in _heldBack)
        {
            call.Resume();
        }

        _heldBack.Clear();
        ForgetIfUnused();
    }

    /// <summary>Whether a call can be skipped. One whose timer is set too late has to run to set it again.</summary>
    private bool IsUnmet(WaitCondition? condition) =>
        condition is not null && _unmet is not null && _unmet.TryGetValue(condition.Identity, out long until) && condition.RetryAt <= until;

    private void CountLoss(IKeyWaiter call, int change)
    {
        if (call.AwaitsOtherType)
        {
            int before = _awaitLoss;
            _awaitLoss += change;
            shard.CountOfLoss += Math.Min(_awaitLoss, 1) - Math.Min(before, 1);
        }
    }

    private void ForgetIfUnused()
    {
        if (_waiting.Count == 0 && _turn is null)
        {
            shard.Forget(this);
        }
    }
}
