using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;
using Marekvs.Modules.Search.Catalog;
using Marekvs.Modules.Search.Distribution;
using Marekvs.Modules.Search.Planning;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Commands;

/// <summary>The commands about an index's words: synonyms, dictionaries, spelling and tag values.</summary>
internal sealed class WordCommands(IndexCatalog catalog, Coordinator coordinator)
{
    public Reply UpdateSynonyms(in CommandCall call)
    {
        string[] args = Arguments.Copy(call.Args);

        // Synonyms apply when a query runs, so there is no scan to skip.
        return IndexCommands.Shared(call, catalog.AddSynonyms(args[0], args[1], args[(args[2].Is("SKIPINITIALSCAN") ? 3 : 2)..]));
    }

    public Reply DumpSynonyms(in CommandCall call)
    {
        CatalogSnapshot definitions = catalog.Current;
        Synonyms synonyms = definitions.SynonymsOf(definitions.Find(ByteText.Of(call.Args[1])) ?? throw Errors.NoIndexToDescribe);
        call.Writer.Tree(synonyms.Groups.Select(static groups => (groups.Key, (object?)groups.ToArray())).ToArray());
        return Reply.Written;
    }

    /// <param name="call">FT.DICTADD or FT.DICTDEL.</param>
    /// <param name="adds">Which of the two.</param>
    public Reply ChangeDictionary(in CommandCall call, bool adds)
    {
        // The commands of a Redis master have no connection, and must not be refused.
        if (call.Args.Count - 2 > Limits.SearchDictionaryTermsMax && call.Session.Id != 0)
        {
            throw Errors.TooMany("terms in one command", Limits.SearchDictionaryTermsMax);
        }

        string[] args = Arguments.Copy(call.Args, Limits.SearchDocumentBytesMax);
        call.Session.HoldReply(catalog.ChangeDictionary(args[0], args[1..], adds, out int count));
        return Reply.Integer(count);
    }

    public Reply DumpDictionary(in CommandCall call) => IndexCommands.WriteSet(call.Writer, catalog.Current.Dictionary(ByteText.Of(call.Args[1])));

    public Reply TagValues(in CommandCall call)
    {
        string[] args = Arguments.Copy(call.Args);
        IndexDefinition index = catalog.Current.Require(args[0]);
        KeyAccess.Of(call.Session, forWriting: false).RequireAllOf(index);
        return index.Find(args[1]) is not { } field ? throw Errors.Of("No such field")
            : field.Type != FieldType.Tag ? throw Errors.Of("Not a tag field")
            : call.ReplyLater(async (reply, cancellation) =>
                IndexCommands.WriteSet(reply, (await coordinator.ListAsync(RequestKind.TagValues, index, args, cancellation)).Select(static row => row.Key)));
    }

    public Reply SpellCheck(in CommandCall call)
    {
        (string[] args, var access) = (Arguments.Copy(call.Args), KeyAccess.Of(call.Session, forWriting: false));
        return call.ReplyLater(async (reply, cancellation) =>
        {
            var request = SpellCheckRequest.Parse(catalog.Current, args);
            access.RequireAllOf(request.Index);
            ILookup<string, (string Term, double Score)> found = (await coordinator.ListAsync(RequestKind.SpellCheck, request.Index, args, cancellation))
                .ToLookup(static row => row.Key, static row => (row[ShardQueries.TermProperty].Text!, row.Score));
            WriteCorrections(reply, [.. request.Words.Where(one => !found[one.Word].Any(known => known.Term == one.Word)).Select(one => (one.Word, Best(
                found[one.Word].Concat(request.Included.Where(term => one.Pattern.Matches(ByteText.ToLower(term))).Select(static term => (term, 0.0))))))]);
        });
    }

    private static (string Term, double Score)[] Best(IEnumerable<(string Term, double Score)> corrections) =>
        [.. corrections.OrderByDescending(static one => one.Score).ThenBy(static one => one.Term, StringComparer.Ordinal).DistinctBy(static one => one.Term)];

    private static void WriteCorrections(RespWriter reply, (string Word, (string Term, double Score)[] Corrections)[] words) => reply.Tree(reply.IsResp3
        ? ReplyWriter.Map(("results", Array.ConvertAll(words, static word => (word.Word, (object?)Array.ConvertAll(word.Corrections, static one => ReplyWriter.Map((one.Term, one.Score)))))))
        : Array.ConvertAll(words, static word => ReplyWriter.List("TERM", word.Word, Array.ConvertAll(word.Corrections, static one => ReplyWriter.List(one.Score, one.Term)))));
}
