using System.Collections.Concurrent;
using System.Globalization;
using Marekvs.Abstractions.Cluster;
using Marekvs.Simulation.Tests.Reads;

namespace Marekvs.Simulation.Tests.Ownership;

/// <summary>Commands of clients at any node, several at a time, and what must be there in the end: elements that were added
/// and never removed, counters that are the sums of all increments, the last word on keys that one node writes. What all
/// owners had once is never answered with nil. What a loss of power or a flush may have taken is left open.</summary>
internal sealed class MovingWorkload(MovingCluster cluster, Random random)
{
    private const int KeysOfKind = 4;
    private const int Clients = 8;
    private const int FloodWrites = 60;

    private static readonly Kind[] Kinds =
    [
        new("set", (key, element) => ["SADD", key, element], (key, element) => ["SREM", key, element], key => ["SMEMBERS", key]),
        new("hash", (key, element) => ["HSET", key, element, "1"], (key, element) => ["HDEL", key, element], key => ["HKEYS", key]),
        new("zset", (key, element) => ["ZADD", key, "1", element], (key, element) => ["ZREM", key, element], key => ["ZRANGE", key, "0", "-1"]),
        new("list", (key, element) => ["RPUSH", key, element], (key, element) => ["LREM", key, "0", element], key => ["LRANGE", key, "0", "-1"]),
    ];

    /// <summary>To find a key in one of few partitions takes time, and all runs have the same.</summary>
    private static readonly ConcurrentDictionary<(string Name, PartitionSet Partitions), string> FirstKeys = [];

    private readonly Dictionary<string, Collection> _collections = [];
    private readonly Dictionary<string, (long Least, long Most)> _counts = [];
    private readonly Dictionary<string, string?> _registers = [];
    private readonly List<string> _texts = [];
    private readonly List<Call> _calls = [];
    private readonly List<string> _gone = [];
    private readonly HashSet<string> _retired = [];
    private readonly List<(SimulatedNode Node, long Position, Action Doubt)> _unsynced = [];
    private Dictionary<SimulatedNode, int> _settledLives = [];
    private int _settledTexts;
    private int _flushes;
    private long _lastDeadline;
    private long _written;

    /// <summary>Keys that were written once, with their names for values.</summary>
    public IReadOnlyList<string> Texts => _texts;

    /// <summary>How much later than by the time of day a key may end, since a clock was set.</summary>
    public long DeadlineSlack { get; set; }

    /// <summary>Whether no node takes a key for absent because its owners are.</summary>
    private bool IsStrict => cluster.Options.Ownership.AwaitsOwners;

    /// <summary>Clients send commands for a while.</summary>
    public void Write(long milliseconds)
    {
        for (long until = cluster.Now + milliseconds; cluster.Now < until; cluster.Step())
        {
            for (int passed = 0; passed < cluster.StepMilliseconds; passed += 15)
            {
                if (GoOn() < Clients && random.Next(2) == 0 && cluster.Active.ToArray() is { Length: > 0 } active)
                {
                    Begin(active[random.Next(active.Length)]);
                }
            }
        }
    }

    /// <summary>One client writes faster than nodes copy.</summary>
    public void Flood(SimulatedNode node, int left = FloodWrites)
    {
        if (left > 0)
        {
            Send(node, ["SET", KeyOf($"flood{left % KeysOfKind}"), Unique().PadLeft(4000)], _ => Flood(node, left - 1));
        }
    }

    /// <summary>What a node has written since its last sync may have reached others, or not.</summary>
    public void LosePower(SimulatedNode node, long backAfter)
    {
        _unsynced.FindAll(write => write.Node == node && write.Position > node.Replica.Journal.Synced).ForEach(write => write.Doubt());
        _unsynced.RemoveAll(write => write.Node == node);
        cluster.Kill(node, backAfter, losesPower: true);
    }

