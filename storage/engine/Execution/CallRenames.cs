using Marekvs.Abstractions;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Causality;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Execution;

/// <summary>Decides whether a call in a cluster moves a key instead of copying it, and writes the <see cref="ClusterRename"/>.</summary>
internal sealed class CallRenames(
    KeyspaceCall call, KeyspaceData data, CausalContext context, CallDeltas deltas, CallEffects effects, ColdNeeds needs, RenamedTombstones tombstones)
{
    private static readonly Refused OutOfOrder = new([.. "TRYAGAIN this node has to catch up before it can change this large string"u8]);

    private CallTicket? _ticket;
    private bool _runsCommands;

    public required Func<bool> HasFlushed { private get; init; }

    /// <summary>Opens a key for writing.</summary>
    public required Func<Key, KeyEntry> ForWrite { private get; init; }

    /// <summary>Another call begins.</summary>
    public void Begin(CallTicket? ticket, bool runsCommands) => (_ticket, _runsCommands) = (ticket, runsCommands);

    /// <summary>See <see cref="Key.TryRename"/>. The destination's entry is null if it has none yet.</summary>
    public bool TryRename(Key source, KeyEntry from, Key destination, KeyEntry? to)
    {
        if (!CanMove(from, call.StoredNameOf(destination), to))
        {
            return false;
        }

        foreach (RecordKind kind in RenewedKinds(from).TakeWhile(_ => needs.IsEmpty))
        {
            Renew(source, kind);
        }

        if (TryAnnounce(from))
        {
            ulong replaced = DigestAtStart(to);
            Move(from, ForWrite(destination), replaced);
        }

        return true;
    }

    /// <summary>Renames a large value to its own name. It is this node's write from then on, and the key's only one.</summary>
    /// <returns>False if the value has to be written whole.</returns>
    public bool TryTakeOver(KeyEntry entry)
    {
        if (context.Cluster.IsAlone)
        {
            return false;
        }

        if (!CanMove(entry, entry.Name, entry))
        {
            // A master does not repeat its commands.
            bool isRefused = !LargeKeyLimits.MayLoadWhole(entry.Value, data.Memory.BytesMax) && !call.IsOfMaster &&
                context.Presence.IsHeld(entry.Partition) && !deltas.IsTidy(entry);
            needs.Obstacle ??= isRefused ? OutOfOrder : null;
            return isRefused;
        }

        if (TryAnnounce(entry))
        {
            Move(entry, entry, DigestAtStart(entry));
        }

        return true;
    }

    /// <summary>Has the call run again, and copy the keys that it has moved.</summary>
    public void CopyInstead()
    {
        _ticket!.CopiesRenamedKeys = true;
        needs.Obstacle ??= data.Moves;
    }

    private static void Renew(Key key, RecordKind kind)
    {
        if (key.TryGet(kind, default, out ElementValue value))
        {
            kind.Copy!(key, default, value.Payload.ToArray(), key);
        }
    }

    private IEnumerable<RecordKind> RenewedKinds(KeyEntry entry) =>
        data.Types.ElementKinds.Where(kind => kind is { IsRenewed: true, Copy: not null } && entry.Elements?.CountOf(kind.Tag) > 0);

    /// <returns>True also if the call has to run again first.</returns>
    private bool CanMove(KeyEntry source, byte[] name, KeyEntry? replaced)
    {
        if (_ticket is not { CopiesRenamedKeys: false } ticket || HasFlushed() || !context.Presence.IsHeld(source.Partition) ||
            !ClusterRename.CanMove(data, source, name, _runsCommands) || !ClusterRename.CanDelete(source, context.Origin))
        {
            return false;
        }

        // A range sweep goes by name, and would remove elements that have moved in. Nor may this call start one there.
        needs.Obstacle ??= data.RangeSweeps.Find(name);
        if (replaced is { IsTouched: true, Elements: not null } && !ticket.AvoidsRangeTombstones)
        {
            ticket.AvoidsRangeTombstones = true;
            needs.Obstacle ??= data.Moves;
        }

        NeedTombstones(source);
        NeedTombstones(replaced);

        // Peers check the keys as they were before the call, and would not know of the counters that it has reset.
        return !needs.IsEmpty || (ClusterRename.CanDelete(replaced, context.Origin) && deltas.IsTidy(source) &&
            ClusterRename.AreReady(data, tombstones, source.Name, name, context.AppliedWith(source.Partition, deltas.Dot), context.Origin) &&
            !effects.Tombstones.Exists(record => (record.Entry == source || record.Entry == replaced) &&
                (!tombstones.IsOfCollection(record.Suffix) || record.Entry.Elements is { HasCounters: true })));
    }

    private void NeedTombstones(KeyEntry? key)
    {
        if (key?.Elements is not { IsPaged: true } elements)
        {
            return;
        }

        foreach ((_, byte[] suffix) in data.Tombstones.Of(key))
        {
            if (tombstones.IsOfCollection(suffix) && suffix[0] != StorageKeys.RegisterTag && !elements.Knows(suffix))
            {
                needs.Add(new ColdElement(key, elements, elements.Generation, suffix));
            }
        }
    }

    private bool TryAnnounce(KeyEntry source)
    {
        if (needs.IsEmpty && !data.Moves.TryAddReplicated(source.Partition, isOfPeer: false))
        {
            needs.Obstacle = data.Moves;
        }

        return needs.IsEmpty;
    }

    private void Move(KeyEntry from, KeyEntry to, ulong replaced)
    {
        Collection? moved = from.Value.IsVisible ? null : from.Elements;
        call.OnTakeBack(moved is null ? () => needs.RetargetValues(to, from) : () => needs.Retarget(moved, from));
        ClusterRename.Apply(data, tombstones, effects, deltas.Rename(from, to, DigestAtStart(from), replaced), from, to);
    }

    /// <summary>The digest that a key had before the call, which is when a peer compares it.</summary>
    private ulong DigestAtStart(KeyEntry? entry)
    {
        if (effects.Renames.Find(rename => rename.Source == entry || rename.Destination == entry) is { } earlier)
        {
            return earlier.Source == entry ? earlier.Record.SourceDigest : earlier.Record.DestinationDigest;
        }

        ulong digest = entry is null ? 0 : effects.DigestOf(entry);
        for (int i = 0; entry is { IsTouched: true } && i < effects.Steps.Count; i++)
        {
            digest ^= effects.Steps[i].Entry == entry ? effects.Steps[i].Change : 0;
        }

        return digest;
    }

    private sealed record Refused(byte[]? Refusal) : ICallObstacle
    {
        public void Park(IKeyWaiter call) => throw new InvariantException("a refused call does not wait");
    }
}
