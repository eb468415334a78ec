using Marekvs.Simulation.Tests.Workloads;

namespace Marekvs.Simulation.Tests;

/// <summary>Random commands of clients.</summary>
internal sealed class Workload(Random random, Oracle oracle, Action<string> trace, bool flushes)
{
    private const int TransactionMax = 6;

    /// <summary>A pair within a transaction takes two.</summary>
    private const int NumbersPerStep = 2 * TransactionMax;

    private long _number;

    public required IReadOnlyList<Family> Families { get; init; }

    /// <summary>Every family there is.</summary>
    public static IReadOnlyList<Family> All() =>
    [
        new ElementFamily("set")
        {
            Add = static (client, key) => ["SADD", key, "e" + client.Unique],
            Remove = static (key, element) => ["SREM", key, element],
            Pops = ["SPOP"],
            List = static key => ["SMEMBERS", key],
            Count = "SCARD",
        },
        new ElementFamily("hash")
        {
            Add = static (client, key) => ["HSET", key, "e" + client.Unique, "v" + client.Unique],
            Remove = static (key, element) => ["HDEL", key, element],
            List = static key => ["HKEYS", key],
            Count = "HLEN",
        },
        new ElementFamily("zset")
        {
            Add = static (client, key) => ["ZADD", key, client.Random.Next(50).ToString(), "e" + client.Unique],
            Remove = static (key, element) => ["ZREM", key, element],
            Pops = ["ZPOPMIN", "ZPOPMAX"],
            List = static key => ["ZRANGE", key, "0", "-1"],
            Count = "ZCARD",
        },
        new ElementFamily("list")
        {
            Add = static (client, key) => [client.Random.Next(3) == 0 ? "LPUSH" : "RPUSH", key, "e" + client.Unique],
            Remove = static (key, element) => ["LREM", key, "0", element],
            Pops = ["LPOP", "RPOP"],
            List = static key => ["LRANGE", key, "0", "-1"],
            Count = "LLEN",
        },
        new ElementFamily("stream")
        {
            Add = static (client, key) => ["XADD", key, "*", "f", "e" + client.Unique],
            Remove = static (key, id) => ["XDEL", key, id],
            List = static key => ["XRANGE", key, "-", "+"],
            Read = static listing => listing.Parts.Select(entry => (entry.Parts[1].Parts[1].Text!, entry.Parts[0].Text!)),
            Count = "XLEN",
        },
        new CounterFamily("count", static (key, amount) => ["INCRBY", key, amount], static key => ["GET", key]),
        new CounterFamily("tally", static (key, amount) => ["HINCRBY", key, "c", amount], static key => ["HGET", key, "c"]),
        new CounterFamily("rank", static (key, amount) => ["ZINCRBY", key, amount, "c"], static key => ["ZSCORE", key, "c"]),
        new TextFamily(),
        new PairFamily("pair", static value => [["MSET", "pairA", value, "pairB", value]], ["GET", "pairA"], ["GET", "pairB"]),
        Unit(),
        new SketchFamily(),
        new GroupFamily(),
        new MixedFamily(
            "life", "SET K U PX T", "SET K U PX T", "PEXPIRE K T", "PERSIST K", "APPEND K U", "GETEX K PX T", "SETRANGE K 3 U"),
        new MixedFamily("lives", "SADD K U", "SADD K U", "PEXPIRE K T", "PERSIST K", "SREM K U", "DEL K"),
        new MixedFamily(
            "field", "HSET K a U", "HSET K b U", "HPEXPIRE K T FIELDS 1 a", "HPEXPIRE K T FIELDS 2 a b", "HPERSIST K FIELDS 1 a",
            "HINCRBY K c 1", "HDEL K b", "HGETDEL K FIELDS 1 a"),
        new MixedFamily("name", "SADD K U", "RENAME K L", "SADD K U", "COPY K L REPLACE", "SPOP K"),
        new MixedFamily(
            "mess", "RPUSH K U", "LPUSH K U V", "LSET K 0 U", "LTRIM K 0 9", "LMOVE K L LEFT RIGHT", "LINSERT K AFTER V U",
            "LREM K 1 V", "RPUSH K V"),
        new MixedFamily(
            "score", "ZADD K 5 a", "ZADD K GT 9 a", "ZADD K LT 2 b", "ZINCRBY K 3 b", "ZREM K a", "ZUNIONSTORE K 2 K L",
            "ZREMRANGEBYRANK K 0 0"),
        new MixedFamily("log", "XADD K * f U", "XTRIM K MAXLEN 3", "XADD K MAXLEN 4 * f U", "XADD K * g U", "DEL K"),
    ];

