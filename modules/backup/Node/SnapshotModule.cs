using System.Globalization;
using System.Text;
using System.Text.Json;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Services;
using Marekvs.Abstractions.Storage;
using Marekvs.Modules.Backup.Format;
using static Marekvs.Abstractions.Commands.CommandFlags;
using static Marekvs.Abstractions.Commands.CommandRows;

namespace Marekvs.Modules.Backup.Node;

/// <summary>SNAPSHOT: what <c>marekvs backup</c> and <c>marekvs restore</c> ask of a node.</summary>
public sealed class SnapshotModule(
    ISnapshotSource source, IClusterTopology topology, ISharedMaps maps, IKeyspaceCalls keyspace, ICheckpoints checkpoints,
    IClientDirectory clients, IBackgroundTasks tasks, TimeProvider time) : IModule, IBackgroundJob, INodeLifecycle
{
    private const CommandFlags Flags = Admin | NoScript | NoMulti;
    private const string Since = "8.10.0";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan ArriveWithin = TimeSpan.FromSeconds(Limits.BackupCutSeconds / 3);
    private static readonly byte[] Ok = LateReplies.Simple("OK");

    private readonly NodeView _node = new(source, topology, maps);
    private readonly OpenSnapshot _snapshot = new(source, clients, time);

    // Used under the snapshot's lock.
    private readonly RecordWriter _page = new();

    private delegate Task<byte[]> Step(long client, byte[][] arguments, CancellationToken stopping);

    public string Name => "snapshot";

    public TimeSpan Interval => TimeSpan.FromSeconds(1);

    public void Register(IModuleRegistry registry) => registry.AddCommands(
        "server",
        Row("SNAPSHOT|INFO", 2, Flags, Describe, Since, "O(N) where N is the number of nodes.", "Describes the node to the backup tool."),
        Row("SNAPSHOT|CHECKPOINT", 2, Flags, Later(CheckpointAsync), Since, "O(N) where N is the number of changed keys.", "Writes changed keys to the store."),
        Row("SNAPSHOT|OPEN", 3, Flags, Later(Open), Since, "O(1)", "Takes a snapshot of some partitions."),
        Row("SNAPSHOT|CUT", -3, Flags, Later(CutAsync), Since, "O(1)", "Ends the snapshot at a timestamp."),
        Row("SNAPSHOT|ENTRIES", 2, Flags, Later(Read(static (from, page) => from.ReadEntries(page))), Since, "O(1)", "Returns the snapshot's next journal entries."),
        Row("SNAPSHOT|ROWS", 2, Flags, Later(Read(static (from, page) => from.ReadRows(page))), Since, "O(1)", "Returns the snapshot's next rows."),
        Row("SNAPSHOT|CLOSE", 2, Flags, Later(Close), Since, "O(1)", "Releases the snapshot."),
        Row("SNAPSHOT|MAPS", 2, Flags, Later(ReadMaps), Since, "O(N) where N is the size of the shared maps.", "Returns functions, users and settings."),
        Row("SNAPSHOT|ADDMAPS", 3, Flags, Later(AddMapsAsync), Since, "O(N) where N is the size of the shared maps.", "Adds missing functions, users and settings."),
        Row("SNAPSHOT|TYPES", 2, Flags, ListTypes, Since, "O(1)", "Lists the key types of the loaded modules."),
        Row("SNAPSHOT|LOAD", 5, Flags | Write | DenyOom, KeySpec.Range(2, 2).Used(KeyUse.RW | KeyUse.Update), Load, Since,
            "O(N) where N is the number of records.", "Adds records from a backup to a key.").Plain(),
        Row("SNAPSHOT|DONE", 3, Flags, Later(NoteDoneAsync), Since, "O(1)", "Records the time of a complete backup."),
        Row("SNAPSHOT|HELP", 2, Loading | Stale, HelpText.For("SNAPSHOT",
            ("INFO", "Describe this node. These subcommands are for marekvs backup and marekvs restore."),
            ("CHECKPOINT", "Write changed keys to the store."),
            ("OPEN <partitions>", "Take a snapshot for this connection, and return its earliest cut."),
            ("CUT <timestamp> [<origin> ...]", "End it at a timestamp, once the origins' writes have arrived."),
            ("ENTRIES", "Return its next journal entries."),
            ("ROWS", "Return its next rows."),
            ("CLOSE", "Release it."),
            ("MAPS", "Return functions, users and settings."),
            ("ADDMAPS <maps>", "Add those of them that are missing."),
            ("TYPES", "List the key types of the loaded modules."),
            ("LOAD <key> <type> <records>", "Add records from a backup to a key."),
            ("DONE <unix-seconds>", "Record the time of a complete backup.")),
            Since, "O(1)", "Explains the subcommands."));

    public ValueTask<bool> RunStepAsync(CancellationToken stopping)
    {
        _snapshot.CloseAbandoned();
        return new(false);
    }

    public Task StartAsync(CancellationToken stopping) => Task.CompletedTask;

    public Task StopAsync() => Task.Run(() => _snapshot.Close(client: null));

    private static byte[] Bulk(ReadOnlySpan<byte> bytes) => [.. Encoding.ASCII.GetBytes($"${bytes.Length}\r\n"), .. bytes, .. "\r\n"u8];

    private static ulong Number(byte[] digits) => ulong.Parse(digits, NumberStyles.None, CultureInfo.InvariantCulture);

    private static Reply ListTypes(in CommandCall call) => Reply.Bulk(Encoding.UTF8.GetBytes(string.Join('\n', call.Keyspace.Types.Select(static type => type.Name))));

    private static Reply Load(in CommandCall call)
    {
        string name = Encoding.UTF8.GetString(call.Args[3]);
        if (call.Keyspace.Types.FirstOrDefault(type => type.Name == name) is not { } wanted)
        {
            return Reply.Error("ERR no loaded module has this type"u8);
        }

        if (!call.TryOpen(call.Args[2], wanted, out Key key))
        {
            return Reply.WrongType;
        }

        try
        {
            KeyRecords.Load(call.Args[4], wanted, key);
            return Reply.Ok;
        }
        catch (RecordFormatException e)
        {
            return Reply.Error($"ERR invalid records: {e.Message}");
        }
    }

    private Reply Describe(in CommandCall call)
    {
        ClusterView view = topology.ViewFor(call.Session);
        Peer[] peers =
        [
            .. view.Members.Where(static member => !member.IsSelf && member.State is not (MemberState.Left or MemberState.Joining)).Select(member =>
                new Peer(member.Origin.Value, member.Host, member.RespPort, NodeView.IsUp(member), member.Region == view.Self.Region)),
        ];
        var facts = new NodeFacts(_node.Cluster ?? "", view.Self.Origin.Node, keyspace.Databases, PartitionCodec.Write(source.Held), peers);
        call.Writer.Bulk(JsonSerializer.SerializeToUtf8Bytes(facts, BackupJson.Default.NodeFacts));
        return Reply.Written;
    }

    /// <summary>Steps wait for the disk and for peers, so they leave the socket thread.</summary>
    private CommandHandler Later(Step step) => (in CommandCall call) =>
    {
        var session = (IClientSession)call.Session;
        byte[][] arguments = new byte[call.Args.Count - 2][];
        for (int i = 0; i < arguments.Length; i++)
        {
            arguments[i] = call.Args[i + 2].ToArray();
        }

        session.Redact(~0b11UL);
        session.ReplyLater(tasks.Run(async stopping =>
        {
            try
            {
                return await step(session.Id, arguments, stopping);
            }
            catch (Exception e) when (e is IOException or OperationCanceledException)
            {
                return LateReplies.Error($"TRYAGAIN {e.Message}");
            }
            catch (Exception e) when (e is StorageException or SharedMapException or RecordFormatException or FormatException or OverflowException
                or ArgumentException or OutOfMemoryException)
            {
                return LateReplies.Error($"ERR {e.Message}");
            }
        }));
        return Reply.None;
    };

    private async Task<byte[]> CheckpointAsync(long client, byte[][] arguments, CancellationToken stopping)
    {
        await checkpoints.RunAsync();
        return Ok;
    }

    private Task<byte[]> Open(long client, byte[][] arguments, CancellationToken stopping) => Task.FromResult(
        _snapshot.TryOpen(client, PartitionCodec.Read(arguments[0]), stopping) is { } newest
            ? LateReplies.Simple($"{newest.Value}")
            : LateReplies.Error("ERR another backup is running"));

    private async Task<byte[]> CutAsync(long client, byte[][] arguments, CancellationToken stopping)
    {
        Origin[] writers = [.. arguments.Skip(1).Select(static origin => new Origin(checked((uint)Number(origin))))];
        for (long began = time.GetTimestamp(); time.GetElapsedTime(began) < ArriveWithin; await Task.Delay(PollInterval, time, stopping))
        {
            if (_snapshot.TryCut(client, new Stamp(Number(arguments[0])), writers) is { } included)
            {
                byte[] vector = new byte[included.EncodedLength];
                included.Write(vector);
                return Bulk(vector);
            }
        }

        throw new IOException("writes of other nodes have not arrived in time; see marekvs cluster status");
    }

    private Step Read(Action<IPartitionSnapshot, RecordWriter> read) => (client, _, _) => Task.FromResult(_snapshot.Use(client, snapshot =>
    {
        try
        {
            read(snapshot, _page);
            return Bulk(_page.Written);
        }
        finally
        {
            _page.Clear();
        }
    }));

    private Task<byte[]> Close(long client, byte[][] arguments, CancellationToken stopping)
    {
        _snapshot.Close(client);
        return Task.FromResult(Ok);
    }

    private Task<byte[]> ReadMaps(long client, byte[][] arguments, CancellationToken stopping) => Task.FromResult(Bulk(MapCodec.Write(_node.ReadMaps())));

    /// <summary>Existing entries stay, so that a restore undoes no change of a password.</summary>
    private async Task<byte[]> AddMapsAsync(long client, byte[][] arguments, CancellationToken stopping)
    {
        foreach ((string name, Dictionary<byte[], byte[]> entries) in MapCodec.Read(arguments[0]).Where(static map => NodeView.IsRestored(map.Key)))
        {
            await source.AddMissingAsync(name, entries);
        }

        return Ok;
    }

    private async Task<byte[]> NoteDoneAsync(long client, byte[][] arguments, CancellationToken stopping)
    {
        await BackupReport.NoteBackupAsync(maps, checked((long)Number(arguments[0])));
        return Ok;
    }
}