    /// <summary>What all owners had must go, and what is written afterwards must stay.</summary>
    public void Flush(SimulatedNode node) => Send(node, ["FLUSHALL"], _ =>
    {
        node.Sync();
        _gone.AddRange(_texts.Take(IsStrict && KnowsWhatIsSettled(node) ? _settledTexts : 0));
        _texts.Clear();
        _registers.Clear();
        _retired.UnionWith(_counts.Keys);
        _collections.Values.ToList().ForEach(collection => collection.Doubt([.. collection.Elements]));
        (_settledTexts, _flushes) = (0, _flushes + 1);
    });

    /// <summary>Everything works again, and comes to rest.</summary>
    /// <param name="withCopies">Whether copies of single keys may be left.</param>
    public void Settle(bool withCopies = false)
    {
        cluster.Heal();
        cluster.Await(() => GoOn() == 0, () => $"{_calls[0].Node} does not answer {string.Join(' ', _calls[0].Command)}");
        cluster.Settle(withCopies);
        cluster.Active.ToList().ForEach(node => node.Sync());
        _unsynced.Clear();
        _settledTexts = _texts.Count;
        _settledLives = cluster.Active.ToDictionary(node => node, node => node.Life);
    }

    /// <summary>Compares what every node shows with what must be there.</summary>
    public void Check()
    {
        cluster.Await(() => cluster.Active.All(node => ClockOf(node) > _lastDeadline + DeadlineSlack));
        foreach (SimulatedNode node in cluster.Active)
        {
            foreach ((string key, Collection collection) in _collections)
            {
                Send(node, collection.Kind.List(key), reply => collection.Check(reply.Texts, $"{node}: {key}"), mayFail: false);
            }

            foreach ((string key, (long least, long most)) in _counts.ExceptBy(_retired, of => of.Key))
            {
                Send(node, ["GET", key], reply => Assert.IsInRange(
                    least, most, long.Parse(reply.Text ?? "0", CultureInfo.InvariantCulture), $"{node}: {key}"), mayFail: false);
            }

            foreach ((string key, string? value) in _registers.ExceptBy(_retired, of => of.Key).Select(of => (of.Key, of.Value))
                .Concat(_texts.Select(key => (key, (string?)key))).Concat(_gone.Select(key => (key, (string?)null))))
            {
                Send(node, ["GET", key], reply => Assert.AreEqual(value, reply.Text, $"{node}: {key}"), mayFail: false);
            }
        }

        cluster.Await(() => GoOn() == 0);
    }

    private static long ClockOf(SimulatedNode node) => node.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>How far others have written in partitions that it does not hold, a node remembers in checkpoints only. After a crash
    /// it has to hear that from a peer again.</summary>
    private bool KnowsWhatIsSettled(SimulatedNode node) => node.Replica.Holdings.Held.Count > 0 &&
        (_settledLives.GetValueOrDefault(node, -1) == node.Life || node.Replicator.Sessions.Any(session => session.HasReported));

    private void Begin(SimulatedNode node)
    {
        int number = random.Next(KeysOfKind);
        Kind kind = Kinds[random.Next(Kinds.Length)];
        string key = KeyOf($"{kind.Name}{number}");
        _collections.TryAdd(key, new Collection(kind));
        switch (random.Next(100))
        {
            case < 10 when cluster.Options.LargeKeyRecords is not null:
                Rename(node, kind, $"{{{key}}}{Unique()}");
                break;
            case < 25:
                string element = "e" + Unique();
                Change(node, kind.Add(key, element), _ => _collections[key].Elements.Add(element), () => _collections[key].Doubt([element]));
                break;
            case < 40:
                Send(node, kind.List(key), reply => Remove(node, key, reply.Texts));
                break;
            case < 60:
                Count(node, KeyOf($"count{number}"), random.Next(1, 10));
                break;
            case < 66:
                Expire(node, KeyOf("brief" + Unique()));
                break;
            case < 80:
                Replace(node, KeyOf($"{node}register{number}"));
                break;
            case < 90 when _settledTexts > 0:
                string settled = _texts[random.Next(_settledTexts)];
                Send(node, ["GET", settled], reply =>
                    Assert.IsTrue(reply.Text == settled || !IsStrict || !_texts.Contains(settled), $"{node} denies {settled}"));
                break;
            default:
                string text = KeyOf("text" + Unique());
                Change(node, ["SET", text, text], _ => _texts.Add(text), () => _texts.Remove(text));
                break;
        }
    }

