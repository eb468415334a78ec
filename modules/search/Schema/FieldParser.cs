using Marekvs.Abstractions;
using Marekvs.Hnsw;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Schema;

/// <summary>Reads the fields of a schema.</summary>
internal static class FieldParser
{
    private const int LinksMax = 512;

    public static void AddFields(IndexDefinition index, Arguments args)
    {
        if (!args.HasMore)
        {
            throw Errors.Of("Fields arguments are missing");
        }

        while (args.HasMore)
        {
            FieldDefinition field = index.Fields.Count < Limits.SearchFieldsMax ? Parse(index, args) : throw Errors.TooMany("fields", Limits.SearchFieldsMax);
            if (!index.FieldsByName.TryAdd(field.Name, field))
            {
                throw Errors.Of($"Duplicate field in schema - {Errors.Shown(field.Name)}");
            }
        }
    }

    private static FieldDefinition Parse(IndexDefinition index, Arguments args)
    {
        string identifier = args.Next("SCHEMA");
        string name = args.Accept("AS") ? args.Next("AS") : identifier;
        string typeName = args.HasMore ? args.Next("") : throw Errors.Of($"Field `{Errors.Shown(name)}` does not have a type");
        FieldType type = Named<FieldType>(typeName) ??
            throw (typeName.Is("GEOSHAPE") ? Errors.Unsupported("GEOSHAPE") : Errors.Of($"Invalid field type for field `{Errors.Shown(name)}`"));
        var field = new FieldDefinition
        {
            Number = index.Fields.Count,
            Name = name,
            Source = FieldSource.Of(identifier, index.Documents),
            Type = type,
            Vector = type == FieldType.Vector ? ParseVector(args) : null,
            Separator = type == FieldType.Tag && !index.IsJson ? ',' : null,
        };
        while (args.Peek() is { } next && TryParseOption(field, next, args))
        {
        }

        return field is { Vector: null } || !field.Has(FieldOptions.Sortable | FieldOptions.NoIndex) ? field : throw Errors.Of("A vector field cannot be SORTABLE or NOINDEX");
    }

    private static bool TryParseOption(FieldDefinition field, string next, Arguments args)
    {
        if (field.Type == FieldType.Text && args.Accept("WEIGHT"))
        {
            field.Weight = args.Number("WEIGHT");
            return true;
        }

        if (field.Type == FieldType.Tag && args.Accept("SEPARATOR"))
        {
            field.Separator = args.Next("SEPARATOR") is [char separator] ? separator : throw Errors.Of("Tag separator must be a single character");
            return true;
        }

        FieldOptions allowed = FieldOptions.Sortable | FieldOptions.Unf | FieldOptions.NoIndex | FieldOptions.IndexMissing | field.Type switch
        {
            FieldType.Text => FieldOptions.NoStem | FieldOptions.Phonetic | FieldOptions.WithSuffixTrie | FieldOptions.IndexEmpty,
            FieldType.Tag => FieldOptions.CaseSensitive | FieldOptions.WithSuffixTrie | FieldOptions.IndexEmpty,
            _ => FieldOptions.None,
        };
        if (Named<FieldOptions>(next) is not { } option || (allowed & option) == 0)
        {
            return false;
        }

        args.Next(next);
        field.Options |= option;
        if (option == FieldOptions.Phonetic && args.Next("PHONETIC") is var matcher && !matcher.Is("dm:en"))
        {
            throw Errors.Unsupported($"The phonetic matcher `{Errors.Shown(matcher)}`");
        }

        return true;
    }

    private static VectorOptions ParseVector(Arguments outer)
    {
        bool isHnsw = outer.Accept("HNSW");
        if (!isHnsw && !outer.Accept("FLAT"))
        {
            throw outer.Accept("SVS-VAMANA") ? Errors.Unsupported("SVS-VAMANA") : Errors.Of("Bad arguments for vector similarity algorithm: expected FLAT or HNSW");
        }

        (VectorType? type, int? dimensions, VectorMetric? metric) = (null, null, null);
        (int m, int efConstruction, int efRuntime, double epsilon) = (16, 200, 10, 0.01);
        for (var args = new Arguments(outer.Counted("VECTOR")); args.HasMore;)
        {
            string option = args.Next("").ToUpperInvariant();
            _ = option switch
            {
                "TYPE" => (object)(type = Named<VectorType>(args.Next(option)) ?? throw Errors.Of("Bad arguments for TYPE: unknown vector type")),
                "DIM" => dimensions = (int)args.Integer(option, min: 1, Limits.SearchDimensionsMax),
                "DISTANCE_METRIC" => metric = VectorOptions.Metrics.TryGetValue(args.Next(option), out VectorMetric named) ? named
                    : throw Errors.Of("Bad arguments for DISTANCE_METRIC: expected COSINE, L2 or IP"),
                "M" when isHnsw => m = (int)args.Integer(option, min: 2, LinksMax),
                "EF_CONSTRUCTION" when isHnsw => efConstruction = (int)args.Integer(option, min: 1, VectorOptions.EfMax),
                "EF_RUNTIME" when isHnsw => efRuntime = (int)args.Integer(option, min: 1, VectorOptions.EfMax),
                "EPSILON" when isHnsw => epsilon = args.Number(option),

                // They size allocations in Redis. Here vectors are rows of the store, which needs none.
                "INITIAL_CAP" or "BLOCK_SIZE" => args.Integer(option, min: 0, long.MaxValue),
                _ => throw Errors.Of($"Bad arguments for vector field: unknown attribute `{Errors.Shown(option)}`"),
            };
        }

        return (type, dimensions, metric) is ({ } givenType, { } givenDimensions, { } givenMetric)
            ? new VectorOptions(new VectorSpace(givenType, givenDimensions, givenMetric), isHnsw, m, efConstruction, efRuntime, epsilon)
            : throw Errors.Of("Missing mandatory parameter: a vector field needs TYPE, DIM and DISTANCE_METRIC");
    }

    private static T? Named<T>(string keyword)
        where T : struct, Enum => Array.FindIndex(Enum.GetNames<T>(), keyword.Is) is >= 0 and int at ? Enum.GetValues<T>()[at] : null;
}
