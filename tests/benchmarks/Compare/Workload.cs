using System.Security.Cryptography;
using System.Text;
using Marekvs.Testing;

namespace Marekvs.Benchmarks.Compare;

/// <summary>A test that redis-benchmark does not bring itself, or not with the data it needs.</summary>
/// <param name="Fill">A command that makes the data.</param>
/// <param name="Command">The command that is measured.</param>
internal sealed record Workload(IReadOnlyList<string> Fill, IReadOnlyList<string> Command)
{
    /// <summary>What subscribers listen to.</summary>
    public const string Channel = "channel";

    /// <summary>How many different numbers <see cref="RandomElement"/> stands for where all have to differ.</summary>
    private const int Unbounded = 1_000_000_000;

    // redis-benchmark cannot time a single request.
    private const int FillRequestsAtLeast = 1_000;

    /// <summary>Elements that one command of a fill adds.</summary>
    private const int Batch = 10;

    private const int BitmapBits = 8 * 1024 * 1024;

    /// <summary>Degrees from 0 to 1.</summary>
    private const string RandomDegrees = "__rand_int__e-5";

    private const string RandomKey = "session:__rand_int__";
    private const string RandomElement = "element:__rand_int__";

    /// <summary>A bucket that fills up again with time, as rate limiters have one for each user: five commands.
    /// </summary>
    private const string Limiter = """
        local time = redis.call('TIME')
        local now = time[1] * 1000 + math.floor(time[2] / 1000)
        local bucket = redis.call('HMGET', KEYS[1], 'left', 'at')
        local left = tonumber(bucket[1] or ARGV[1])
        local at = tonumber(bucket[2] or now)
        left = math.min(tonumber(ARGV[1]), left + (now - at) * ARGV[1] / ARGV[2])
        local allowed = left >= 1 and 1 or 0
        redis.call('HSET', KEYS[1], 'left', left - allowed, 'at', now)
        redis.call('HINCRBY', KEYS[1], 'asked', 1)
        redis.call('PEXPIRE', KEYS[1], ARGV[2])
        return allowed
        """;

    private static readonly string Value = new('v', 100);

    private static readonly string[] MakeBitmap = ["SETBIT", "bitmap", $"{BitmapBits - 1}", "1"];
    private static readonly string[] AddPlace = ["GEOADD", "places", RandomDegrees, RandomDegrees, RandomElement];

    private static readonly Dictionary<string, Workload> All = new()
    {
        ["msetex"] = Newer(
            ["MSETEX", "10", .. Many(10, _ => [RandomKey, Value]), "EX", "3600"], ["MSET", .. Many(10, _ => [RandomKey, Value])]),
        ["increx"] = Newer(
            ["INCREX", "rate:__rand_int__", "UBOUND", "1000000", "EX", "3600", "ENX"], ["INCR", "rate:__rand_int__"]),
        ["setbit"] = AtRandomBits(static (burst, bit) => burst.Add("SETBIT", "bitmap", bit, "1")),
        ["getbit"] = AtRandomBits(static (burst, bit) => burst.Add("GETBIT", "bitmap", bit)),
        ["bitcount_1mb"] = Reading(MakeBitmap, ["BITCOUNT", "bitmap"]) with { Weight = 50 },
        ["geoadd"] = new(AddPlace, AddPlace),
        ["geosearch"] = new(AddPlace, ["GEOSEARCH", "places", "FROMLONLAT", RandomDegrees, RandomDegrees, "BYRADIUS", "1", "km", "ASC"])
        {
            Prepare = [["DEL", "places"]],
            FillRequests = 100_000,
            Weight = 10,
        },
        ["publish"] = new(["PUBLISH", Channel, Value], ["PUBLISH", Channel, Value]) { Subscribers = 50, Weight = 10 },
        ["lpop"] = Taking(["RPUSH", "list:jobs", .. Enumerable.Repeat(Value, Batch)], ["LPOP", "list:jobs"]),
        ["rpop"] = Taking(["LPUSH", "list:jobs", .. Enumerable.Repeat(Value, Batch)], ["RPOP", "list:jobs"]),
        ["lrange_100"] = Reading(["RPUSH", "list:100", .. Many(100, i => [$"element:{i:D12}"])], ["LRANGE", "list:100", "0", "99"]),
        ["lrange_600"] = Reading(["RPUSH", "list:600", .. Many(600, i => [$"element:{i:D12}"])], ["LRANGE", "list:600", "0", "599"]),
        ["spop"] = Taking(["SADD", "set:jobs", .. Enumerable.Repeat(RandomElement, Batch)], ["SPOP", "set:jobs"]),
        ["smembers_100"] = Reading(["SADD", "set:100", .. Many(100, i => [$"member:{i:D12}"])], ["SMEMBERS", "set:100"]),
        ["hget"] = new(["HSET", "hash:fields", RandomElement, Value], ["HGET", "hash:fields", RandomElement])
        {
            FillRequests = 300_000,
        },
        ["hgetall_100"] = Reading(
            ["HSET", "hash:100", .. Many(100, i => [$"field:{i:D12}", $"value:{i:D12}"])], ["HGETALL", "hash:100"]),
        ["evalsha"] = Running("return 1", "0"),
        ["limiter"] = Running(Limiter, "1", "limit:__rand_int__", "10", "60000"),
        ["xadd"] = new(["XADD", "stream", "*", "field", Value], ["XADD", "stream", "*", "field", Value]),
        ["xreadgroup"] = new(
            ["XADD", "stream:jobs", "*", "job", Value],
            ["XREADGROUP", "GROUP", "workers", "worker", "COUNT", "1", "STREAMS", "stream:jobs", ">"])
        {
            Prepare = [["DEL", "stream:jobs"], ["XGROUP", "CREATE", "stream:jobs", "workers", "0", "MKSTREAM"]],
            TakenPerFill = 1,
        },
        ["pfadd"] = new(["PFADD", "sketch", RandomElement], ["PFADD", "sketch", RandomElement]),
        ["pfcount"] = new(["PFADD", "sketch", RandomElement], ["PFCOUNT", "sketch"]) { FillRequests = 100_000 },
        ["zpopmin"] = Taking(
            ["ZADD", "zset:jobs", .. Many(Batch, _ => ["__rand_int__", RandomElement])], ["ZPOPMIN", "zset:jobs"]),
        ["zrange_100"] = Reading(
            ["ZADD", "zset:100", .. Many(100, i => [$"{i}", $"member:{i:D12}"])], ["ZRANGE", "zset:100", "0", "-1"]),
    };

