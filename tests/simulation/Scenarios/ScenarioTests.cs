namespace Marekvs.Simulation.Tests.Scenarios;

/// <summary>What users are told of every family when nodes were apart, each time told three ways.</summary>
[TestClass]
public sealed class ScenarioTests
{
    private static readonly Scenario[] Strings =
    [
        new("of two values the later stays") { A = ["SET k a"], B = ["SET k b"], After = [("GET k", "b")] },
        new("a delete does not reach what it has not seen")
        {
            Before = ["SET k v"], A = ["DEL k"], B = ["SET k w"], After = [("GET k", "w")],
        },
        new("a new value has no deadline")
        {
            Before = ["SET k v"], A = ["SET k v2"], B = ["EXPIRE k 100"], After = [("GET k", "v2"), ("TTL k", "-1")],
        },
        new("bits set in a long bitmap all stay")
        {
            Before = ["SETBIT k 9000 1"], A = ["SETBIT k 0 1"], B = ["SETBIT k 1 1", "SETBIT k 80000 1"],
            C = ["BITFIELD k SET u1 7 1"], After = [("BITCOUNT k", "5"), ("BITFIELD_RO k GET u8 0", "193")],
        },
        new("of a bit field the later overwrite stays")
        {
            Before = ["SETBIT k 9000 1"], A = ["BITFIELD k SET u8 0 5", "SETBIT k 9000 0"], B = ["BITFIELD k SET u8 0 2"],
            C = ["SETBIT k 9001 1"], After = [("BITFIELD_RO k GET u8 0 GET u8 9000", "2 64")],
        },
        new("appends follow each other")
        {
            Before = ["SETRANGE k 2000 x"], A = ["200*APPEND k a"], B = ["2*APPEND k b"],
            After = [("GETRANGE k 2198 -1", "aaabb")],
        },
        new("a deleted long string keeps only the concurrent changes")
        {
            Before = ["SETRANGE k 2000 x"], A = ["APPEND k a"], B = ["DEL k"], C = ["SETBIT k 6 1"], After = [("GET k", "c")],
        },
        new("increments add up")
        {
            A = ["50*INCR k"], B = ["50*INCR k"], C = ["50*INCR k"], After = [("GET k", "150")],
        },
        new("a deleted counter keeps what the deleter did not see")
        {
            Before = ["INCRBY k 100"], A = ["DEL k"], B = ["3*INCR k"], After = [("GET k", "3")],
        },
        new("a counter deleted and begun anew")
        {
            Before = ["INCRBY k 100"], A = ["DEL k", "INCR k"], B = ["INCR k"], After = [("GET k", "2")],
        },
        new("increments count on top of a new value")
        {
            Before = ["SET k 5"], A = ["SET k 10"], B = ["INCRBY k 7"], After = [("GET k", "17")],
        },
        new("floats add up to the same text")
        {
            A = ["3*INCRBYFLOAT k 0.1"], B = ["3*INCRBYFLOAT k 0.1"], After = [("GET k", "0.6")],
        },
        new("a text hides increments, for good")
        {
            Before = ["INCRBY k 5"], A = ["SET k abc"], B = ["INCR k"], Then = ["SET k 1"], After = [("GET k", "1")],
        },
        new("the earlier lock holds")
        {
            A = ["SET lock a NX PX 300000"], B = ["SET lock b NX"], After = [("GET lock", "a")],
        },
        new("the longest deadline holds")
        {
            Before = ["SET k v"], A = ["PEXPIREAT k 1735700000000"], B = ["PEXPIREAT k 1735800000000"],
            After = [("PEXPIRETIME k", "1735800000000")],
        },
        new("no deadline is the longest")
        {
            Before = ["SET k v", "PEXPIREAT k 1735900000000"], A = ["PEXPIREAT k 1735700000000"],
            B = ["PEXPIREAT k 1735800000000"], C = ["PERSIST k"], After = [("TTL k", "-1")],
        },
        new("a flush does not reach what it has not seen")
        {
            Before = ["SET a 1", "SADD s x"], A = ["FLUSHALL"], B = ["SET n 1"],
            After = [("EXISTS a s", "0"), ("GET n", "1")],
        },
    ];