    /// <summary>Writes that apply only to what exists.</summary>
    public static IReadOnlyList<Family> Updates() =>
    [
        new UpdateFamily("text", "APPEND K U", "SET K U XX", "SET K U XX; APPEND K U"),
        new UpdateFamily(
            "session", "SET K U", "SET K U XX", "SET K U XX KEEPTTL", "SET K U XX EX 9000", "EXPIRE K 9000"),
        new UpdateFamily("number", "INCR K", "SET K U XX", "SET K U XX; INCR K"),
        new UpdateFamily("member", "ZADD K U m", "ZADD K XX U m", "ZADD K XX GT U m", "ZADD K XX INCR 1 m"),
        new UpdateFamily("field", "HSET K f U", "HSETEX K FXX FIELDS 1 f U", "HSETEX K FXX EX 9000 FIELDS 1 f U"),
        new UpdateFamily("doc", "JSON.SET K $ [1]", "JSON.SET K $ [2] XX", "JSON.SET K $[0] U XX"),
        new UpdateFamily("feed", "RPUSH K U", "RPUSHX K U", "LPUSHX K U", "LSET K 0 U"),
        new MixedFamily(
            "queue", "RPUSH K V", "RPUSHX K U", "LINSERT K AFTER V U", "LPOP K", "LTRIM K 1 5", "RENAME K L", "DEL K"),
        new MixedFamily("lease", "SET K U PX T", "SET K U XX PX T", "SET K U XX KEEPTTL", "RENAME K L", "DEL K"),
        new MixedFamily(
            "board", "ZADD K 5 a 6 b 7 c", "ZADD K XX U a 1 b", "ZINCRBY K 1 c", "ZADD K XX 2 c", "ZREM K a",
            "ZREMRANGEBYRANK K 0 1", "COPY K L REPLACE", "DEL K"),
    ];

    /// <summary>Arrays, written by index and at their cursors.</summary>
    public static IReadOnlyList<Family> Arrays() =>
    [
        new ElementFamily("array")
        {
            Add = static (client, key) => ["ARSET", key, client.Unique, "e" + client.Unique],
            Remove = static (key, index) => ["ARDEL", key, index],
            List = static key => ["ARSCAN", key, "0", "1000000000"],
            Read = static listing => listing.Parts.Select(pair => (pair.Parts[1].Text!, $"{pair.Parts[0].Number}")),
            Count = "ARCOUNT",
        },
        new MixedFamily(
            "ring", "ARRING K 3 U", "ARRING K 5 U U", "ARINSERT K U", "ARSEEK K 0", "ARSEEK K 7", "ARDEL K 0 1",
            "ARDELRANGE K 2 9", "ARSET K 1 U", "COPY K L REPLACE", "PEXPIRE K T"),
    ];

