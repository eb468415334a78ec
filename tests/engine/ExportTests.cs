using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Propagation;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.Strings;
using Marekvs.Testing;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>Types of modules that know nothing of replicas, or fail them.</summary>
[TestClass]
public sealed class ExportTests
{
    [TestMethod]
    public async Task Type_WithAnRdbFormAlone_IsSentWhole()
    {
        await using var runner = new KeyspaceRunner(new NotesModule(propagate: null));
        runner.Run("NOTE k first");
        ReplicationBacklog backlog = Follow(runner);
        using ReplicationBacklog.Cursor cursor = backlog.Open(from: null)!;

        runner.Run("NOTE k second");

        byte[] sent = new byte[backlog.Offset];
        await cursor.ReadAsync(sent, CancellationToken.None);
        Assert.MatchesRegex("(?s)RESTORE.*first.*second.*REPLACE", Encoding.Latin1.GetString(sent));
    }

    [TestMethod]
    [DataRow(false)]
    [DataRow(true)]
    public async Task Change_ThatCannotBeTold_HappensAndEndsTheBacklog(bool throws)
    {
        await using var runner = new KeyspaceRunner(new NotesModule((_, _, _) => throws ? throw new InvalidOperationException() : false));
        ReplicationBacklog backlog = Follow(runner);

        Assert.AreEqual(":1\r\n:2\r\n", runner.Run("NOTE k first") + runner.Run("NOTE k second"));

        Assert.IsNotNull(backlog.Ending);
        Assert.IsNull(backlog.Open(from: 0));
    }

    [TestMethod]
    public async Task LargeSparseString_IsSentAsItsPagesThatAreNotZero()
    {
        const int Budget = 1024 * 1024;
        await using var runner = new KeyspaceRunner(new RunnerSettings(MemoryMax: Budget), new SortedStore(), new StringsModule());
        ReplicationBacklog backlog = Follow(runner, lag: 100 * Budget);
        using ReplicationBacklog.Cursor cursor = backlog.Open(from: null)!;

        runner.Connection.RunTransaction([["SET", "k", "start", "EX", "100"], ["SETRANGE", "k", $"{20 * Budget}", "end"]]);

        byte[] sent = new byte[backlog.Offset];
        await cursor.ReadAsync(sent, CancellationToken.None);
        Assert.IsLessThan(Budget / 16, sent.Length);
        Assert.MatchesRegex($@"(?s)MULTI.*SETRANGE\s+\$1\s+k\s+\$1\s+0\s+\S+\s+start.*SETRANGE.*{20 * Budget}.*end.*PEXPIREAT.*EXEC", Encoding.Latin1.GetString(sent));
    }

    private static ReplicationBacklog Follow(KeyspaceRunner runner, long lag = 1024)
    {
        var backlog = new ReplicationBacklog(0, default, () => (1024, lag));
        runner.Keyspace.Export.TakeSnapshot(() => backlog, CancellationToken.None)!.Dispose();
        return backlog;
    }

    private sealed class NotesModule(ChangeWriter? propagate) : IModule
    {
        private static readonly RecordKind Note = new(200, "note");

        public string Name => "notes";

        public void Register(IModuleRegistry registry)
        {
            registry.AddKeyType(new KeyType("notes", order: 200, isSingle: false, _ => "notes", Note)
            {
                Propagate = propagate,
                Rdb = new RdbForm(Dump, static (byte _, ref RdbReader _, Key _) => { }),
            });
            registry.AddCommands(new CommandSpec("NOTE", 3, CommandFlags.Write, KeySpec.One, Add));
        }

        private static Reply Add(in CommandCall call)
        {
            Key key = call.Open(call.Args[1]);
            key.Put(Note, call.Args[2], default);
            return Reply.Integer(key.CountOf(Note));
        }

        private static void Dump(Key key, RdbWriter writer)
        {
            writer.BeginValue(RdbValueType.Set);
            writer.WriteLength((ulong)key.CountOf(Note));
            for (ElementCursor walk = key.Scan(Note); walk.MoveNext();)
            {
                writer.WriteString(walk.Element);
            }
        }
    }
}