    private static readonly Scenario[] Collections =
    [
        new("suggestions all stay, and their increments add up")
        {
            Before = ["FT.SUGADD k Ab 10"], A = ["3*FT.SUGADD k Ab 1 INCR"], B = ["FT.SUGADD k Ab 0.5 INCR PAYLOAD p", "FT.SUGADD k b 1"],
            After = [("FT.SUGGET k ab WITHSCORES WITHPAYLOADS", "Ab 13.5 p"), ("FT.SUGLEN k", "2")],
        },
        new("a deleted suggestion keeps the increments that the deleter did not see")
        {
            Before = ["FT.SUGADD k Ab 10 PAYLOAD p"], A = ["FT.SUGDEL k Ab"], B = ["FT.SUGADD k Ab 2 INCR"],
            After = [("FT.SUGGET k ab WITHSCORES", "Ab 2")],
        },
        new("an element removed after it was added again and again")
        {
            Before = ["SADD s m"], A = ["4*SADD s m", "SREM s m"], After = [("EXISTS s", "0")],
        },
        new("adding wins over removing")
        {
            Before = ["SADD s m"], A = ["SREM s m"], B = ["SADD s m"], After = [("SMEMBERS s", "m"), ("SCARD s", "1")],
        },
        new("a deleted hash keeps what the deleter did not see")
        {
            Before = ["HINCRBY h c 10"], A = ["DEL h"], B = ["HINCRBY h c 4", "HSET h x 1"],
            After = [("HGET h c", "4"), ("HGET h x", "1"), ("HLEN h", "2")],
        },
        new("a removed score keeps what the remover did not see")
        {
            Before = ["ZADD z 4.1 x"], A = ["ZREM z x"], B = ["ZINCRBY z 2 x"], After = [("ZSCORE z x", "2")],
        },
        new("the greatest score holds")
        {
            A = ["ZADD z GT 10 x"], B = ["ZADD z GT 7 x"],
            After = [("ZSCORE z x", "10"), ("ZCARD z", "1"), ("ZRANGE z 0 -1", "x"), ("ZCOUNT z -inf +inf", "1")],
        },
        new("two types under one name")
        {
            A = ["SADD k a"], B = ["HSET k f v"], After = [("TYPE k", "*")],
        },
        new("two types under one name, deleted")
        {
            A = ["SADD k a"], B = ["HSET k f v"], Then = ["DEL k"], After = [("EXISTS k", "0"), ("DBSIZE", "*")],
        },
        new("a deadline does not bring back a deleted set")
        {
            Before = ["SADD s a"], A = ["DEL s"], B = ["EXPIRE s 60"], After = [("EXISTS s", "0")],
        },
        new("renamed while written to")
        {
            Before = ["SADD a p q"], A = ["RENAME a b"], B = ["SADD a x"],
            After = [("SMEMBERS b", "p q"), ("SMEMBERS a", "x")],
        },
        new("a sketch deleted and begun anew")
        {
            A = ["PFADD h x", "DEL h", "PFADD h x"], After = [("PFCOUNT h", "1")],
        },
        new("sketches unite") { A = ["PFADD h x"], B = ["PFADD h y z"], After = [("PFCOUNT h", "3")] },
        new("what is added to a long sketch on all sides is in it, with the same bytes")
        {
            Before = ["PFADD h x", "PFDEBUG TODENSE h"], A = ["PFADD h a1", "PFCOUNT h", "PFADD h a2"],
            B = ["PFADD h b1 x", "PFADD h b2"], C = ["PFADD g c1 c2", "PFMERGE h g"],
            After = [("GET h", "*"), ("PFCOUNT h", "7")],
        },
        new("a deleted long sketch counts only what was added meanwhile")
        {
            Before = ["PFADD h x", "PFDEBUG TODENSE h"], A = ["DEL h"], B = ["PFADD h y"], After = [("PFCOUNT h", "1")],
        },
        new("sketches that became long on both sides")
        {
            Before = ["PFADD h x"], A = ["PFDEBUG TODENSE h", "PFADD h a1"], B = ["PFDEBUG TODENSE h", "PFADD h b1"],
            Then = ["PFADD h y"], After = [("GET h", "*"), ("PFCOUNT h", "4")],
        },
    ];