    private void Remove(SimulatedNode node, string key, string[] shown)
    {
        Collection collection = _collections[key];
        if (shown.Length > 0 && random.Next(10) > 0)
        {
            string element = shown[random.Next(shown.Length)];
            Change(node, collection.Kind.Remove(key, element), reply => collection.Remove(reply.Number == 1 ? [element] : []),
                () => collection.Doubt([element]));
        }
        else if (shown.Length > 0)
        {
            Change(node, ["DEL", key], _ =>
            {
                // What the node has not shown may have come meanwhile, and is gone then too.
                collection.Remove(shown);
                collection.Doubt([.. collection.Elements]);
            }, () => collection.Doubt(shown));
        }
    }

    /// <summary>A new collection is renamed, at times while another node adds to it.</summary>
    private void Rename(SimulatedNode node, Kind kind, string source)
    {
        string destination = source + "'";
        (Collection from, Collection to) = (_collections[source] = new(kind), _collections[destination] = new(kind));
        (string[] elements, int flushes, bool isDoubted) = (["a", "b", "c"], _flushes, false);
        void doubt(string[] some) => Array.ForEach([from, to], collection => collection.Doubt(some));
        void doubtAll()
        {
            isDoubted = true;
            doubt(elements);
        }

        void renamed(ReplyText reply)
        {
            // While owners are absent, the source may seem to be.
            if (!reply.IsError && IsStrict && !isDoubted && flushes == _flushes)
            {
                from.Remove(elements);
                to.Elements.UnionWith(elements);
            }
        }

        void add(int next)
        {
            if (next < elements.Length)
            {
                Change(node, kind.Add(source, elements[next]), _ => add(next + 1), doubtAll);
                return;
            }

            if (cluster.Active.ElementAtOrDefault(random.Next(8)) is { } other)
            {
                Send(other, kind.Add(source, "late"), static _ => { });
            }

            Change(node, ["RENAME", source, destination], renamed, doubtAll);
        }

        doubt([.. elements, "late"]);
        add(0);
    }

    private void Count(SimulatedNode node, string key, long amount)
    {
        void add(long least, long most) => _counts[key] = (_counts[key].Least + least, _counts[key].Most + most);
        _counts.TryAdd(key, default);
        Change(node, ["INCRBY", key, $"{amount}"], _ => add(amount, amount), () => add(-amount, 0));
    }

    /// <summary>A key gets a short life, which some node may make endless in time.</summary>
    private void Expire(SimulatedNode node, string key)
    {
        long deadline = Math.Max(ClockOf(node), node.Keyspace.Clock.Last.UnixMilliseconds) + random.Next(50, 2000);
        int flushes = _flushes;
        bool isDoubted = false;
        _lastDeadline = Math.Max(_lastDeadline, deadline);
        void doubt()
        {
            isDoubted = true;
            _texts.Remove(key);
        }

        void persisted(ReplyText reply)
        {
            if (reply.Number == 1 && _gone.Remove(key) && !isDoubted && flushes == _flushes)
            {
                _texts.Add(key);
            }
        }

        Change(node, ["SET", key, key, "PXAT", $"{deadline}"], _ =>
        {
            _gone.Add(key);
            if (cluster.Active.ElementAtOrDefault(random.Next(8)) is { } other)
            {
                Change(other, ["PERSIST", key], persisted, doubt);
            }
        }, doubt);
    }

