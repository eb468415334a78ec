using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Tracking;

/// <summary>
/// Server-assisted client-side caching: remembers which connection has read what, and tells it when that changes. Reads
/// are noted, and changes told, while the key is entered, so a change is either seen by a read or told after it. A
/// key is told of once and then forgotten until it is read again.
/// </summary>
/// <remarks>https://redis.io/docs/latest/develop/reference/client-side-caching/</remarks>
public sealed class ClientTracking : IClientTracker, IInfoFields
{
    [ThreadStatic]
    private static List<int>? s_indexes;

    private readonly Lock _lock = new();
    private readonly IClientDirectory _clients;
    private readonly IMemoryBudget? _budget;
    private readonly TrackedKeys _keys;
    private readonly TrackedPrefixes _prefixes = new();
    private int _count;
    private long _keysMax;

    /// <summary>Creates a table without trackers.</summary>
    /// <param name="clients">All connections.</param>
    /// <param name="config">Has the size of the table.</param>
    /// <param name="budget">Limits its memory.</param>
    public ClientTracking(IClientDirectory clients, IRuntimeConfig config, IMemoryBudget? budget = null)
    {
        (_clients, _budget) = (clients, budget);
        _keys = new TrackedKeys(id => clients.Find(id) is not null);
        config.Changed += () =>
        {
            _keysMax = config.ReadNumber("tracking-table-max-keys");
            ForgetSome();
        };
    }

    public long? ReadField(string name) => name switch
    {
        "tracking_total_keys" => _keys.Count,
        "tracking_total_items" => _keys.Items,
        "tracking_total_prefixes" => _prefixes.All.Count,
        _ => null,
    };

    /// <summary>Tells a connection of changes from now on, or in another way.</summary>
    /// <param name="session">The connection.</param>
    /// <param name="mode">How; prefixes are added to those it has.</param>
    internal void Start(IClientSession session, TrackingMode mode)
    {
        lock (_lock)
        {
            TrackingMode? before = session.Tracking.Mode;
            SortedSet<byte[]> prefixes = new(before?.Prefixes ?? [], TrackedPrefixes.ByteOrder);
            foreach (byte[] prefix in mode.Prefixes)
            {
                prefixes.Add(prefix);
                _prefixes.Add(prefix, session);
            }

            session.Tracking.Mode = mode with { Prefixes = [.. prefixes] };
            session.Tracking.IsRedirectBroken = false;
            _clients.SetTracking(session, isOn: true);
            _count += before is null ? 1 : 0;
        }
    }

    /// <summary>Tells a connection nothing any more. Called by its own loop.</summary>
    /// <param name="session">The connection.</param>
    public void StopTracking(IClientSession session)
    {
        if (session.Tracking.Mode is not { } mode)
        {
            return;
        }

        lock (_lock)
        {
            foreach (byte[] prefix in mode.Prefixes)
            {
                _prefixes.Remove(prefix, session);
            }

            session.Tracking.Mode = null;
            session.Tracking.IsCachingGiven = false;
            session.Tracking.IsRedirectBroken = false;
            _clients.SetTracking(session, isOn: false);
            if (--_count == 0)
            {
                _keys.Clear();
            }
        }
    }

    /// <summary>Remembers what a connection has read.</summary>
    /// <param name="session">The connection.</param>
    /// <param name="command">What it ran.</param>
    /// <param name="args">With which arguments.</param>
    public void Remember(IClientSession session, CommandSpec command, CommandArgs args)
    {
        List<int> indexes = s_indexes ??= [];
        indexes.Clear();

        // Of a script those keys count that its commands read, not those that it names.
        if (!command.Has(CommandFlags.RunsCommands) && command.Keys.TryFind(args, indexes))
        {
            foreach (int index in indexes)
            {
                long before = _keys.Items;
                _keys.Add(args[index], session.Id);
                if (_keys.Items > before && !_clients.TryReserve(args[index].Length + Limits.ClientEntryBytes))
                {
                    // The heap is full: the table shrinks instead of growing.
                    ForgetDownTo(_keys.Count - 2);
                }
            }

            ForgetSome();
        }
    }

    /// <summary>Tells a connection to keep nothing of what another node has just read for it. No key is entered here while that
    /// happens, so a change could slip between the read and remembering it.</summary>
    /// <param name="session">The connection.</param>
    /// <param name="command">What ran there, unless a transaction did.</param>
    /// <param name="args">With which arguments.</param>
    public void InvalidateReadElsewhere(IClientSession session, CommandSpec command, CommandArgs args)
    {
        SortedSet<byte[]> keys = new(TrackedPrefixes.ByteOrder);
        AddRead(command, args);
        ICommandBatch transaction = _clients.TransactionOf(session);
        for (int i = 0; session.InTransaction && i < transaction.Count; i++)
        {
            AddRead(transaction.CommandAt(i), transaction.ArgsAt(i));
        }

        foreach (byte[] key in keys)
        {
            Send(session, session.Tracking.Mode!, Encode(key));
        }

        void AddRead(CommandSpec reader, CommandArgs its)
        {
            List<int> indexes = s_indexes ??= [];
            indexes.Clear();
            if (reader.Has(CommandFlags.ReadOnly | CommandFlags.RunsCommands) && reader.Keys.TryFind(its, indexes))
            {
                foreach (int index in indexes)
                {
                    keys.Add(its[index].ToArray());
                }
            }
        }
    }

