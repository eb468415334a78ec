using System.Globalization;
using Marekvs.Simulation.Tests.Reads;

namespace Marekvs.Simulation.Tests.Ownership;

/// <summary>Commands of clients at any node, several at a time, and what must be there in the end: elements that were added
/// and never removed, counters that are the sums of all increments, the last word on keys that one node writes. What all
/// owners had once is never answered with nil.</summary>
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

    private readonly Dictionary<string, Collection> _collections = [];
    private readonly Dictionary<string, long> _counts = [];
    private readonly Dictionary<string, string?> _registers = [];
    private readonly Dictionary<string, string> _names = [];
    private readonly List<string> _texts = [];
    private readonly List<Call> _calls = [];
    private int _settledTexts;
    private long _written;

    /// <summary>Keys that were written once, with their names for values.</summary>
    public IReadOnlyList<string> Texts => _texts;

    /// <summary>Whether no node takes a key for absent because its owners are.</summary>
    private bool IsStrict => cluster.Options.Ownership.AwaitsOwners && !cluster.HasSecondFounder;

    /// <summary>Clients send commands for a while.</summary>
    public void Write(long milliseconds)
    {
        for (long until = cluster.Now + milliseconds; cluster.Now < until; cluster.Step())
        {
            if (GoOn() < Clients && random.Next(2) == 0 && cluster.Active.ToArray() is { Length: > 0 } active)
            {
                Begin(active[random.Next(active.Length)]);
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

    /// <summary>Everything works again, and comes to rest.</summary>
    public void Settle()
    {
        cluster.Heal();
        cluster.Await(() => GoOn() == 0, () => $"{_calls[0].Node} does not answer {string.Join(' ', _calls[0].Command)}");
        cluster.Settle();
        _settledTexts = _texts.Count;
    }

    /// <summary>Compares what every node shows with what must be there.</summary>
    public void Check()
    {
        foreach (SimulatedNode node in cluster.Active)
        {
            foreach ((string key, Collection collection) in _collections)
            {
                Send(node, collection.Kind.List(key), reply => collection.Check(reply.Texts, $"{node}: {key}"), mayFail: false);
            }

            foreach ((string key, string? value) in _counts.Select(of => (of.Key, (string?)$"{of.Value}"))
                .Concat(_registers.Select(of => (of.Key, of.Value))).Concat(_texts.Select(key => (key, (string?)key))))
            {
                Send(node, ["GET", key], reply => Assert.AreEqual(value, reply.Text, $"{node}: {key}"), mayFail: false);
            }
        }

        cluster.Await(() => GoOn() == 0);
    }

    private void Begin(SimulatedNode node)
    {
        int number = random.Next(KeysOfKind);
        Kind kind = Kinds[random.Next(Kinds.Length)];
        string key = KeyOf($"{kind.Name}{number}");
        _collections.TryAdd(key, new Collection(kind));
        switch (random.Next(100))
        {
            case < 25:
                string element = "e" + Unique();
                Send(node, kind.Add(key, element), _ => _collections[key].Elements.Add(element));
                break;
            case < 40:
                Send(node, kind.List(key), reply => Remove(node, key, reply.Texts));
                break;
            case < 60:
                Count(node, KeyOf($"count{number}"), random.Next(1, 10));
                break;
            case < 80:
                Replace(node, KeyOf($"{node}register{number}"));
                break;
            case < 90 when _settledTexts > 0:
                string settled = _texts[random.Next(_settledTexts)];
                Send(node, ["GET", settled], reply => Assert.IsTrue(reply.Text == settled || !IsStrict, $"{node} denies {settled}"));
                break;
            default:
                string text = KeyOf("text" + Unique());
                Send(node, ["SET", text, text], _ => _texts.Add(text));
                break;
        }
    }

    private void Remove(SimulatedNode node, string key, string[] shown)
    {
        Collection collection = _collections[key];
        if (shown.Length > 0 && random.Next(10) > 0)
        {
            string element = shown[random.Next(shown.Length)];
            Send(node, collection.Kind.Remove(key, element), reply => collection.Remove(reply.Number == 1 ? [element] : []));
        }
        else if (shown.Length > 0)
        {
            Send(node, ["DEL", key], _ =>
            {
                // What the node has not shown may have come meanwhile, and is gone then too.
                collection.Remove(shown);
                collection.Doubtful.UnionWith(collection.Elements);
                collection.Elements.Clear();
            });
        }
    }

    private void Count(SimulatedNode node, string key, long amount) =>
        Send(node, ["INCRBY", key, $"{amount}"], _ => _counts[key] = _counts.GetValueOrDefault(key) + amount);

    /// <summary>Sets or deletes a key that only this node writes.</summary>
    private void Replace(SimulatedNode node, string key)
    {
        string? value = random.Next(2) == 0 ? null : "v" + Unique();
        Send(node, value is null ? ["DEL", key] : ["SET", key, value], _ =>
        {
            _registers[key] = value;
            if (!IsStrict)
            {
                _registers.Remove(key);
            }
        });
    }

    private string Unique() => (++_written).ToString(CultureInfo.InvariantCulture);

    private string KeyOf(string name) => _names.TryGetValue(name, out string? key) ? key : _names[name] = cluster.Keys(name).First();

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
            Assert.IsFalse(reply.IsError, line);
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

        public void Check(string[] found, string where)
        {
            string lost = string.Join(',', Elements.Except(found));
            string back = string.Join(',', found.Except(Elements).Except(Doubtful));
            Assert.IsTrue(lost + back is "", $"{where} has lost [{lost}] and got back [{back}]");
        }
    }
}