    private static readonly Scenario[] Lists =
    [
        new("pushes stay together")
        {
            A = ["RPUSH l a1 a2 a3"], B = ["RPUSH l b1 b2 b3"],
            After = [("LRANGE l 0 -1", "a1 a2 a3 b1 b2 b3|b1 b2 b3 a1 a2 a3"), ("LLEN l", "6")],
        },
        new("two insertions at one place")
        {
            Before = ["RPUSH l x"], A = ["LINSERT l AFTER x y1"], B = ["LINSERT l AFTER x y2"],
            After = [("LRANGE l 0 -1", "x y1 y2|x y2 y1"), ("LLEN l", "3")],
        },
        new("popped twice")
        {
            Before = ["RPUSH l a b c"], A = ["LPOP l"], B = ["LPOP l"], After = [("LRANGE l 0 -1", "b c"), ("LLEN l", "2")],
        },
        new("what is popped is not there to be set")
        {
            Before = ["RPUSH l a b"], A = ["LPOP l"], B = ["LSET l 0 z"], After = [("LRANGE l 0 -1", "b"), ("LLEN l", "1")],
        },
        new("a deleted list begun anew")
        {
            Before = ["RPUSH l a"], A = ["DEL l"], B = ["RPUSH l y"], After = [("LRANGE l 0 -1", "y")],
        },
        new("moved twice")
        {
            Before = ["RPUSH q e"], A = ["LMOVE q w LEFT RIGHT"], B = ["LMOVE q w LEFT RIGHT"],
            After = [("LLEN q", "0"), ("LRANGE w 0 -1", "e|e e")],
        },
    ];

