using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Keys;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>RESTORE builds a large key hidden, in batches. A module's RDB reader must not notice that.</summary>
[TestClass]
public sealed class LargeRestoreTests
{
    [TestMethod]
    [DataRow(ElementOrder.ByName)]
    [DataRow(ElementOrder.ByHash)]
    public async Task Reader_ThatReadsItsOwnWrites_SeesWhatItSeesInOneStep(ElementOrder order)
    {
        var module = new CuriousModule(order);
        await using var runner = new KeyspaceRunner(new RunnerSettings(), new SortedStore(), module, new KeysModule());
        await using var building = new KeyspaceRunner(new RunnerSettings { LargeKeyRecords = 1 }, new SortedStore(), module, new KeysModule());
        runner.Run("CURIOUS source");
        string dump = runner.Run("DUMP source");
        string payload = dump[(dump.IndexOf('\n', StringComparison.Ordinal) + 1)..^2];

        Assert.AreEqual("+OK\r\n", runner.Connection.RunArguments("RESTORE", "new", "0", payload));
        string expected = module.Seen;
        Assert.AreEqual("+OK\r\n", building.Connection.RunArguments("RESTORE", "new", "0", payload));

        Assert.IsGreaterThan(2, building.Keyspace.Statistics.JournalEntries);
        Assert.Contains("c=3+5", expected);
        Assert.AreEqual(expected, module.Seen);
        Assert.AreEqual(runner.Run("DUMP new"), building.Run("DUMP new"));
    }

    private sealed class CuriousModule(ElementOrder order) : IModule
    {
        private readonly RecordKind _kind = new(200, "item", index: new RecordIndex(201, "items by value", WriteEntry, isRanked: true)) { Order = order };

        public string Name => "curious";

        /// <summary>What the reader found in its last run.</summary>
        public string Seen { get; private set; } = "";

        public void Register(IModuleRegistry registry)
        {
            registry.AddKeyType(new KeyType("curious", order: 200, isSingle: false, _ => "raw", _kind)
            {
                Rdb = RdbForm.OfModule(new RdbModuleType("curious01", version: 1), Save, Load),
            });
            registry.AddCommands(new CommandSpec("CURIOUS", 2, CommandFlags.Write, KeySpec.One, Create));
        }

        private static void WriteEntry(ReadOnlySpan<byte> element, in ElementValue value, RecordWriter entry)
        {
            entry.WriteBytes(value.Payload);
            entry.WriteBytes(element);
        }

        private static string Show(ElementCursor walk)
        {
            var shown = new StringBuilder();
            while (walk.MoveNext())
            {
                walk.Value.CounterWorth.TryGetInteger(out Int128 counted);
                shown.Append(provider: null, $"{Encoding.ASCII.GetString(walk.Element)}={Encoding.ASCII.GetString(walk.Value.Payload)}+{counted} ");
            }

            return shown.ToString();
        }

        private Reply Create(in CommandCall call) => Reply.Boolean(call.Open(call.Args[1]).Put(_kind, "a"u8, "1"u8));

        private void Save(Key key, RdbModuleWriter writer) => writer.WriteString(Encoding.ASCII.GetBytes(Show(key.Scan(_kind))));

        private void Load(ref RdbModuleReader reader, Key key)
        {
            reader.ReadString();
            foreach (string item in (string[])["a9", "b7", "c3", "d1", "e2", "b8", "f4"])
            {
                key.Put(_kind, [(byte)item[0]], [(byte)item[1]]);
            }

            key.Increment(_kind, "c"u8, new CounterSum((Int128)2));
            key.Increment(_kind, "c"u8, new CounterSum((Int128)3));
            key.Remove(_kind, "e"u8);
            ElementCursor removed = key.Scan(_kind, "f"u8);
            removed.MoveNext();
            key.RemoveAt(_kind, removed);
            RecordKind index = _kind.Index!.Kind;
            Seen = string.Join(
                '|',
                Show(key.Scan(_kind)),
                Show(key.Scan(_kind, reverse: true)),
                Show(key.Scan(_kind, "b"u8)),
                Show(key.Scan(_kind, "b"u8, reverse: true)),
                Show(key.Scan(index)),
                Show(key.ScanAt(index, 2)),
                Show(order == ElementOrder.ByHash ? key.ScanFrom(_kind, uint.MaxValue / 2) : key.ScanAt(_kind, 1, reverse: true)),
                $"{key.RankOf(index, "8b"u8)} {key.CountOf(_kind)} {key.Type!.Name}");
        }
    }
}
