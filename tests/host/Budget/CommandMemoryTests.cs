using System.Net;
using System.Net.Sockets;
using Marekvs.Abstractions.Commands;
using Marekvs.Host.Tests.Startup;
using Marekvs.Testing;

namespace Marekvs.Host.Tests.Budget;

/// <summary>Reads, deletes and commands that build a result need no memory in proportion to data that they do not return.
/// The write limit bounds the other writes. Each runs against keys, and a database, of twelve times the memory budget.
/// </summary>
[TestClass]
[DoNotParallelize]
public sealed class CommandMemoryTests
{
    private const int Budget = 512 * 1024;

    /// <summary>The budget, and buffers whose size is fixed.</summary>
    private const int ReadBound = 4 * Budget;

    /// <summary>A write also has its changes, or a batch of its result, and a checkpoint in progress.</summary>
    private const int WriteBound = 8 * Budget;

    private const int WriteLimit = 2 * Budget;

    private const string IsNotCaught = "stays within the bound";

    /// <summary>A request or reply may exist in several buffers, each of which grows by doubling.</summary>
    private const int BytesPerByteTransferred = 6;

    /// <summary>Commands and containers that never look at stored data. SHUTDOWN writes what SAVE does, and leaves no node to measure.</summary>
    private static readonly string[] WithoutData =
    [
        "ACL", "ASKING", "AUTH", "CLIENT", "CLUSTER", "COMMAND", "COMMANDLOG", "CONFIG", "CONFLICTS", "ECHO", "FAILOVER", "FUNCTION", "HELLO",
        "HOTKEYS", "LASTSAVE", "LATENCY", "LOLWUT", "MODULE", "MONITOR", "PFSELFTEST", "PING", "PSUBSCRIBE", "PUBLISH", "PUBSUB", "PUNSUBSCRIBE",
        "QUIT", "READONLY", "READWRITE", "REPLCONF", "RESET", "ROLE", "SCRIPT", "SHUTDOWN", "SLOWLOG", "SPUBLISH", "SSUBSCRIBE", "SUBSCRIBE",
        "SUNSUBSCRIBE", "TIME", "UNSUBSCRIBE", "WAIT", "WAITAOF", "RDB.LOADAUX", "RDB.LOADSTRINGS", "RDB.READS",
        "FT.ALIASADD", "FT.ALIASDEL", "FT.ALIASLIST", "FT.ALIASUPDATE", "FT.CONFIG", "FT.DICTADD", "FT.DICTDEL", "FT.DICTDUMP", "FT.EXPLAIN",
        "FT.EXPLAINCLI", "FT.SYNDUMP", "FT.SYNUPDATE", "FT._ALIASADDIFNX", "FT._ALIASDELIFX", "FT._LIST",
    ];

    /// <summary>The subcommands of those containers that do.</summary>
    private static readonly string[] WithData =
        ["CLUSTER|COUNTKEYSINSLOT", "CLUSTER|FLUSHSLOT", "CLUSTER|GETKEYSINSLOT", "CLUSTER|SLOT-STATS", "CONFIG|SET"];

    private static readonly Dictionary<Dataset, TemporaryDirectory> Filled = [];

    public static IEnumerable<(string Section, string Dataset)> Sections =>
        from section in CaseFile.Sections
        from data in Dataset.All
        where section.Options.Contains(data.Name) || TestSize.Of(false, whenLong: section.Options.Contains($"({data.Name})"))
        select (section.Name, data.Name);

    [ClassCleanup]
    public static void DeleteData() => Filled.Values.ToList().ForEach(directory => directory.Dispose());

    [TestMethod]
    public async Task CommandTable_EveryRow_HasACase()
    {
        await using TestNode node = BudgetNode.Draw();
        string[] commands = [.. CaseFile.Sections.SelectMany(section => section.Cases).Select(one => one.Command)];
        string[] missing =
        [
            .. from row in node.Blueprint.Registry.Rows.Select(row => row.Spec)
               where row.Has(CommandFlags.WholeKeyspace) || (row.Keys != KeySpec.None && !row.Keys.IsSlotOnly) ||
                   !WithoutData.Contains(row.Name.TrimStart('_').Split('|')[0]) || WithData.Contains(row.Name)
               where !commands.Any(command => $"{command} ".StartsWith($"{row.Name.TrimStart('_').Replace('|', ' ')} ", StringComparison.Ordinal))
               select row.Name,
        ];
        Assert.IsEmpty(missing, $"cases.txt lacks {string.Join(", ", missing)}");
    }

    [TestMethod]
    [TestCategory(Tier.Extended)]
    [DynamicData(nameof(Sections))]
    public Task Commands_OnDataBeyondTheBudget_ReplyWithinTheBound(string section, string dataset) => CheckAsync(
        CaseFile.Sections.Single(one => one.Name == section), Dataset.All.Single(data => data.Name == dataset), offends: false);

