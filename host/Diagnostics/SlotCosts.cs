using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Services;

namespace Marekvs.Host.Diagnostics;

/// <summary>What the calls on the keys of each slot have cost.</summary>
internal sealed class SlotCosts
{
    private readonly (long Nanoseconds, long RequestBytes, long ReplyBytes)[] _slots =
        new (long, long, long)[Limits.Slots];

    public CallCost this[int slot] => new(_slots[slot].Nanoseconds, _slots[slot].RequestBytes, _slots[slot].ReplyBytes);

    /// <summary>Shares a call out among its keys, which may lie in any slots.</summary>
    public void Add(CommandArgs args, List<int> keys, CallCost cost)
    {
        CallCost share = cost / keys.Count;
        foreach (int key in keys)
        {
            ushort slot = KeyAddress.SlotOf(args[key]);
            Interlocked.Add(ref _slots[slot].Nanoseconds, share.Nanoseconds);
            Interlocked.Add(ref _slots[slot].RequestBytes, share.RequestBytes);
            Interlocked.Add(ref _slots[slot].ReplyBytes, share.ReplyBytes);
        }
    }

    public void Reset() => Array.Clear(_slots);
}
