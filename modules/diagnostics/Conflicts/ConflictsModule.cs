using System.Globalization;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Resp;
using static Marekvs.Abstractions.Commands.CommandFlags;
using static Marekvs.Abstractions.Commands.CommandRows;

namespace Marekvs.Modules.Diagnostics.Conflicts;

/// <summary>CONFLICTS: shows the writes that merges have discarded, on all connected nodes.</summary>
/// <param name="recorder">This node's log.</param>
/// <param name="requests">Reaches the other nodes.</param>
public sealed class ConflictsModule(ConflictRecorder recorder, IPeerRequests requests) : IModule
{
    private const CommandFlags Operator = Admin | NoScript;
    private const string Since = "8.10.0";
    private const string Complexity = "O(N) where N is the number of entries on all nodes.";
    private const string Filters = "[MATCH <pattern>] [DB <index>] [KIND <kind>] [SINCE <unix-ms>] [ID <id>]";

    private readonly ClusterConflicts _cluster = new(recorder, requests);

    /// <inheritdoc/>
    public string Name => "conflicts";

    private static CommandHandler Help { get; } = HelpText.For("CONFLICTS",
        ($"LIST [CURSOR <cursor>] [COUNT <count>] {Filters}",
            "Return the next cursor, up to <count> (10) conflicts with the newest first, and the nodes that did not answer."),
        ($"STATS {Filters}", "Return the number of conflicts of each kind, and the nodes that did not answer."),
        ($"CLEAR {Filters}", "Remove conflicts from the log, and return their number."));

    /// <inheritdoc/>
    public void Register(IModuleRegistry registry) => registry.AddCommands(
        "server",
        Row("CONFLICTS|LIST", -2, Operator, List, Since, Complexity, "Lists the writes that merges have discarded.", "nondeterministic_output"),
        Row("CONFLICTS|STATS", -2, Operator, Stats, Since, Complexity, "Counts the logged conflicts by kind.", "nondeterministic_output"),
        Row("CONFLICTS|CLEAR", -2, Operator, Clear, Since, Complexity, "Removes conflicts from the log."),
        Row("CONFLICTS|HELP", 2, Loading | Stale, Help, Since, "O(1)", "Explains the subcommands."));

    private static void Write(RespWriter reply, LoggedConflict entry, int database)
    {
        reply.Map(15);
        Field(reply, "id").Bulk(entry.Id.ToString("x16", CultureInfo.InvariantCulture));
        Field(reply, "kind").Bulk(entry.Label);
        Field(reply, "db").Integer(database);
        Field(reply, "key").Bulk(StoredName.ForClients(entry.Key));
        Field(reply, "type").Bulk(entry.Type);
        Write(Field(reply, "element"), entry.Element);
        Write(Field(reply, "value"), entry.Value);
        Field(reply, "length").Integer(entry.Length);
        Write(Field(reply, "expires-at"), entry.Deadline == Cell.NoDeadline ? null : entry.Deadline);
        Write(reply, "loser", entry.Loser);
        Write(reply, "winner", entry.Winner);
    }

    private static void Write(RespWriter reply, string name, ConflictSide side)
    {
        Write(Field(reply, $"{name}-node"), side.IsKnown ? side.Dot.Origin.Node : null);
        Write(Field(reply, $"{name}-region"), side.IsKnown ? System.Text.Encoding.UTF8.GetBytes(side.Region) : null);
        Write(Field(reply, $"{name}-time"), side.IsKnown ? side.Time : null);
    }

    private static RespWriter Field(RespWriter reply, string name)
    {
        reply.Bulk(name);
        return reply;
    }

    private static void Write(RespWriter reply, byte[]? bytes)
    {
        if (bytes is null)
        {
            reply.Nil();
        }
        else
        {
            reply.Bulk(bytes);
        }
    }

    private static void Write(RespWriter reply, long? number) => reply.Write(number is { } known ? Reply.Integer(known) : Reply.Nil);

    private static void WriteNodes(RespWriter reply, ushort[] nodes)
    {
        reply.Array(nodes.Length);
        Array.ForEach(nodes, node => reply.Integer(node));
    }

    private Reply List(in CommandCall call)
    {
        var query = new ConflictQuery(call, includesRoutine: false);
        return query.Read(call.Args, isPaged: true) is { } error ? Reply.Error(error) : call.ReplyLater((reply, _) => ListAsync(query, reply));
    }

    private Reply Stats(in CommandCall call)
    {
        var query = new ConflictQuery(call, includesRoutine: true);
        return query.Read(call.Args, isPaged: false) is { } error ? Reply.Error(error) : call.ReplyLater((reply, _) => StatsAsync(query, reply));
    }

    private Reply Clear(in CommandCall call)
    {
        var query = new ConflictQuery(call, includesRoutine: true);
        return query.Read(call.Args, isPaged: false) is { } error ? Reply.Error(error) : call.ReplyLater((reply, _) => ClearAsync(query, reply));
    }

    private async Task ListAsync(ConflictQuery query, RespWriter reply)
    {
        GatheredConflicts index = await _cluster.IndexAsync().ConfigureAwait(false);
        LoggedConflict[] next =
        [
            .. index.Entries.Values.Where(entry => (query.Cursor == 0 || ConflictQuery.PositionOf(entry) < query.Cursor) && query.Matches(entry))
                .OrderByDescending(ConflictQuery.PositionOf).Take(query.Count + 1),
        ];
        LoggedConflict[] page = [.. next.Take(query.Count)];
        GatheredConflicts whole = page.Length == 0 ? index : await _cluster.ReadAsync(index, page).ConfigureAwait(false);
        LoggedConflict[] entries = [.. page.Select(entry => whole.Entries.GetValueOrDefault(entry.Id)).OfType<LoggedConflict>()];
        reply.Array(3);
        reply.Bulk(next.Length > page.Length ? ConflictQuery.PositionOf(page[^1]).ToString("x", CultureInfo.InvariantCulture) : "0");
        reply.Array(entries.Length);
        Array.ForEach(entries, entry => Write(reply, entry, query.DatabaseOf(entry)));
        WriteNodes(reply, whole.Missing);
    }

    private async Task StatsAsync(ConflictQuery query, RespWriter reply)
    {
        GatheredConflicts index = await _cluster.IndexAsync().ConfigureAwait(false);
        Dictionary<string, int> counts = index.Entries.Values.Where(query.Matches).CountBy(static entry => entry.Label).ToDictionary();
        reply.Map(LoggedConflict.Labels.Count + 1);
        foreach (string label in LoggedConflict.Labels)
        {
            Field(reply, label).Integer(counts.GetValueOrDefault(label));
        }

        WriteNodes(Field(reply, "missing-nodes"), index.Missing);
    }

    private async Task ClearAsync(ConflictQuery query, RespWriter reply)
    {
        GatheredConflicts index = await _cluster.IndexAsync().ConfigureAwait(false);
        LoggedConflict[] entries = [.. index.Entries.Values.Where(entry => query.Matches(entry) && query.IsAllowed(entry, forWriting: true))];
        await _cluster.ClearAsync(index, entries).ConfigureAwait(false);
        reply.Integer(entries.Length);
    }
}
