using Marekvs.Modules.Search.Catalog;
using Marekvs.Modules.Search.Queries;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Text;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Planning;

/// <summary>The arguments of FT.SPELLCHECK.</summary>
/// <param name="Index">The index.</param>
/// <param name="Words">Those of the query, each with the pattern of its corrections.</param>
/// <param name="Included">Terms of dictionaries, which are corrections too.</param>
/// <param name="Timeout">The default of queries.</param>
internal sealed record SpellCheckRequest(IndexDefinition Index, IReadOnlyList<(string Word, TermPattern Pattern)> Words, IReadOnlyList<string> Included, TimeSpan Timeout)
{
    private const int DistanceMax = 4;

    public static SpellCheckRequest Parse(CatalogSnapshot catalog, string[] arguments)
    {
        var args = new Arguments(arguments);
        IndexDefinition index = catalog.Require(args.Next("the index"));
        string text = args.Next("the query");
        var options = new QueryOptions(catalog, index);
        (int distance, List<string> included, List<string> excluded) = (1, [], []);
        while (args.HasMore)
        {
            if (args.Accept("DISTANCE"))
            {
                distance = (int)args.Integer("DISTANCE", min: 1, DistanceMax);
            }
            else if (args.Accept("TERMS"))
            {
                List<string> terms = args.Accept("INCLUDE") ? included : args.Accept("EXCLUDE") ? excluded : throw Errors.Of("TERMS needs INCLUDE or EXCLUDE");
                string name = args.Next("TERMS");
                terms.AddRange(catalog.Dictionary(name).Any() ? catalog.Dictionary(name) : throw Errors.Of($"Dict does not exist: {Errors.Shown(name)}"));
            }
            else if (!options.TryParse(args))
            {
                throw args.Unknown();
            }
        }

        IEnumerable<string> words = options.Parse(text).Root.Texts.OfType<WordNode>().Select(static node => node.Word).Except(excluded.Select(ByteText.ToLower));
        return new SpellCheckRequest(index, [.. words.Select(word => (word, TermPattern.Fuzzy(word, distance)))], included, options.Timeout);
    }
}
