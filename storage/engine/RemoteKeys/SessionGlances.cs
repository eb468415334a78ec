using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>What a command does with keys at which a glance is enough.</summary>
internal enum GlanceUse : byte
{
    /// <summary>It needs copies.</summary>
    None,
    Read,
    Replace,
}

/// <summary>
/// The glances for a parked call and for the commands that its client has sent behind it, in their order. Each serves one
/// command, which had come before the owner was asked: so it needs no lease to be recent enough.
/// </summary>
internal sealed class SessionGlances(KeyspaceData data, CausalContext context, CallTicket ticket)
{
    private const string Strings = "string";

    private readonly List<KeyGlance> _glances = [];
    private readonly long? _mark = ticket.Token?.Mark;

    // Those of the running call lie between the two.
    private int _from;
    private int _to;
    private bool _hasFailed;

    public bool IsAsked { get; private set; }

    /// <summary>Whether the running call has had its glance.</summary>
    public bool ConcernCall => _to > _from;

    public static GlanceUse UseBy(CommandSpec command, CommandArgs args) => LikelyUseBy(command) switch
    {
        GlanceUse.Replace when !command.UseOf(args, 0).HasFlag(KeyUse.OW) || command.Routing?.AppliesTo(args) == true =>
            GlanceUse.None,
        var use => use,
    };

    /// <summary>The same, as far as the row tells.</summary>
    public static GlanceUse LikelyUseBy(CommandSpec command) =>
        command.Group != Strings || command.Keys.Finder is not null ||
        command.Has(CommandFlags.Blocking | CommandFlags.RunsCommands) ? GlanceUse.None
        : command.Has(CommandFlags.ReadOnly) ? (command.Keys.First == command.Keys.Last ? GlanceUse.Read : GlanceUse.None)
        : command.Keys.UseFinder is not null || (command.Routing is null && command.UseOf(0).HasFlag(KeyUse.OW)) ? GlanceUse.Replace
        : GlanceUse.None;

    /// <summary>Adds the keys of the parked call.</summary>
    public void AddOwn(IReadOnlyList<KeyName> keys, GlanceUse use)
    {
        for (; _to < keys.Count; _to++)
        {
            Add(keys[_to], use);
        }
    }

    public void Add(KeyName key, GlanceUse use) => _glances.Add(new KeyGlance(key, use == GlanceUse.Replace));

    /// <summary>Asks the owners, once; no lock is held.</summary>
    public void Ask()
    {
        if (!IsAsked)
        {
            IsAsked = true;
            context.Cluster.Leases!.ReadUncached(_glances, ticket.Token, Resume);
            FetchKeys();
        }
    }

    /// <summary>Finds what the running call may take a key for, if the store has nothing of it; the lock of its shard is held.
    /// </summary>
    /// <returns>False when it needs a copy.</returns>
    public bool TryTake(Shard shard, scoped in KeyIdentity key, GlanceUse use, long now, byte[] room, out RecordState state)
    {
        state = default;
        if (Find(key) is not { Record: { } record } glance)
        {
            return false;
        }

        state = record.IsEmpty ? default : RecordState.Read(record.Span, room);
        bool isGood = glance.Replaces == (use == GlanceUse.Replace) && ticket.Token?.Mark == _mark && state.Deadline > now &&
            (!glance.Replaces || glance.WritableThrough >= context.Clock.Last) && !KnowsMore(shard, key, glance.Applied, state);
        _hasFailed |= !isGood;
        return isGood;
    }

    /// <summary>Whether the running call has received a write permit for a key.</summary>
    public bool Permits(scoped in KeyIdentity key)
    {
        for (int i = _from; i < _to; i++)
        {
            if (_glances[i] is { Replaces: true, Record: not null } glance && key.Name.SequenceEqual(glance.Key.Name))
            {
                return glance.WritableThrough >= context.Clock.Last;
            }
        }

        return false;
    }

    /// <summary>Whether the commands to come will probably do without a copy of a key.</summary>
    public bool Spare(ReadOnlySpan<byte> name)
    {
        bool isAnswered = false;
        for (int i = _to; i < _glances.Count && !_hasFailed; i++)
        {
            if (name.SequenceEqual(_glances[i].Key.Name) && !(isAnswered = _glances[i].Record is not null))
            {
                break;
            }
        }

        return isAnswered;
    }

    /// <summary>A call has its answer.</summary>
    /// <returns>Whether glances are left for the next.</returns>
    public bool EndCall() => (_from = _to) < _glances.Count;

    /// <summary>Uses the time that the owners take: each command will look whether something of its key is here.</summary>
    private void FetchKeys()
    {
        var keys = new KeysAhead(data);
        foreach (KeyGlance glance in _glances)
        {
            keys.Add(glance.Key.Name);
        }

        keys.Fetch();
    }

    private KeyGlance? Find(scoped in KeyIdentity key)
    {
        for (int i = _from; i < _glances.Count; i++)
        {
            if (_glances[i].Key.Partition == key.Partition && key.Name.SequenceEqual(_glances[i].Key.Name))
            {
                _to = Math.Max(_to, i + 1);
                return _glances[i];
            }
        }

        return null;
    }

    /// <summary>Whether this node may know something of a key that its owner did not: only a join tells what comes of both.
    /// </summary>
    private bool KnowsMore(Shard shard, scoped in KeyIdentity key, Dot applied, in RecordState state) =>
        (shard.Has(key.Hash, key.Name) && shard.Table.Find(key.Hash, key.Name) is not { IsBlank: true, IsDirty: false }) ||
        applied.Origin != context.Origin || !context.Presence.HasOnlyCopies(key.Partition, applied.Stamp) ||
        (!context.Clears.IsEmpty && context.Clears.Filter(key.Partition, key.Name, state.ToCell(), isValue: true));

    private void Resume(bool mayRunHere)
    {
        if (ticket.Glances != this)
        {
            return;
        }

        if (mayRunHere)
        {
            ticket.ResumeHere();
        }
        else
        {
            ticket.Resume();
        }
    }
}