    /// <summary>JSON documents, changed at several depths while their parents are replaced and deleted.</summary>
    public static IReadOnlyList<Family> Json() =>
    [
        new MixedFamily(
            "doc", """JSON.SET K $ {"n":0,"a":["long-enough-to-be-collected",[2]],"o":{"n":1}} NX""", """JSON.SET K $ {"n":0,"a":[],"o":{}}""", "JSON.NUMINCRBY K $..n 1",
            "JSON.NUMINCRBY K $.a[*] 0.1", "JSON.ARRAPPEND K $.a 1 [2]", "JSON.ARRINSERT K $..[?(length(@)>0)] 1 [3]", "JSON.ARRPOP K $.a 0",
            "JSON.ARRTRIM K $.a 1 4", "JSON.SET K $.a[0] 5", """JSON.MERGE K $ {"o":{"n":2,"x":[]}}""", "JSON.DEL K $.o", "JSON.DEL K $.o.n",
            "JSON.CLEAR K $.o", "JSON.DEL K", "COPY K L REPLACE", "RENAME K L", "PEXPIRE K T"),
    ];

    /// <summary>Time series with an oracle, and others with duplicates, retention, rules and copies.</summary>
    public static IReadOnlyList<Family> Series() =>
    [
        new SeriesFamily(),
        new SeriesCounterFamily(),
        new MixedFamily(
            "meter", "TS.ADD K T U ON_DUPLICATE SUM", "TS.ADD K 5 T ON_DUPLICATE MAX", "TS.ADD K U 1 DUPLICATE_POLICY LAST", "TS.MADD K U 1 L T 2 K 5 3", "TS.INCRBY K 1 TIMESTAMP U",
            "TS.DEL K 5 T", "TS.ALTER K RETENTION T LABELS a U", "TS.CREATERULE K L AGGREGATION avg 100", "TS.DELETERULE K L", "TS.SEAL K", "TS.SEAL K", "TS.SEAL K",
            "TS.SEAL K", "DEL K", "COPY K L REPLACE", "RENAME K L", "PEXPIRE K T"),
    ];

    /// <summary>Vector sets that are created with different shapes, while elements and attributes come and go.</summary>
    public static IReadOnlyList<Family> Vectors() =>
    [
        new MixedFamily(
            "vset", "VADD K VALUES 2 1 T a", "VADD K VALUES 2 T 1 b SETATTR U", "VADD K VALUES 2 1 1 U", "VADD K VALUES 3 1 T 3 a BIN",
            "VADD K REDUCE 2 VALUES 3 T 2 3 b NOQUANT", "VSETATTR K a U", "VSETATTR K b U", "VREM K a", "VREM K b", "VSIM K ELE a", "DEL K",
            "COPY K L REPLACE", "RENAME K L", "PEXPIRE K T"),
    ];

    /// <summary>Filters and sketches that are created with different parameters, grow, and are deleted, merged and copied.</summary>
    public static IReadOnlyList<Family> Sketches() =>
    [
        new FilterFamily("bloom", "BF", "CAPACITY 3 ERROR 0.0001", "CAPACITY 5000", "CAPACITY 4 EXPANSION 1"),
        new FilterFamily("cuckoo", "CF", "CAPACITY 8", "CAPACITY 300"),
        new TallyFamily(
            "countmin", ["CMS.INITBYDIM K 100 3", "CMS.INITBYDIM K 7 2"], static amount => $"CMS.INCRBY K c {amount}", "CMS.MERGE K 1 K WEIGHTS 0", ("CMS.QUERY K c", 0)),
        new TallyFamily("topk", ["TOPK.RESERVE K 2", "TOPK.RESERVE K 20 30 2 0.5"], static amount => $"TOPK.INCRBY K c {amount}", "DEL K", ("TOPK.COUNT K c", 0)),
        new TallyFamily(
            "tdigest", ["TDIGEST.CREATE K COMPRESSION 2", "TDIGEST.CREATE K"], static amount => $"TDIGEST.ADD K {string.Join(' ', Enumerable.Range(0, amount))}",
            "TDIGEST.RESET K", ("TDIGEST.INFO K", 13)),
        new MixedFamily("{b}mixed", "BF.MADD K U T", "CF.ADD K U", "CF.DEL K U", "COPY K L REPLACE", "RENAME K L", "PEXPIRE K T", "DEL K"),
        new MixedFamily("{m}mixed", "CMS.INITBYDIM K 50 2", "CMS.INCRBY K U T", "CMS.MERGE K 2 K L", "CMS.MERGE K 1 L", "COPY K L REPLACE", "RENAME K L", "DEL K"),
        new MixedFamily("{d}mixed", "TDIGEST.CREATE K", "TDIGEST.ADD K T", "TDIGEST.MERGE K 1 L", "TDIGEST.MERGE K 1 L OVERRIDE", "COPY K L REPLACE", "PEXPIRE K T"),
    ];

