using System.Net.Sockets;
using Marekvs.Cluster.Tests.Histories;
using Marekvs.Testing;
using Marekvs.Testing.Processes;

namespace Marekvs.Cluster.Tests.Soak;

/// <summary>A client that stays with one node for a round, does a bit of everything at an easy pace, and records it.</summary>
internal sealed class SoakClient(NodeProcess node, int number, Round round, Random random)
{
    private const string Unlock = "if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('DEL', KEYS[1]) end return 1";

    /// <summary>Gives a number out twice unless it has both keys to itself.</summary>
    private const string DrawTicket =
        "local n = (redis.call('GET', KEYS[1]) or 0) + 1 redis.call('MSET', KEYS[1], n, KEYS[2], n) return n";

    private readonly string _region = round.Layout.RegionOfClient(number);
    private RespClient _client = null!;
    private string _followed = "0";
    private int _session;
    private int _made;
    private bool _hasWrittenLong;

    /// <summary>All clients start the same kind of work at each beat, so that even few calls contend.</summary>
    public TimeSpan Beat { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>How long each call took.</summary>
    public List<(TimeSpan Took, Operation Call)> Waits { get; } = [];

    private int[] Neighbours => round.Layout.ClientsIn(_region);

    /// <summary>Works on a thread of its own until it is stopped.</summary>
    public Task RunAsync(CancellationToken stop) => Task.Factory.StartNew(
        () => Run(stop), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private bool AwaitBeat(CancellationToken stop, out long beat)
    {
        (beat, long passed) = Math.DivRem(TimeProvider.System.GetUtcNow().UtcTicks, Beat.Ticks);
        return !stop.WaitHandle.WaitOne(Beat - TimeSpan.FromTicks(passed) + TimeSpan.FromMilliseconds(1));
    }

    /// <summary>The only entry that XREAD or XREADGROUP has given, or null.</summary>
    private static RespReply? EntryIn(RespReply reply) => reply.IsNull ? null : reply.Items[0].Items[1].Items[0];

    private void Run(CancellationToken stop)
    {
        Action[] works = [Count, UseRegister, UseCollections, WorkOnJob, HoldLocks, UseStream, UsePairs, Draw, ReadLasting, UseLong];
        while (AwaitBeat(stop, out _))
        {
            try
            {
                using RespClient client = _client = node.Connect();
                client.Demand("PING");
                _session++;
                while (AwaitBeat(stop, out long beat))
                {
                    works[beat % works.Length]();
                }
            }
            catch (Exception e) when (e is SocketException or IOException)
            {
                // The node is down or joins; a call that was under way is recorded as without an answer.
            }
        }
    }

    private string Fresh() => $"{number}:{round.Number}.{_made++}";

    /// <summary>Once, or several times in a pipeline.</summary>
    private void Count()
    {
        int unread = random.Next(1, 4);
        try
        {
            _client.Send(new CommandBuffer().Repeat(unread, "INCR", round.Counter).Written);
            while (unread-- > 0)
            {
                Do(Verb.Increment, round.Counter, Fresh(), _client.Read, reply => reply.TextOrNull);
            }
        }
        finally
        {
            while (unread-- > 0)
            {
                round.History.Enqueue(new Operation(number, _session, Verb.Increment, round.Counter, Fresh(), Outcome.Indeterminate, null));
            }
        }
    }

    private void Draw() => Do(Verb.Take, round.Tickets(_region)[0], "", ["EVAL", DrawTicket, "2", .. round.Tickets(_region)]);

    private void UseRegister()
    {
        // The one runs here, the other at the owner.
        string value = Fresh();
        Do(Verb.Write, round.Register, value, random.Next(2) == 0 ? "SET" : "GETSET", round.Register, value);
        Do(Verb.Read, round.Register, "", "GET", round.Register);
    }

    private void UseCollections()
    {
        string element = Fresh();
        string set = random.Next(2) == 0 ? round.Set : LastingData.LargeSet;
        Use(set, ["SADD", set, element], ["SREM", set, element]);
        Use(round.Hash, ["HSET", round.Hash, element, element], ["HDEL", round.Hash, element]);
        Use(round.Zset, ["ZADD", round.Zset, $"{_made}", element], ["ZREM", round.Zset, element]);
        Use(round.Loose, ["SET", element, element], ["DEL", element]);

        void Use(string place, string[] add, string[] remove)
        {
            if (Do(Verb.Add, place, element, add) is not null && random.Next(2) == 0)
            {
                Do(Verb.Remove, place, element, remove);
            }
        }
    }

    private void WorkOnJob()
    {
        (string job, string work) = (Fresh(), round.Work(number));
        Do(Verb.Add, round.Jobs, job, "RPUSH", round.Jobs, job);
        if (Do(Verb.Take, round.Jobs, "", "BLMOVE", round.Jobs, work, "LEFT", "RIGHT", "0.1") is { } taken)
        {
            Do(Verb.Remove, round.Jobs, taken, "LREM", work, "1", taken);
        }
    }

    private void HoldLocks()
    {
        HoldLock(round.Lock(_region));
        if (round.Layout.HasRegions)
        {
            HoldLock(round.GlobalLock);
        }
    }

    private void HoldLock(string key)
    {
        // It has no time to live, for no verdict may hang on time.
        string token = $"{number}";
        if (Do(Verb.Lock, key, token, "SET", key, token, "NX") is not null)
        {
            Count();
        }

        round.History.Enqueue(new Operation(number, _session, Verb.Unlock, key, token, Outcome.Acknowledged, null));
        Do(Verb.Expect, key, "1", "EVAL", Unlock, "1", key, token);
    }

    private void UseStream()
    {
        (string value, string pending) = (Fresh(), round.Key($"pending:{_region}"));
        Do(Verb.Add, round.Log, value, "XADD", round.Log, "*", "v", value);
        Do(Verb.Add, round.Stream(_region), value, "XADD", round.Stream(_region), "*", "v", value);
        string[] take = ["XREADGROUP", "GROUP", Round.Group, $"{number}", "COUNT", "1", "STREAMS", round.Stream(_region), ">"];
        if (Do(Verb.Take, pending, "", () => _client.Call(take), reply => EntryIn(reply)?.Items[0].Text) is { } id)
        {
            Do(Verb.Remove, pending, id, "XACK", round.Stream(_region), Round.Group, id);
        }

        while (number == Neighbours[round.Number % Neighbours.Length] && Follow())
        {
        }
    }

    private bool Follow() => Do(
        Verb.Follow, round.Stream(_region), "", () => _client.Call("XREAD", "COUNT", "1", "STREAMS", round.Stream(_region), _followed), reply =>
        {
            _followed = EntryIn(reply)?.Items[0].Text ?? _followed;
            return EntryIn(reply)?.Items[1].Items[1].Text;
        }) is not null;

    private void UsePairs()
    {
        (string value, string[] own, string[] any) = (Fresh(), round.Pair(number), round.Pair(Neighbours[random.Next(Neighbours.Length)]));
        Func<RespReply> write = random.Next(2) == 0
            ? () => Transact(["SET", own[0], value], ["SET", own[1], value])
            : () => _client.Call("MSET", own[0], value, own[1], value);
        Func<RespReply> read = random.Next(2) == 0 ? () => Transact(["GET", any[0]], ["GET", any[1]]) : () => _client.Call(["MGET", .. any]);
        Do(Verb.Write, own, value, write, _ => "OK");
        Do(Verb.ReadBoth, any[0], "", read, reply => string.Join(' ', reply.Items.Select(item => item.TextOrNull)));
    }

    private void ReadLasting()
    {
        string key = LastingData.Name(random.Next(LastingData.Keys));
        Do(Verb.Expect, key, key, "GET", key);
    }

    private void UseLong()
    {
        if (random.Next(20) == 0)
        {
            Do(Verb.Read, round.Long, "", () => _client.Call("GET", round.Long), reply => Round.Shorten(reply.TextOrNull));
        }
        else if (!_hasWrittenLong && random.Next(30) == 0)
        {
            _hasWrittenLong = true;
            string value = Fresh();
            Do(Verb.Write, round.Long, value, "SET", round.Long, Round.Lengthen(value));
        }
    }

    private RespReply Transact(params string[][] commands)
    {
        if (_client.Call("MULTI") is { IsError: true } refusal)
        {
            return refusal;
        }

        Array.ForEach(commands, command => _client.Call(command));
        RespReply reply = _client.Call("EXEC");
        return reply.Items.FirstOrDefault(item => item.IsError) ?? reply;
    }

    private string? Do(Verb verb, string place, string value, params string[] command) =>
        Do(verb, place, value, () => _client.Call(command), reply => reply.TextOrNull);

    private string? Do(Verb verb, string place, string value, Func<RespReply> call, Func<RespReply, string?> read) =>
        Do(verb, [place], value, call, read);

    /// <returns>The answer; null for none, and for an error.</returns>
    private string? Do(Verb verb, string[] places, string value, Func<RespReply> call, Func<RespReply, string?> read)
    {
        (Outcome outcome, string? answer) = (Outcome.Indeterminate, null);
        long began = TimeProvider.System.GetTimestamp();
        try
        {
            RespReply reply = call();
            (outcome, answer) = !reply.IsError ? (Outcome.Acknowledged, read(reply))
                : (reply.Text.StartsWith("INDOUBT ", StringComparison.Ordinal) ? Outcome.Indeterminate : Outcome.Failed, reply.Text);
            return reply.IsError ? null : answer;
        }
        finally
        {
            var operation = new Operation(number, _session, verb, places[0], value, outcome, answer);
            Waits.Add((TimeProvider.System.GetElapsedTime(began), operation));
            Array.ForEach(places, place => round.History.Enqueue(operation with { Place = place }));
        }
    }
}