    /// <summary>Commands that are sent once, before the data is made.</summary>
    public IReadOnlyList<IReadOnlyList<string>> Prepare { get; init; } = [];

    /// <summary>How often the data is made, where that does not depend on how often it is used.</summary>
    public int FillRequests { get; init; } = FillRequestsAtLeast;

    /// <summary>How many measured commands take what one command of the fill adds; 0 when they take nothing.</summary>
    public int TakenPerFill { get; init; }

    /// <summary>How many different numbers a random element of the fill has.</summary>
    public int FillRange { get; init; } = LoadGenerator.Keys;

    /// <summary>Other connections that listen to <see cref="Channel"/> meanwhile.</summary>
    public int Subscribers { get; init; }

    /// <summary>The nearest command of Redis 7.0, where that lacks the one that is measured.</summary>
    public IReadOnlyList<string>? OlderCommand { get; init; }

    /// <summary>Sends the requests in the place of redis-benchmark, or null.</summary>
    public ClientLoad? Client { get; init; }

    /// <summary>About how many usual requests one of these takes the time of.</summary>
    public int Weight { get; init; } = 1;

    /// <summary>The workload with a name, or null for one of redis-benchmark's own tests.</summary>
    public static Workload? Find(string test) => All.GetValueOrDefault(test);

    /// <summary>How often the data is made.</summary>
    /// <param name="requests">How many commands are measured.</param>
    public int FillRequestsFor(int requests) =>
        TakenPerFill == 0 ? FillRequests : Math.Max(FillRequestsAtLeast, (requests / TakenPerFill) + 1);

    /// <summary>Takes elements away, of which there are as many as are taken.</summary>
    private static Workload Taking(IReadOnlyList<string> fill, IReadOnlyList<string> command) => new(fill, command)
    {
        Prepare = [["DEL", command[1]]],
        TakenPerFill = Batch,
        FillRange = Unbounded,
    };

    /// <summary>Reads all that one command makes.</summary>
    private static Workload Reading(IReadOnlyList<string> make, IReadOnlyList<string> command) => new(make, command)
    {
        Prepare = [["DEL", command[1]], make],
        FillRequests = 0,
        Weight = 10,
    };

    /// <summary>Measures a command beside an older one, which does less.</summary>
    private static Workload Newer(IReadOnlyList<string> command, IReadOnlyList<string> older) =>
        new([], command) { OlderCommand = older, FillRequests = 0 };

    /// <summary>Uses bits anywhere in a megabyte. The random numbers of redis-benchmark begin with zeros, as no offset may.
    /// </summary>
    private static Workload AtRandomBits(Action<CommandBuffer, string> add) => new([], [])
    {
        Prepare = [["DEL", "bitmap"], MakeBitmap],
        FillRequests = 0,
        Client = new ClientLoad((burst, random) => add(burst, $"{random.Next(BitmapBits)}"), static client => _ = client.Read().Integer),
    };

    /// <summary>Runs a script that the server knows.</summary>
    private static Workload Running(string script, params ReadOnlySpan<string> arguments)
    {
#pragma warning disable CA5350 // The name of a script is its SHA1.
        string name = Convert.ToHexStringLower(SHA1.HashData(Encoding.UTF8.GetBytes(script)));
#pragma warning restore CA5350
        return new Workload(["PING"], ["EVALSHA", name, .. arguments])
        {
            Prepare = [["SCRIPT", "LOAD", script]],
            FillRequests = 0,
        };
    }

    private static IEnumerable<string> Many(int count, Func<int, IEnumerable<string>> element) =>
        Enumerable.Range(0, count).SelectMany(element);
}
