using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.RedisCluster;

/// <summary>The cost of the calls on each slot's keys, while <c>cluster-slot-stats-enabled</c> is on.</summary>
internal sealed class SlotCosts : IKeyCostObserver
{
    private volatile (long Nanoseconds, long RequestBytes, long ReplyBytes)[]? _slots;

    public SlotCosts(IKeyCostFeed feed, IRuntimeConfig config) =>
        config.Changed += () => Switch(feed, isOn: config.Read("cluster-slot-stats-enabled") == "yes");

    public bool IsOn => _slots is not null;

    public CallCost this[int slot] =>
        _slots is { } slots ? new(slots[slot].Nanoseconds, slots[slot].RequestBytes, slots[slot].ReplyBytes) : default;

    /// <summary>Divides a call's cost among its keys, which may lie in any slots.</summary>
    public void Add(CommandArgs args, List<int> keys, CallCost cost)
    {
        if (_slots is not { } slots)
        {
            return;
        }

        CallCost share = cost / keys.Count;
        foreach (int key in keys)
        {
            ushort slot = KeyAddress.SlotOf(args[key]);
            Interlocked.Add(ref slots[slot].Nanoseconds, share.Nanoseconds);
            Interlocked.Add(ref slots[slot].RequestBytes, share.RequestBytes);
            Interlocked.Add(ref slots[slot].ReplyBytes, share.ReplyBytes);
        }
    }

    public void Reset() => _slots.AsSpan().Clear();

    private void Switch(IKeyCostFeed feed, bool isOn)
    {
        if (isOn && !IsOn)
        {
            _slots = new (long, long, long)[Limits.Slots];
            feed.Subscribe(this);
        }
        else if (!isOn && IsOn)
        {
            feed.Unsubscribe(this);
            _slots = null;
        }
    }
}