    private static readonly Scenario[] Streams =
    [
        new("two entries with one id")
        {
            A = ["XADD s 5-1 f a"], B = ["XADD s 5-1 f b"], After = [("XLEN s", "2")],
        },
        new("two entries with one id, removed")
        {
            A = ["XADD s 5-1 f a"], B = ["XADD s 5-1 f b"], Then = ["XDEL s 5-1"], After = [("XLEN s", "0")],
        },
        new("a deleted stream keeps what the deleter did not see")
        {
            Before = ["XADD s 1-1 f a"], A = ["DEL s"], B = ["XADD s 2-1 f b"],
            After = [("XRANGE s - +", "2-1 f b"), ("EXISTS s", "1")],
        },
        new("an id used again after a delete")
        {
            A = ["XADD s 1-1 f a", "DEL s", "XADD s 1-1 f b"], After = [("XRANGE s - +", "1-1 f b"), ("XLEN s", "1")],
        },
        new("delivered on both sides, acknowledged once")
        {
            Before = ["XADD s 1-1 f a", "XGROUP CREATE s g 0"], A = ["XREADGROUP GROUP g c1 STREAMS s >"],
            B = ["XREADGROUP GROUP g c2 STREAMS s >"], Then = ["XACK s g 1-1"], After = [("XPENDING s g - + 10", "")],
        },
        new("acknowledging wins over claiming")
        {
            Before = ["XADD s 1-1 f a", "XGROUP CREATE s g 0", "XREADGROUP GROUP g c1 STREAMS s >"], A = ["XACK s g 1-1"],
            B = ["XCLAIM s g c2 0 1-1"], After = [("XPENDING s g - + 10", "")],
        },
        new("acknowledging wins over releasing")
        {
            Before = ["XADD s 1-1 f a", "XGROUP CREATE s g 0", "XREADGROUP GROUP g c1 STREAMS s >"], A = ["XACK s g 1-1"],
            B = ["XNACK s g FAIL IDS 1 1-1"], After = [("XPENDING s g - + 10", "")],
        },
        new("deleting references wins over claiming")
        {
            Before = ["XADD s 1-1 f a", "XGROUP CREATE s g 0", "XREADGROUP GROUP g c1 STREAMS s >"],
            A = ["XDELEX s DELREF IDS 1 1-1"], B = ["XREADGROUP GROUP g c2 CLAIM 0 STREAMS s >"],
            After = [("XPENDING s g - + 10", ""), ("XLEN s", "0")],
        },
        new("an entry that comes late is not trimmed as acknowledged")
        {
            Before = ["XGROUP CREATE s g 0 MKSTREAM"], A = ["XADD s 2-1 f a", "XREADGROUP GROUP g c NOACK STREAMS s >"],
            B = ["XADD s 1-1 f b"], Then = ["XTRIM s MAXLEN 0 ACKED", "XDELEX s ACKED IDS 1 1-1"], After = [("XLEN s", "1")],
        },
        new("receipts of both sides hold")
        {
            Before = ["XGROUP CREATE s g 0 MKSTREAM", "XCFGSET s IDMP-DURATION 86400"], A = ["XADD s IDMP p a * f a"],
            B = ["XADD s IDMP p b * f b"], Then = ["XADD s IDMP p a * f a", "XADD s IDMP p b * f b"], After = [("XLEN s", "2")],
        },
        new("acknowledging wins over delivering again")
        {
            Before = ["XADD s 1-1 f a", "XGROUP CREATE s g 0"], A = ["XREADGROUP GROUP g c1 STREAMS s >", "XACK s g 1-1"],
            B = ["XREADGROUP GROUP g c2 STREAMS s >"], After = [("XPENDING s g - + 10", "")],
        },
        new("what was acknowledged ahead of a group that was set back is given again")
        {
            Before = ["XADD s 1-1 f a", "XGROUP CREATE s g 0", "XREADGROUP GROUP g c1 STREAMS s >"],
            A = ["XGROUP SETID s g 0", "XACK s g 1-1", "XREADGROUP GROUP g c2 STREAMS s >"],
            After = [("XPENDING s g", "1 1-1 1-1 c2 1")],
        },
        new("what was claimed by force and acknowledged is given in its turn")
        {
            Before = ["XADD s 1-1 f a", "XGROUP CREATE s g 0"],
            A = ["XCLAIM s g c1 0 1-1 FORCE", "XACK s g 1-1", "XREADGROUP GROUP g c2 STREAMS s >"],
            After = [("XPENDING s g", "1 1-1 1-1 c2 1")],
        },
        new("claimed on both sides, by one in the end")
        {
            Before = ["XADD s 1-1 f a", "XGROUP CREATE s g 0", "XREADGROUP GROUP g c0 STREAMS s >"],
            A = ["XCLAIM s g c1 0 1-1 JUSTID"], B = ["XCLAIM s g c2 0 1-1 JUSTID"],
            After = [("XPENDING s g - + 10 c0", ""), ("XPENDING s g", "1 1-1 1-1 c1 1|1 1-1 1-1 c2 1")],
        },
    ];

    private static readonly Scenario[] Arrays =
    [
        new("writes to different slots all stay, and of one slot the later")
        {
            A = ["ARMSET a 0 a 3 a"], B = ["ARMSET a 1 b 3 b"], C = ["ARSET a 2 c"],
            After = [("ARGETRANGE a 0 3", "a b c b"), ("ARCOUNT a", "4")],
        },
        new("an emptied range keeps what was written into it unseen")
        {
            Before = ["ARSET a 0 p q r"], A = ["ARDELRANGE a 0 9"], B = ["ARMSET a 1 x 5 y"],
            After = [("ARSCAN a 0 9", "1 x 5 y")],
        },
        new("inserts on both sides meet in the same slots")
        {
            Before = ["ARINSERT a p"], A = ["ARINSERT a x y"], B = ["ARINSERT a z"],
            After = [("ARGETRANGE a 0 2", "p z y"), ("ARNEXT a", "2")],
        },
        new("an array that both sides emptied by halves keeps its cursor")
        {
            Before = ["ARINSERT a p q"], A = ["ARDEL a 0"], B = ["ARDEL a 1"],
            After = [("EXISTS a", "1"), ("ARLEN a", "0"), ("ARLASTITEMS a 5", ""), ("ARNEXT a", "2")],
        },
    ];