    /// <summary>Collections that are trimmed often. A member's score is unique, so the oracle knows what a range removes.</summary>
    public static IReadOnlyList<Family> Trims() =>
    [
        new ElementFamily("window")
        {
            Add = static (client, key) => ["ZADD", key, client.Unique, "e" + client.Unique],
            Remove = static (key, score) => ["ZREMRANGEBYSCORE", key, score, score],
            List = static key => ["ZRANGE", key, "0", "-1"],
            Read = static listing => listing.Texts.Select(member => (member, member[1..])),
            Count = "ZCARD",
        },
        new MixedFamily(
            "capped", "RPUSH K U V U U", "LPUSH K U U U", "LTRIM K 0 3", "LTRIM K 2 -3", "LSET K 1 U", "LINSERT K AFTER V U", "LPOP K",
            "PEXPIRE K T", "RENAME K L"),
        new MixedFamily(
            "ranked", "ZADD K 1 a 2 b 3 c 4 U", "ZADD K GT 9 a 5 d", "ZADD K 0 c 7 b", "ZINCRBY K 3 d", "ZREMRANGEBYRANK K 0 1",
            "ZREMRANGEBYSCORE K 2 5", "PEXPIRE K T", "DEL K"),
        new ElementFamily("trending")
        {
            // Each key has the counters of one node, which can then trim them with a tombstone.
            Add = static (client, key) => [client.Node.Number % 3 == key[^1] % 3 ? "ZINCRBY" : "ZADD", key, client.Unique, "e" + client.Unique],
            Remove = static (key, score) => ["ZREMRANGEBYSCORE", key, score, score],
            List = static key => ["ZRANGE", key, "0", "-1"],
            Read = static listing => listing.Texts.Select(member => (member, member[1..])),
            Count = "ZCARD",
            DeletesOf = 2,
        },
        new MixedFamily(
            "board", "ZADD K 1 a 2 b 3 c 4 U; ZINCRBY K 3 a; ZINCRBY K -2 c", "ZINCRBY K 2 b", "ZREMRANGEBYRANK K 0 1", "ZREMRANGEBYSCORE K 2 4", "ZREM K a",
            "DEL K"),
        new MixedFamily("recent", "XADD K * f U", "XADD K * g U", "XADD K MAXLEN 2 * f U", "XTRIM K MAXLEN 0"),
    ];

    /// <summary>Keys with short TTLs, which are written again without a new one.</summary>
    public static IReadOnlyList<Family> Expiring() =>
    [
        new MixedFamily("members", "SADD K U", "SADD K U", "SPOP K", "PEXPIRE K T", "PEXPIRE K T", "PERSIST K"),
        new MixedFamily("scores", "ZADD K T U", "ZINCRBY K 1 a", "ZPOPMIN K", "PEXPIRE K T", "PEXPIRE K T", "RENAME K L", "DEL K"),
        new MixedFamily("fields", "HSET K U U", "HINCRBY K a 1", "HPEXPIRE K T FIELDS 1 a", "HDEL K a", "PEXPIRE K T", "PEXPIRE K T"),
        new MixedFamily("queue", "RPUSH K U", "RPUSH K U", "LPOP K", "PEXPIRE K T"),
        new MixedFamily("hits", "INCR K", "INCR K", "PEXPIRE K T", "PEXPIRE K T", "DEL K", "SADD K U"),
    ];

