using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;
using Marekvs.Modules.VectorSets;
using Marekvs.Modules.VectorSets.Commands;
using Marekvs.Modules.VectorSets.Exchange;
using Marekvs.Modules.VectorSets.Graphs;
using Marekvs.Modules.VectorSets.Records;
using static Marekvs.Abstractions.Commands.CommandFlags;
using static Marekvs.Abstractions.Commands.CommandRows;
using static Marekvs.Abstractions.Commands.KeyUse;

[assembly: MarekvsPlugin(typeof(VectorSetsModule), typeof(VectorIndexer))]

namespace Marekvs.Modules.VectorSets;

/// <summary>The vector set commands.</summary>
public sealed class VectorSetsModule(VectorIndexer indexer, TimeProvider time) : IModule
{
    private const string TypeName = "vectorset";
    private const string Since = "8.0.0";
    private const string Lookup = "O(log(N)) where N is the number of elements.";
    private const string ByResults = "O(log(N) + M) where N is the number of elements and M the number returned.";

    private static readonly KeySpec Reads = KeySpec.One.Used(RO | Access);
    private static readonly KeySpec Updates = KeySpec.One.Used(RW | Update);

    /// <inheritdoc/>
    public string Name => "vectorsets";

    /// <inheritdoc/>
    public string ListedName => TypeName;

    /// <inheritdoc/>
    public int? ListedVersion => 1;

    /// <inheritdoc/>
    public void Register(IModuleRegistry registry)
    {
        ArgumentNullException.ThrowIfNull(registry);
        registry.AddKeyType(new KeyType(TypeName, order: 9, isSingle: false, static _ => "raw", VectorRecords.Vector, VectorRecords.Attributes, VectorRecords.Shape)
        {
            Rdb = RdbForm.OfModule(new RdbModuleType(TypeName, version: 0), new VectorSetRdb(indexer).Save, VectorSetRdb.Load),
            Propagate = VectorPropagation.Write,
        });
        var writes = new VectorWrites(indexer.Pacer);
        var graphs = new GraphReads(indexer, time);
        CommandSpec[] commands =
        [
            Row("VADD", -5, Write | DenyOom, Updates, writes.Add, Since, Lookup,
                "Adds an element to a vector set, or replaces its vector.").Plain(),
            Row("VCARD", 2, ReadOnly | Fast, Reads, VectorReads.Count, Since, "O(1)",
                "Counts the elements of a vector set."),
            Row("VDIM", 2, ReadOnly | Fast, Reads, VectorReads.Dimensions, Since, "O(1)",
                "Returns the number of dimensions of a vector set."),
            Row("VEMB", -3, ReadOnly | Fast, Reads, VectorReads.Embedding, Since, Lookup,
                "Returns the vector of an element."),
            Row("VGETATTR", 3, ReadOnly | Fast, Reads, VectorReads.Attributes, Since, Lookup,
                "Returns the attributes of an element."),
            Row("VINFO", 2, ReadOnly | Fast, Reads, graphs.Info, Since, "O(1)",
                "Describes a vector set and its graph."),
            Row("VISMEMBER", 3, ReadOnly, Reads, VectorReads.IsMember, "8.2.0", Lookup,
                "Tells whether a vector set has an element."),
            Row("VLINKS", -3, ReadOnly | Fast, Reads, graphs.Links, Since, Lookup,
                "Lists the neighbours of an element in each layer of the graph."),
            Row("VRANDMEMBER", -2, ReadOnly, Reads, VectorReads.Draw, Since, "O(M*log(N)) where N is the number of elements and M the number returned.",
                "Returns elements of a vector set chosen at random.", "nondeterministic_output"),
            Row("VRANGE", -4, ReadOnly, Reads, VectorReads.Range, "8.4.0", ByResults,
                "Lists the elements of a vector set between two names."),
            Row("VREM", 3, Write, KeySpec.One.Used(RW | Delete), writes.Remove, Since, Lookup,
                "Removes an element from a vector set."),
            Row("VSETATTR", 4, Write | Fast, Updates, VectorWrites.SetAttributes, Since, Lookup,
                "Sets or removes the attributes of an element."),
            Row("VSIM", -4, ReadOnly, Reads, graphs.Similar, Since, ByResults,
                "Finds the elements that are most similar to a vector or to an element."),
        ];
        registry.AddCommands("vectorset", [.. commands.Select(static command => command.InCategories().Guarded(WithErrorReplies))]);
    }

    private static CommandHandler WithErrorReplies(CommandHandler handler) => (in call) =>
    {
        try
        {
            return handler(call);
        }
        catch (VectorCommandException e)
        {
            return Reply.Error(e.Reply);
        }
        catch (QueryException e)
        {
            return Reply.Error(e.Message);
        }
    };
}