    /// <summary>The first holds what it reads in a list of its own. The second reads nothing and leaves one small key, so only its
    /// undo steps and its journal entry are large. They run without a write limit.</summary>
    [TestMethod]
    [TestCategory(Tier.Extended)]
    [DataRow("local all = {} for i = 0, 299 do all[i] = redis.call('LINDEX', 'list', i) end return 1")]
    [DataRow("for i = 0, 299 do redis.call('SET', 'new', ARGV[1]) end return 1")]
    public Task Measurement_PlantedOffender_IsCaught(string script) =>
        CheckAsync(new("planted", [], [new($"EVAL \"{script}\" 0 #0", "1")]), Dataset.All[1], offends: true);

    private static async Task CheckAsync(CaseFile.Section section, Dataset data, bool offends)
    {
        List<string> failures = await RunAsync(section, data, offends);

        // The runtime trims the pooled buffers of earlier tests at times of its own. That can hide growth, but never fake it.
        for (int run = 1; run < 3 && failures.Count > 0 && failures.All(one => one.EndsWith(IsNotCaught, StringComparison.Ordinal)); run++)
        {
            failures = await RunAsync(section, data, offends);
        }

        Assert.IsEmpty(failures, $"\n{string.Join('\n', failures)}");
    }

    private static async Task<List<string>> RunAsync(CaseFile.Section section, Dataset data, bool offends)
    {
        var memory = new LiveMemory();
        using TemporaryDirectory directory = (await FillAsync(data)).Copy();
        using var target = new TcpListener(IPAddress.Loopback, 0);
        target.Start();
        _ = AcceptMigrationsAsync(target, memory);

        // The names of many keys count towards the limit, even if they are only deleted.
        long writeLimit = offends || data.Name == "names" ? 0 : WriteLimit;
        await using BudgetNode node = await BudgetNode.StartAsync(
            directory.Path, Budget, memory, section.Options.Contains("cluster"), writeLimit);
        List<string> failures = [];
        long bound = 0;
        foreach (CaseFile.Case one in section.Cases)
        {
            string line = one.Line.Replace("{port}", $"{((IPEndPoint)target.LocalEndpoint).Port}", StringComparison.Ordinal);
            string[] command = data.Arguments(line);
            byte[] request = BudgetNode.Encode(command);
            if (!one.Polls)
            {
                await node.UnloadAsync();
                memory.Start(bound = node.IsWrite(command) || section.Options.Contains("writes") ? WriteBound : ReadBound);
            }

            string reply = "";
            await Eventually.HoldsAsync(line, () => one.Accepts(reply = node.Run(request), data) || !one.Polls);
            long peak = memory.ReadPeak();
            bool exceeds = peak > bound + (BytesPerByteTransferred * (request.Length + node.Replies.Bytes));
            if (!one.Accepts(reply, data))
            {
                failures.Add($"{one.Command}: expected {data.Evaluate(one.Reply)}, got {reply}");
            }
            else if (exceeds != offends)
            {
                failures.Add($"{one.Command}: {(exceeds ? $"{peak / 1024} KB exceeds the bound" : IsNotCaught)}");
            }
        }

        return failures;
    }

    private static async Task<TemporaryDirectory> FillAsync(Dataset data)
    {
        if (!Filled.TryGetValue(data, out TemporaryDirectory? directory))
        {
            Filled[data] = directory = new TemporaryDirectory();
            await using BudgetNode node = await BudgetNode.StartAsync(directory.Path, budget: 1 << 30, new LiveMemory());
            foreach (string[][] commands in data.Commands().Chunk(100))
            {
                using var pipeline = new MemoryStream();
                Array.ForEach(commands, command => pipeline.Write(BudgetNode.Encode(command)));
                string[] replies = [node.Run(pipeline.ToArray()), .. commands.Skip(1).Select(_ => node.Replies.Read())];
                Assert.IsNull(Array.Find(replies, reply => reply.StartsWith('!')));
            }

            await node.UnloadAsync();
        }

        return directory;
    }

    /// <summary>Acknowledges and discards what MIGRATE sends, until the listener is closed.</summary>
    private static async Task AcceptMigrationsAsync(TcpListener target, LiveMemory memory)
    {
        while (true)
        {
            using TcpClient source = await target.AcceptTcpClientAsync();
            var commands = new ReplySummary(source.GetStream());
            try
            {
                while (true)
                {
                    commands.Read();
                    memory.Sample();
                    await source.GetStream().WriteAsync("+OK\r\n"u8.ToArray());
                }
            }
            catch (IOException)
            {
                // The node has closed the connection.
            }
        }
    }
}