    /// <summary>Keys and fields with TTLs of up to some days, and keys without any.</summary>
    public static IReadOnlyList<Family> Lasting() =>
    [
        new SessionFamily(),
        new MixedFamily("login", "SET K U EX D", "SET K U NX EX D", "SET K U XX KEEPTTL", "GETEX K EX D", "APPEND K U", "DEL K"),
        new MixedFamily("limit", "INCR K; EXPIRE K D NX", "INCR K", "EXPIRE K D", "DEL K"),
        new MixedFamily("cart", "HSETEX K EX D FIELDS 1 a U", "HINCRBY K b 1", "HEXPIRE K D FIELDS 2 a b", "HDEL K a", "EXPIRE K D"),
        new MixedFamily("seen", "SADD K U", "SPOP K", "EXPIRE K D", "PERSIST K", "RENAME K L", "RPUSH K U", "DEL K"),
        .. Remembered(),
    ];

    /// <summary>Collections that are renamed within their partition.</summary>
    public static IReadOnlyList<Family> Renames() =>
    [
        .. All().OfType<ElementFamily>().Where(static family => family.Name != "stream").Select(static family => new RenameFamily(family)),
        new RenameFamily(new ElementFamily("scores")
        {
            Add = static (client, key) => ["ZINCRBY", key, $"{1 + (client.Random.Next(20) / 4.0)}", "e" + client.Unique],
            Remove = static (key, element) => ["ZREM", key, element],
            List = static key => ["ZRANGE", key, "0", "-1"],
            Count = "ZCARD",
        }),
        new MixedFamily(
            "{c}moved", "ZINCRBY K 1 a; ZINCRBY K 0.5 b; ZINCRBY K 2 U", "ZINCRBY K 1 a; ZADD K 1 b 2 U; ZINCRBY K 1 b; RENAME K L", "ZINCRBY K 3 a", "ZREM K a",
            "DEL K", "RENAME K L", "RENAME K L", "RENAME K L; ZINCRBY L 1 a"),
        new MixedFamily(
            "{q}moved", "RPUSH K U V U", "LPUSH K U U", "LTRIM K 0 5", "LSET K 1 U", "LPOP K", "PEXPIRE K T", "RENAME K L", "RENAME K L"),
        new MixedFamily(
            "{h}moved", "HSET K a U b U U U", "HSET K U U c U", "HPEXPIRE K T FIELDS 1 a", "HPERSIST K FIELDS 1 a", "HDEL K a b c", "PERSIST K",
            "PEXPIRE K T", "SET K U", "DEL K", "RENAME K L", "RENAME K L", "RENAME K L"),
        new MixedFamily(
            "{s}moved", "SETRANGE K 140000 U", "SETRANGE K 140000 U", "SETBIT K T 1", "APPEND K U", "PEXPIRE K T", "SADD K a b", "INCR K", "DEL K",
            "RENAME K L", "RENAME K L", "RENAME K L; APPEND L U"),
        new MixedFamily(
            "{z}moved", "ZADD K 1 a 2 U T U", "ZADD K 3 b 4 U", "ZREM K a", "DEL L; RENAME K L", "RENAME K L; PEXPIRE L T; ZADD K 1 U",
            "ZREM K b; ZADD K 5 U; RENAME K L; ZADD L 6 U", "RENAME K L; ZADD L 9 a; ZREM L b", "RENAME K L; DEL L",
            "RENAME K {z}spare; RENAME L K; RENAME {z}spare L", "RENAME K L; ZREMRANGEBYRANK L 0 2", "ZREMRANGEBYRANK L 0 2; RENAME K L"),
        new MixedFamily(
            "{x}moved", "XADD K * f U", "XADD K * f U", "XADD K IDMP p U * f v", "XTRIM K MAXLEN 3", "XGROUP CREATE K g 0 MKSTREAM",
            "XREADGROUP GROUP g c COUNT 2 STREAMS K >", "RENAME K L", "RENAME K L", "RENAME K L; XADD L * f U"),
        new MixedFamily(
            "{a}moved", "XADD K 1-1 f U; XADD K 1-2 f U; XGROUP CREATE K g 0; XREADGROUP GROUP g c STREAMS K >", "XCLAIM K g U 0 1-1 1-2 FORCE",
            "XCLAIM K g U 0 1-1 FORCE", "XACK K g 1-1", "XACK K g 1-2", "XACK K g 1-1 1-2; RENAME K L", "RENAME K L", "RENAME K L"),
    ];