    /// <summary>Sets or deletes a key that only this node writes.</summary>
    private void Replace(SimulatedNode node, string key)
    {
        string? value = random.Next(2) == 0 ? null : "v" + Unique();
        Change(node, value is null ? ["DEL", key] : ["SET", key, value], _ =>
        {
            _registers[key] = value;
            bool isBlindDelete = value is null && !node.Keyspace.Context.Cluster.LocksWrites;
            if ((!IsStrict || isBlindDelete) && cluster.Of(node).WasWiped)
            {
                // Neither it nor anybody in reach may know what it wrote before.
                _registers.Remove(key);
            }
        }, () => _retired.Add(key));
    }

    private string Unique() => (++_written).ToString(CultureInfo.InvariantCulture);

    /// <summary>A key of which nothing is certain any more is followed by another.</summary>
    private string KeyOf(string name)
    {
        string key = FirstKeys.GetOrAdd((name, cluster.Options.Ownership.Partitions), _ => cluster.Keys(name).First());
        return _retired.Contains(key) ? KeyOf(name + "+") : key;
    }

    /// <summary>Sends a write, and remembers what is in doubt if its node loses it.</summary>
    private void Change(SimulatedNode node, string[] command, Action<ReplyText> answered, Action doubt) => Send(node, command, reply =>
    {
        _unsynced.Add((node, node.Replica.Journal.End.Position, doubt));
        answered(reply);
    });

    private void Send(SimulatedNode node, string[] command, Action<ReplyText> answered, bool mayFail = true)
    {
        var call = new Call(node, node.Life, command, new SteppedClient(node).SendWords(command), answered, mayFail);
        if (!TryEnd(call))
        {
            _calls.Add(call);
        }
    }

    /// <returns>How many calls still wait.</returns>
    private int GoOn()
    {
        foreach (Call call in _calls.ToArray().Where(call => !call.Node.IsUp || call.Node.Life != call.Life || TryEnd(call)))
        {
            _calls.Remove(call);
        }

        return _calls.Count;
    }

    private bool TryEnd(Call call)
    {
        if (!call.Client.GoOn())
        {
            return false;
        }

        ReplyText reply = call.Client.Reply!;
        string text = reply.Text ?? $"[{string.Join(' ', reply.Texts)}]";
        string line = $"{call.Node} {string.Join(' ', call.Command.Select(word => word.Trim()))} -> {text}";
        cluster.Trace(line);
        if (!call.MayFail || text.Split(' ')[0] is not ("-CLUSTERDOWN" or "-TRYAGAIN"))
        {
            Assert.IsFalse(reply.IsError && text != "-ERR no such key", line);
            call.Answered(reply);
        }

        return true;
    }

    private sealed record Call(
        SimulatedNode Node, int Life, string[] Command, SteppedClient Client, Action<ReplyText> Answered, bool MayFail);

    /// <summary>A type of collection.</summary>
    private sealed record Kind(
        string Name, Func<string, string, string[]> Add, Func<string, string, string[]> Remove, Func<string, string[]> List);

    private sealed class Collection(Kind kind)
    {
        public Kind Kind => kind;

        /// <summary>What must be there.</summary>
        public HashSet<string> Elements { get; } = [];

        /// <summary>What may be there.</summary>
        public HashSet<string> Doubtful { get; } = [];

        public void Remove(string[] elements)
        {
            Elements.ExceptWith(elements);
            Doubtful.ExceptWith(elements);
        }

        public void Doubt(string[] elements)
        {
            Elements.ExceptWith(elements);
            Doubtful.UnionWith(elements);
        }

        public void Check(string[] found, string where)
        {
            string lost = string.Join(',', Elements.Except(found));
            string back = string.Join(',', found.Except(Elements).Except(Doubtful));
            Assert.IsTrue(lost + back is "", $"{where} has lost [{lost}] and got back [{back}]");
        }
    }
}
