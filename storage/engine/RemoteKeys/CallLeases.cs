using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;

namespace Marekvs.Storage.Engine;

/// <summary>The keys of a call that lie elsewhere: each needs a copy that is current, or an owner to get one from.</summary>
internal sealed class CallLeases(KeyspaceData data, CausalContext context, CallFootprint footprint, ColdNeeds needs, CallBlindWrites blind)
{
    /// <summary>Keys that the running command has opened and for which no owner answers; null for none.</summary>
    private List<KeyName>? _outOfReach;

    /// <summary>Another call begins.</summary>
    public void Begin() => _outOfReach = null;

    /// <summary>Notes a key that cannot be answered from here yet.</summary>
    public void Require(scoped in KeyIdentity used)
    {
        if (footprint.IsFollowing)
        {
            footprint.Add(used);
        }

        if (context.Presence.IsHere(used.Partition, used.Name, footprint.Token) || blind.TryOpen(used))
        {
            return;
        }

        var key = new KeyName(used.Partition, used.Name.ToArray());
        if (context.Presence.IsOutOfReach(used.Name))
        {
            (_outOfReach ??= []).Add(key);
        }
        else
        {
            needs.Add(key);
            needs.ForwardTo ??= footprint.CanForward && context.Presence.IsLarge(used.Name) ? used.Partition : null;
        }
    }

    /// <summary>Keys for which no owner answers may be written blindly. Who looks first, or leaves nothing in one, has
    /// taken it for what is here.</summary>
    public void EndCommand(CommandSpec command, CommandArgs args)
    {
        if (_outOfReach is not { } keys)
        {
            return;
        }

        _outOfReach = null;
        bool isBlind = command.Has(CommandFlags.Write) && command.Routing?.AppliesTo(args) != true &&
            keys.TrueForAll(key => data.ShardOf(key.Partition).Table.Find(data.HashOf(key.Name), key.Name) is
            { IsTouched: true, HasContent: true });
        if (!isBlind && needs.IsEmpty)
        {
            keys.ForEach(needs.Add);
            needs.IsOutOfReach = true;
        }
    }
}
