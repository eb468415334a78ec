using System.Globalization;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Resp;
using Marekvs.Modules.Search.Catalog;
using Marekvs.Modules.Search.Distribution;
using Marekvs.Modules.Search.Indexing;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Commands;

/// <summary>The commands that create, describe and drop indexes.</summary>
internal sealed class IndexCommands(IndexCatalog catalog, IndexAccess access, Coordinator coordinator, Cursors cursors, INodeCommands commands)
{
    /// <summary>Acknowledges a change of the catalog once the connected nodes have it.</summary>
    public static Reply Shared(in CommandCall call, Task change)
    {
        call.Session.HoldReply(change);
        return Reply.Ok;
    }

    /// <summary>For the forms that a Redis master sends, which do nothing where the plain command fails for the state that it finds.</summary>
    public static CommandHandler Unless(Func<string[], bool> isDone, CommandHandler handler) => (in call) => isDone(Arguments.Copy(call.Args)) ? Reply.Ok : handler(call);

    /// <summary>The counts of an index tell something about all its keys, and a temporary one deletes them.</summary>
    public Reply Create(in CommandCall call)
    {
        ISession session = call.Database == 0 ? call.Session : throw Errors.Of("Cannot create index on db != 0");
        Task created = catalog.Create(Arguments.Copy(call.Args), index =>
        {
            KeyAccess.Of(session, forWriting: false).RequireAllOf(index);
            (index.TemporarySeconds > 0 ? KeyAccess.Of(session, forWriting: true) : KeyAccess.All).RequireAllOf(index);
        });
        return Shared(call, Task.WhenAll(created, access.WaitBrieflyAsync(ByteText.Of(call.Args[1]))));
    }

    public Reply Alter(in CommandCall call)
    {
        KeyAccess.Of(call.Session, forWriting: false).RequireAllOf(catalog.Current.Find(ByteText.Of(call.Args[1])) ?? throw Errors.NoIndexToDescribe);
        return Shared(call, catalog.Alter(Arguments.Copy(call.Args)));
    }

    /// <param name="call">FT.DROPINDEX, or the older FT.DROP.</param>
    /// <param name="deletesByDefault">Which of the two.</param>
    public Reply Drop(in CommandCall call, bool deletesByDefault)
    {
        var args = new Arguments(Arguments.Copy(call.Args));
        IndexDefinition index = catalog.Current.Find(args.Next("the index")) ?? throw Errors.NoIndexToDrop;
        bool deletes = args.Accept("DD") || (!args.Accept("KEEPDOCS") && !args.Accept("_FORCEKEEPDOCS") && deletesByDefault);

        // Older versions of redis-py send an empty argument in place of none.
        args.Accept("");
        args.ExpectEnd();
        KeyAccess.Of(call.Session, forWriting: deletes).RequireAllOf(index);
        if (!deletes)
        {
            return Shared(call, catalog.Drop(index));
        }

        return call.ReplyLater(async (reply, cancellation) =>
        {
            await DropWithDocumentsAsync(index, cancellation);
            reply.Write(Reply.Ok);
        });
    }

    /// <summary>The index goes last, so a drop that was interrupted can be repeated.</summary>
    public async Task DropWithDocumentsAsync(IndexDefinition index, CancellationToken cancellation)
    {
        await DocumentPurge.RunAsync(ListAsync, DeleteAsync);
        await catalog.Drop(index);

        async Task<List<string>> ListAsync(long limit)
        {
            string count = Math.Min(limit, catalog.Current.Settings.SearchResultsMax).ToString(CultureInfo.InvariantCulture);
            List<Row> rows = await coordinator.ListAsync(RequestKind.Search, index, [index.Name, "*", "NOCONTENT", "LIMIT", "0", count, "TIMEOUT", "0"], cancellation);
            return rows.ConvertAll(static row => row.Key);
        }

        async Task<long> DeleteAsync(string[] keys)
        {
            RespValue reply = await commands.RunAsync(database: 0, ["DEL".ToBytes(), .. keys.Select(static key => key.ToBytes())]);
            return reply.IsError ? throw new QueryException(reply.Text!) : reply.Number;
        }
    }

    public Reply Info(in CommandCall call)
    {
        IndexDefinition index = catalog.Current.Find(ByteText.Of(call.Args[1])) ?? throw Errors.NoIndexToDescribe;
        bool showsKeys = KeyAccess.Of(call.Session, forWriting: false).AllowsAllOf(index);
        return call.ReplyLater(async (reply, cancellation) =>
        {
            IndexStatistics sum = (await coordinator.ListAsync(RequestKind.Statistics, index, [], cancellation)).Select(IndexStatistics.Of).Aggregate(static (one, other) => one.Add(other));
            reply.Tree(IndexInfo.Describe(index, showsKeys ? sum : sum with { LastErrorKey = "" }, cursors.Count, reply.IsResp3));
        });
    }

    public Reply List(in CommandCall call) => WriteSet(call.Writer, catalog.Current.Indexes.Keys);

    public Reply SetAlias(in CommandCall call, bool mayReplace) => Shared(call, catalog.SetAlias(ByteText.Of(call.Args[1]), ByteText.Of(call.Args[2]), mayReplace));

    public Reply RemoveAlias(in CommandCall call) => Shared(call, catalog.RemoveAlias(ByteText.Of(call.Args[1])));

    public Reply ListAliases(in CommandCall call)
    {
        CatalogSnapshot definitions = catalog.Current;
        IndexDefinition index = definitions.Find(ByteText.Of(call.Args[1])) ?? throw Errors.NoIndexToDescribe;
        return WriteSet(call.Writer, definitions.Aliases.Where(alias => alias.Value == index).Select(static alias => alias.Key));
    }

    public Reply SetConfig(in CommandCall call) => Shared(call, catalog.Configure(ByteText.Of(call.Args[2]), ByteText.Of(call.Args[3])));

    /// <param name="call">FT.CONFIG GET or HELP.</param>
    /// <param name="describes">Which of the two.</param>
    public Reply GetConfig(in CommandCall call, bool describes)
    {
        (string Name, string Description, string Value)[] found = [.. catalog.Current.Settings.Find(call.Args.Count > 2 ? ByteText.Of(call.Args[2]) : "*")];
        call.Writer.Tree(call.Writer.IsResp3
            ? Array.ConvertAll(found, one => (one.Name, describes ? ReplyWriter.Map(("Description", one.Description), ("Value", one.Value)) : (object?)one.Value))
            : Array.ConvertAll(found, one => describes ? ReplyWriter.List(one.Name, "Description", one.Description, "Value", one.Value) : ReplyWriter.List(one.Name, one.Value)));
        return Reply.Written;
    }

    public static Reply WriteSet(RespWriter reply, IEnumerable<string> items)
    {
        List<string> sorted = [.. items.Distinct().Order(StringComparer.Ordinal)];
        reply.Set(sorted.Count);
        sorted.ForEach(reply.Tree);
        return Reply.Written;
    }
}