    /// <summary>Streams whose producers repeat themselves, and whose consumers give entries back.</summary>
    public static IReadOnlyList<Family> Producers() =>
    [
        new MixedFamily(
            "orders", "XADD K IDMP p U * f v", "XADD K IDMP p U * f v", "XADD K IDMPAUTO p * f v", "XADD K IDMP q a * f U",
            "XCFGSET K IDMP-DURATION 1", "XCFGSET K IDMP-MAXSIZE 2", "XTRIM K MAXLEN 3", "DEL K"),
        new MixedFamily(
            "retries", "XADD K 1 f U", "XADD K ACKED MAXLEN 2 * f U", "XGROUP CREATE K g 0 MKSTREAM",
            "XREADGROUP GROUP g c CLAIM T STREAMS K >", "XNACK K g FAIL IDS 1 1 FORCE", "XACKDEL K g ACKED IDS 1 1",
            "XTRIM K MAXLEN 2 DELREF", "DEL K"),
    ];

    /// <summary>Strings of any length that are changed in parts.</summary>
    /// <param name="compares">Whether nodes compare what they have: only that removes all that is past its deadline.</param>
    public static IReadOnlyList<Family> Patched(bool compares) =>
    [
        new BitmapFamily(),
        new AppendFamily("journal", padding: 0),
        new AppendFamily("archive", padding: 3000),
        new MixedFamily("page", "SETRANGE K T U", "APPEND K U", "APPEND K U", "SETBIT K T 1", "SETBIT K T 0"),
        new MixedFamily(
            "flag", "SETBIT K 9000 1", "SETBIT K 20000 0", "SETBIT K T 1", "BITFIELD K INCRBY u16 T U SET u8 9000 U",
            "BITFIELD K INCRBY i64 9200 T", "APPEND K U", "DEL K", "COPY K L REPLACE", "PERSIST K",
            compares ? "PEXPIRE K T" : "EXPIRE K 100000"),
        new MixedFamily(
            "paged", "SETRANGE K 70000 U", "SETBIT K 600000 1", "SETBIT K T 1", "SETBIT K 300000 0", "BITFIELD K INCRBY u32 131060 T",
            "APPEND K U", "GETRANGE K 16380 16390", "BITCOUNT K", "DEL K", "SET K U", "COPY K L REPLACE", "PERSIST K",
            compares ? "PEXPIRE K T" : "EXPIRE K 100000"),
    ];

    /// <summary>Few keys, which are often deleted.</summary>
    public static IReadOnlyList<Family> Few() =>
    [
        new ElementFamily("set")
        {
            Add = static (client, key) => ["SADD", key, "e" + client.Unique],
            Remove = static (key, element) => ["SREM", key, element],
            List = static key => ["SMEMBERS", key],
            Count = "SCARD",
            DeletesOf = 20,
        },
        new ElementFamily("list")
        {
            Add = static (client, key) => ["RPUSH", key, "e" + client.Unique],
            Remove = static (key, element) => ["LREM", key, "0", element],
            Pops = ["LPOP"],
            List = static key => ["LRANGE", key, "0", "-1"],
            Count = "LLEN",
            DeletesOf = 20,
        },
        new CounterFamily("count", static (key, amount) => ["INCRBY", key, amount], static key => ["GET", key]),
        new TextFamily(),
        new MixedFamily("sum", "SET K 5", "INCRBY K 1", "INCRBY K 2", "DEL K"),
        Unit(),
    ];