    /// <summary>Forgets keys until no more are remembered than may be; their readers are told as if they had changed.
    /// </summary>
    private void ForgetSome()
    {
        long most = _keysMax;
        ForgetDownTo(most > 0 ? most : long.MaxValue);
    }

    private void ForgetDownTo(long most)
    {
        while ((_keys.Count > most || _keys.Bytes > _budget?.HeapBytes / Limits.TrackingHeapShare) && _keys.TakeAny(out byte[] key) is { } readers)
        {
            Invalidate(key, readers, by: null);
        }
    }

    /// <inheritdoc/>
    /// <remarks>As in Redis a key is told of by its name alone, whatever its database.</remarks>
    public void Changed(ISession? by, IReadOnlyList<byte[]> names)
    {
        if (names.Any(static name => StoredName.IsMarked(name)))
        {
            names = [.. names.Select(static name => StoredName.ForClients(name).ToArray())];
        }

        foreach (byte[] name in names)
        {
            if (_keys.Take(name) is { } readers)
            {
                Invalidate(name, readers, by);
            }
        }

        foreach (TrackedPrefix tracked in _prefixes.All)
        {
            Broadcast(tracked, by, names);
        }
    }

    /// <inheritdoc/>
    public void Flushed(ISession? by)
    {
        foreach (IClientSession session in _clients.All)
        {
            if (session.Tracking.Mode is { } mode)
            {
                Send(session, mode, session.ProtocolVersion >= 3 ? "_\r\n"u8 : "$-1\r\n"u8);
            }
        }

        _keys.Clear();
    }

    private void Invalidate(byte[] key, KeyReaders readers, ISession? by)
    {
        ReadOnlySpan<byte> keys = Encode(key);
        foreach (long id in readers.Ids)
        {
            if (_clients.Find(id) is { Tracking.Mode: { IsBroadcast: false } mode } session &&
                !(mode.IsNoLoop && session == by))
            {
                Send(session, mode, keys);
            }
        }
    }

    private void Broadcast(TrackedPrefix tracked, ISession? by, IReadOnlyList<byte[]> names)
    {
        SortedSet<byte[]> changed = new(names.Where(name => name.AsSpan().StartsWith(tracked.Prefix)), TrackedPrefixes.ByteOrder);
        if (changed.Count == 0)
        {
            return;
        }

        ReadOnlySpan<byte> keys = Encode([.. changed]);
        foreach (IClientSession session in tracked.Sessions)
        {
            if (session.Tracking.Mode is { IsBroadcast: true } mode && !(mode.IsNoLoop && session == by))
            {
                Send(session, mode, keys);
            }
        }
    }

    /// <summary>Pushes an invalidation, to the connection itself or to the one it has named. Without RESP3 only a named
    /// connection that listens to channels can get one, as a message of <c>__redis__:invalidate</c>.</summary>
    private void Send(IClientSession session, TrackingMode mode, ReadOnlySpan<byte> keys)
    {
        IClientSession? target = mode.Redirect == 0 ? session : _clients.Find(mode.Redirect);
        var push = new RespWriter(64 + keys.Length) { ProtocolVersion = (target ?? session).ProtocolVersion };
        if (target is null)
        {
            session.Tracking.IsRedirectBroken = true;
            push.Push(2);
            push.Bulk("tracking-redir-broken"u8);
            push.Integer(mode.Redirect);
            target = push.ProtocolVersion >= 3 ? session : null;
        }
        else if (push.ProtocolVersion >= 3)
        {
            push.Push(2);
            push.Bulk("invalidate"u8);
            push.Raw(keys);
        }
        else
        {
            push.Push(3);
            push.Bulk("message"u8);
            push.Bulk("__redis__:invalidate"u8);
            push.Raw(keys);
            target = mode.Redirect != 0 && target.IsSubscribed ? target : null;
        }

        target?.Push(push.Written);
    }

    private static ReadOnlySpan<byte> Encode(params ReadOnlySpan<byte[]> keys)
    {
        var writer = new RespWriter(256);
        writer.Array(keys.Length);
        foreach (byte[] key in keys)
        {
            writer.Bulk(key);
        }

        return writer.Written;
    }
}
