using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine;

namespace Marekvs.Cluster.Coordination;

/// <summary>Keeps a session's call within the role under which it runs on this node, and lets a handoff wait for it.</summary>
/// <remarks>A call enters before it checks that the node holds the role, and a handoff gives up the role before it looks for calls, so one
/// sees the other. The handoff pays for the memory barrier.</remarks>
internal sealed class CallGuard(CallTicket ticket)
{
    private const int Idle = -1;
    private const int Blocked = -2;
    private const int AnyPartition = int.MaxValue;
    private const int StripesKept = 256;

    /// <summary>A partition or one of the constants.</summary>
    private volatile int _state = Idle;
    private volatile int _entries;
    private List<int>? _keys;
    private KeyStripes? _counted;

    /// <summary>Whether a coordinated call is running or blocked here.</summary>
    public bool IsEntered => _state != Idle;

    /// <summary>The only partitions that the running script may use; null for all.</summary>
    public CallPartitions? Confinement { get; set; }

    /// <summary>Whether the last run of the script was rolled back because it used another partition.</summary>
    public bool HasEscaped { get; set; }

    /// <summary>Whether the call is a blocking command that has been woken.</summary>
    public bool IsBlocked => ticket.IsBlocked;

    /// <summary>The stripes of the call's keys, once <see cref="Use"/> has added them.</summary>
    public List<ushort> Stripes => field ??= [];

    /// <summary>Whether a coordinator lock has kept out the session's last call.</summary>
    public bool HasMetLock { get; set; }

    public void Enter(in CallPartitions partitions)
    {
        LeaveStripes();
        Stripes.Clear();
        Stripes.Capacity = Math.Min(Stripes.Capacity, StripesKept);
        _entries++;
        _state = partitions.IsSeveral ? AnyPartition : partitions[0];
    }

    /// <summary>Adds the keys that the call names or watches.</summary>
    public void Use(in Call call)
    {
        for (int i = 0; i < call.Count; i++)
        {
            foreach (int key in FindKeys(call[i].Command, call[i].Args))
            {
                Stripes.Add(KeyStripes.Of(call[i].Args[key]));
            }
        }

        if (call.Transaction is { } transaction)
        {
            Stripes.AddRange(transaction.Watches.Select(static watch => watch.Name)
                .Concat(transaction.Expected.Select(static key => key.Name))
                .Select(static name => KeyStripes.Of(StoredName.ForClients(name))));
        }
    }

    /// <summary>Counts the call in its stripes until it ends or blocks, unless one of them is locked.</summary>
    public bool TryEnter(KeyStripes counts) => (_counted = counts.TryEnter(Stripes) ? counts : null) is not null;

    /// <summary>The engine has parked the call. No handoff waits for a blocked call, which is routed again before it continues.</summary>
    public void Park()
    {
        if (IsEntered && ticket.IsBlocked)
        {
            _state = Blocked;
            LeaveStripes();
        }
    }

    public void Leave()
    {
        (_state, Confinement, HasEscaped) = (Idle, null, false);
        LeaveStripes();
    }

    /// <summary>Wakes the call if it is blocked or about to block; from any thread.</summary>
    public void Wake()
    {
        if (IsEntered)
        {
            ticket.RunAgain();
        }
    }

    /// <summary>Returns a test for the end of the call that is running on some partitions, or null if none is; from any thread.</summary>
    public Func<bool>? Watch(PartitionSet partitions)
    {
        int state = _state;
        int entries = _entries;
        return state == AnyPartition || (state >= 0 && partitions.Contains((ushort)state)) ? () => _state < 0 || _entries != entries : null;
    }

    /// <summary>Checks a command of the running script, and rolls the script back if it leaves its <see cref="Confinement"/>.</summary>
    public bool Admits(KeyspaceCall script, CommandSpec command, CommandArgs args)
    {
        if (Confinement is not { } allowed)
        {
            return true;
        }

        foreach (int key in FindKeys(command, args))
        {
            if (!allowed.Contains(KeyAddress.PartitionOf(args[key])))
            {
                script.TakeBackAll();
                HasEscaped = true;
                return false;
            }
        }

        return true;
    }

    private List<int> FindKeys(CommandSpec command, CommandArgs args)
    {
        (_keys ??= []).Clear();
        command.Keys.TryFind(args, _keys);
        return _keys;
    }

    private void LeaveStripes()
    {
        _counted?.Leave(Stripes);
        _counted = null;
    }
}