    private static readonly Scenario[] Json =
    [
        new("writes to different paths all stay, and of one path the later")
        {
            Before = ["""JSON.SET j $ {"x":0,"y":0}"""], A = ["JSON.SET j x 1", "JSON.SET j b 1"], B = ["JSON.SET j y 2", "JSON.SET j a 2"],
            C = ["JSON.SET j x 3"], After = [("JSON.GET j", """{"x":3,"y":2,"b":1,"a":2}"""), ("JSON.OBJLEN j", "4")],
        },
        new("inserts into a JSON array all stay, each writer's in order")
        {
            Before = ["JSON.SET j $ [0,9]"], A = ["JSON.ARRAPPEND j $ 10", "JSON.ARRAPPEND j $ 11", "JSON.ARRINSERT j $ 1 1 2"],
            B = ["JSON.ARRAPPEND j $ 20", "JSON.ARRINSERT j $ 1 3 4"], After = [("JSON.GET j", "[0,3,4,1,2,9,10,11,20]"), ("JSON.ARRLEN j", "9")],
        },
        new("deleting or replacing a parent wins over changes inside it")
        {
            Before = ["JSON.SET j $ [[1],[2],[3]]"], A = ["JSON.DEL j $[2]", "JSON.SET j $[0] []"],
            B = ["JSON.ARRAPPEND j $[*] 5", "JSON.NUMINCRBY j $[*][0] 1"], After = [("JSON.GET j", "[[],[3,5]]")],
        },
        new("deleting a document wins over changes inside it")
        {
            Before = ["JSON.SET j $ [1]"], A = ["DEL j"], B = ["JSON.ARRAPPEND j $ 2", "JSON.NUMINCRBY j $[0] 1"],
            After = [("EXISTS j", "0"), ("TYPE j", "none"), ("KEYS j*", "")],
        },
        new("a key of another type has nothing of a deleted document")
        {
            Before = ["JSON.SET j $ [1]"], A = ["DEL j"], B = ["JSON.ARRAPPEND j $ 2"],
            Then = ["SADD j m", "EXPIRE j 100", "SREM j m", "SADD j n"], After = [("SMEMBERS j", "n"), ("TTL j", "-1")],
        },
        new("a document that is created again has nothing of the deleted one")
        {
            Before = ["JSON.SET j $ [1]"], A = ["DEL j"], B = ["JSON.ARRAPPEND j $ 2"], Then = ["JSON.SET j $ [] NX"],
            After = [("JSON.GET j", "[]"), ("JSON.DEBUG MEMORY j", "5")],
        },
        new("increments of a JSON number add up")
        {
            Before = ["JSON.SET j $ [100,0.5]"], A = ["20*JSON.NUMINCRBY j $[*] 1"], B = ["20*JSON.NUMINCRBY j $[*] 2"],
            C = ["JSON.NUMINCRBY j $[*] -5"], After = [("JSON.GET j", "[155,55.5]")],
        },
        new("setting a JSON number wins over increments")
        {
            Before = ["JSON.SET j $ [1]"], A = ["JSON.SET j $[0] 7"], B = ["JSON.NUMINCRBY j $[0] 1"], After = [("JSON.GET j", "[7]")],
        },
        new("clearing keeps what was added concurrently")
        {
            Before = ["JSON.SET j $ [1]"], A = ["JSON.ARRAPPEND j $ 2"], B = ["JSON.CLEAR j"], After = [("JSON.GET j", "[2]")],
        },
        new("replacing a document of many records wins over changes inside it")
        {
            Before = ["JSON.SET j $ []", "20*JSON.ARRAPPEND j $ 1"], A = ["JSON.SET j $ [7]"], B = ["JSON.ARRAPPEND j $ 2", "EXPIRE j 1000"],
            After = [("JSON.GET j", "[7]"), ("PEXPIRETIME j", "*")],
        },
        new("of two new documents the later stays whole")
        {
            A = ["JSON.SET j $ [1]", "JSON.ARRAPPEND j $ 2"], B = ["JSON.SET j $ [3]"], After = [("JSON.GET j", "[3]")],
        },
    ];