    /// <summary>What leaves removals that are remembered until every node has seen them.</summary>
    public static IReadOnlyList<Family> Remembered() =>
    [
        .. All().Where(family => family is CounterFamily or GroupFamily),
        new MixedFamily("sum", "SET K 5", "INCRBY K 1", "INCRBY K 2", "DEL K"),
    ];

    /// <summary>Everything is done by scripts, on keys of one owner and of several.</summary>
    /// <param name="compares">Whether nodes compare what they have: only that removes all that is past its deadline.</param>
    public static IReadOnlyList<Family> Scripted(bool compares) =>
    [
        new TokenFamily(),
        new CounterFamily("meter", static (key, amount) => ["EVAL", Scripts.Count, "1", key, amount], static key => ["GET", key]),
        new PairFamily(
            "deal", static value => [["EVAL", Scripts.Both, "2", "dealA", "dealB", value]], ["GET", "dealA"], ["GET", "dealB"]),
        .. compares
            ? [new MixedFamily("lock", "EVAL LOCK 1 K a T", "EVAL LOCK 1 K b T", "EVAL UNLOCK 1 K a", "EVAL UNLOCK 1 K b")]
            : Array.Empty<Family>(),
    ];

    /// <summary>Runs one command at a node, or several as one transaction.</summary>
    public void Step(SimulatedNode node)
    {
        var client = new Client(node, random, oracle, trace, _number += NumbersPerStep);
        if (flushes && random.Next(60) == 0)
        {
            if (HasSeveralDatabases && random.Next(3) > 0)
            {
                FlushDatabase(client, Families[random.Next(Families.Count)].Database);
                return;
            }

            foreach (Family family in Families)
            {
                family.ExpectFlush(node);
            }

            string[] shown = [.. Families.SelectMany(family => family.Keys.SelectMany(key => family.Show(node, key)))];
            client.Run(_ => client.Note(OperationKind.Flush, "", shown: shown), "FLUSHALL");
            return;
        }

        if (random.Next(6) > 0)
        {
            Step(client, Families);
            return;
        }

        // A transaction has keys of one database.
        int database = HasSeveralDatabases ? Families[random.Next(Families.Count)].Database : 0;
        Family[] together = [.. Families.Where(family => family.Database == database)];
        client.RunTogether(Enumerable.Repeat<Action>(() => Step(client, together), random.Next(2, TransactionMax)));
    }

    private bool HasSeveralDatabases => Families.Any(family => family.Database != 0);

    /// <summary>Deletes each key of a database, or everything where there never was a key in another.</summary>
    private void FlushDatabase(Client client, int database)
    {
        Family[] flushed = [.. Families.Where(family => family.Database == database)];
        bool isAll = database == 0 && !client.Node.Keyspace.Data.Databases.HasSeveral;
        var shown = new List<(string Key, string[] Writes)>();
        foreach (Family family in flushed)
        {
            family.ExpectFlush(client.Node);
            shown.AddRange(family.Keys.Select(key => (key, family.Show(client.Node, key).ToArray())));
        }

        client.Flush(
            () =>
            {
                if (isAll)
                {
                    client.Note(OperationKind.Flush, "", shown: [.. shown.SelectMany(key => key.Writes)]);
                    return;
                }

                foreach ((string key, string[] writes) in shown)
                {
                    client.Note(OperationKind.Flush, key, shown: writes);
                }
            },
            database);
    }

    /// <summary>Something that a node shows and that must not be at any time.</summary>
    public string? Look(SimulatedNode node) => Families.Select(family => family.Look(node)).FirstOrDefault(f => f is not null);

    private static PairFamily Unit() => new(
        "unit", static value => [["SET", "unitA", value], ["HSET", "unitB", "f", value]], ["GET", "unitA"], ["HGET", "unitB", "f"]);

    private void Step(Client client, IReadOnlyList<Family> families)
    {
        Family family = families[random.Next(families.Count)];
        string[] keys = [.. family.Keys];
        family.Step(client, keys[random.Next(keys.Length)]);
    }
}