    private static readonly Scenario[] Vectors =
    [
        new("added vectors all stay, and of one element the later vector and the later attributes")
        {
            Before = ["VADD v VALUES 1 1 x NOQUANT"], A = ["VADD v VALUES 1 2 x NOQUANT SETATTR a", "VADD v VALUES 1 2 y NOQUANT"],
            B = ["VADD v VALUES 1 3 x NOQUANT"], C = ["VSETATTR v x c"], After = [("VRANGE v - +", "x y"), ("VEMB v x", "3"), ("VGETATTR v x", "c")],
        },
        new("a vector that is added wins over a removal, and keeps the shape of a deleted set")
        {
            Before = ["VADD v VALUES 2 1 0 x", "VADD v VALUES 2 1 0 y"], A = ["VADD v VALUES 2 0 1 x"], B = ["DEL v"],
            After = [("VRANGE v - +", "x"), ("VDIM v", "2")],
        },
        new("removing a vector wins over new attributes")
        {
            Before = ["VADD v VALUES 1 1 x", "VADD v VALUES 1 1 y"], A = ["VREM v x"], B = ["VSETATTR v x b"], Then = ["VADD v VALUES 1 1 x"],
            After = [("VSIM v ELE y FILTER 1", ""), ("VCARD v", "2")],
        },
        new("deleting a vector set wins over new attributes")
        {
            Before = ["VADD v VALUES 1 1 x"], A = ["DEL v"], B = ["VSETATTR v x b"], After = [("EXISTS v", "0")],
        },
        new("of two shapes the later holds, and the other vectors are converted")
        {
            A = ["VADD v VALUES 2 0 4 x"], B = ["VADD v VALUES 3 1 0 0 y NOQUANT"],
            After = [("VDIM v", "3"), ("VEMB v x", "0 4 0"), ("VSIM v ELE y WITHSCORES", "y 1 x 0.5")],
        },
    ];

    private static readonly Scenario[] Series =
    [
        new("samples unite, and those of one timestamp follow their policies in the order of time")
        {
            Before = ["TS.ADD t 1 1 DUPLICATE_POLICY SUM"], A = ["3*TS.ADD t 1 10", "TS.ADD t 2 1 ON_DUPLICATE BLOCK", "TS.ADD t 3 1", "TS.ADD t 4 9"],
            B = ["TS.ADD t 1 100", "TS.ADD t 2 2 ON_DUPLICATE BLOCK", "TS.ADD t 3 2 ON_DUPLICATE LAST"], C = ["TS.ADD t 4 3 ON_DUPLICATE MAX", "TS.ADD t 5 1"],
            After = [("TS.RANGE t - +", "1 131 2 1 3 2 4 9 5 1")],
        },
        new("a deleted range keeps concurrent samples and addends")
        {
            Before = ["TS.ADD t 1 1 DUPLICATE_POLICY SUM", "TS.ADD t 3 1"], A = ["TS.DEL t - +"], B = ["TS.ADD t 1 10", "TS.ADD t 2 2"], After = [("TS.RANGE t - +", "1 10 2 2")],
        },
        new("a series that is created implicitly takes the options of a concurrent TS.CREATE")
        {
            A = ["TS.CREATE t RETENTION 10", "TS.ADD t 1 1", "TS.ADD t 11 1"], B = ["TS.ADD t 20 2"], After = [("TS.RANGE t - +", "11 1 20 2")],
        },
    ];

    private static readonly Scenario[] All = [.. Series, .. Vectors, .. Strings, .. Collections, .. Lists, .. Arrays, .. Json, .. Streams];

    public static IEnumerable<object[]> Plays =>
        from scenario in All
        from delivery in Enum.GetValues<Delivery>()
        select new object[] { scenario.Name, delivery };

    [TestMethod]
    [DynamicData(nameof(Plays))]
    public void Scenario_AfterTheyMeet_AllShowWhatIsPromised(string name, Delivery delivery) =>
        All.Single(scenario => scenario.Name == name).Play(delivery);
}
