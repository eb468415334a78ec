using Marekvs.Abstractions;
using Marekvs.Modules.Search.Aggregation;
using Marekvs.Modules.Search.Catalog;
using Marekvs.Modules.Search.Expressions;
using Marekvs.Modules.Search.Matching;
using Marekvs.Modules.Search.Schema;
using Marekvs.Modules.Search.Values;

namespace Marekvs.Modules.Search.Planning;

/// <summary>How a client wants to page through a result.</summary>
internal sealed record CursorOptions(int Count, TimeSpan Idle);

/// <summary>Parses the steps of FT.AGGREGATE and FT.HYBRID, and finds out which properties the documents must bring.</summary>
/// <remarks>PARAMS and the query's own properties are known only at the end, so <see cref="Finish"/> builds the steps.</remarks>
internal sealed class PipelineParser(IndexDefinition index, QueryOptions options, SearchSettings settings, Random random)
{
    private const int DefaultCursorCount = 1000;

    private readonly List<Func<Step>> _steps = [];
    private readonly List<(string Property, string Name)> _loads = [];
    private readonly HashSet<string> _used = [];
    private HashSet<string> _available = [];
    private bool _loadsAll;
    private bool _isGrouped;
    private GroupStep? _group;

    /// <summary>As in Redis, SORTBY and LIMIT are one step wherever they stand between two GROUPBY.</summary>
    private ArrangeStep? _arrange;
    private int? _limitAt;

    public Projection Projection { get; } = new() { ParsesNumbers = true };

    public CursorOptions? Cursor { get; private set; }

    public bool HasLoads => _loadsAll || _loads.Count > 0;

    /// <summary>Whether a LIMIT or SORTBY bounds the result.</summary>
    public bool IsBounded => _arrange is not null;

    /// <summary>Whether a LOAD or, after <see cref="Finish"/>, any step names a property.</summary>
    public bool Mentions(string property) => _used.Contains(property) || _loads.Exists(load => load.Property == property);

    /// <returns>Whether the next argument began a step.</returns>
    public bool TryParse(Arguments args)
    {
        string option = args.Peek()!.ToUpperInvariant();
        Action<Arguments>? parse = option switch
        {
            "LOAD" => ParseLoad,
            "APPLY" => ParseApply,
            "FILTER" => ParseFilter,
            "GROUPBY" => ParseGroup,
            "SORTBY" => ParseSort,
            "LIMIT" => ParseLimit,
            "WITHCURSOR" => ParseCursor,
            _ => null,
        };
        if (parse is not null)
        {
            args.Next(option);
            parse(args);
        }

        return _steps.Count <= Limits.SearchNestingMax ? parse is not null : throw Errors.TooMany("steps", Limits.SearchNestingMax);
    }

    /// <param name="given">The properties that rows have without being loaded.</param>
    public List<Step> Finish(IEnumerable<string> given)
    {
        (_available, _isGrouped) = ([.. given], false);
        Projection.ReturnsAllMatches = options.Syntax.Dialect >= 3;
        if (_loadsAll)
        {
            Projection.LoadAll(index);
        }

        foreach ((string property, string name) in _loads.Where(load => !_available.Contains(load.Property)).ToList())
        {
            _available.Add(name);
            if (property == IndexDefinition.KeyProperty)
            {
                Projection.KeyNames.Add(name);
            }
            else
            {
                Projection.Load(index, property, name);
            }
        }

        return _steps.ConvertAll(static build => build());
    }

    private static string PropertyIn(string argument) => argument.StartsWith('@') ? argument[1..] : argument;

    private string Use(string argument)
    {
        _group?.NoteUse(PropertyIn(argument));
        return UseItems(argument);
    }

    /// <summary>For a step that reads a list item by item. A field of the schema that was not loaded comes from the index.</summary>
    private string UseItems(string argument)
    {
        string property = PropertyIn(argument);
        _used.Add(property);
        if (_available.Add(property))
        {
            if (!_isGrouped && index.Find(property) is { Vector: null } field)
            {
                Projection.Columns.Add(field);
            }
            else if (!_isGrouped && property == IndexDefinition.KeyProperty)
            {
                Projection.KeyNames.Add(property);
            }
            else if (_isGrouped || !_loadsAll)
            {
                throw Errors.UnknownProperty(property);
            }
        }

        return property;
    }

    private Expression Compile(string text)
    {
        Expression expression = ExpressionParser.Parse(text, options.Syntax.Resolve);
        _ = expression.Properties.Select(property => Use("@" + property)).ToList();
        return expression;
    }

    private void ParseLoad(Arguments args)
    {
        _loadsAll |= _isGrouped ? throw Errors.Of("LOAD cannot be applied after GROUPBY") : args.Peek() == "*";
        for (var list = new Arguments(args.Accept("*") ? [] : args.Counted("LOAD")); list.HasMore;)
        {
            string property = PropertyIn(list.Next("LOAD"));
            _loads.Add((property, list.Accept("AS") ? list.Next("AS") : property));
        }
    }

    private void ParseApply(Arguments args)
    {
        string text = args.Next("APPLY");
        string name = args.Accept("AS") ? args.Next("AS") : text;
        _steps.Add(() =>
        {
            Expression expression = Compile(text);
            _available.Add(name);
            return RowStep.Apply(expression, name);
        });
    }

    private void ParseFilter(Arguments args)
    {
        string text = args.Next("FILTER");
        _steps.Add(() => RowStep.Filter(Compile(text)));
    }

    private void ParseGroup(Arguments args)
    {
        string[] properties = args.Counted("GROUPBY");
        List<(string Function, string[] Arguments, string Name)> reducers = [];
        while (args.Accept("REDUCE"))
        {
            (string function, string[] arguments) = (args.Next("REDUCE"), args.Counted("REDUCE"));
            reducers.Add(reducers.Count == Limits.SearchFieldsMax ? throw Errors.TooMany("reducers", Limits.SearchFieldsMax) : (
                function, arguments, args.Accept("AS") ? args.Next("AS") : ByteText.ToLower($"__generated_alias{function}{string.Join(',', arguments.Select(PropertyIn))}")));
        }

        (_arrange, _limitAt, _isGrouped) = (null, null, true);
        _steps.Add(() =>
        {
            string[] keys = Array.ConvertAll(properties, UseItems);
            var step = new GroupStep(keys, reducers.ConvertAll(one =>
                (one.Name, Reducers.Parse(one.Function, new Arguments(one.Arguments), one.Function.Is("TOLIST") ? UseItems : Use, random))));
            (_available, _isGrouped, _group) = ([.. keys, .. reducers.Select(static one => one.Name)], true, step);
            return step;
        });
    }

    private void ParseSort(Arguments args)
    {
        if (_arrange?.Order is not null)
        {
            throw Errors.Of("Only one SORTBY is allowed between two GROUPBY; it can have several properties");
        }

        List<(string Property, bool IsDescending)> keys = [];
        for (var list = new Arguments(args.Counted("SORTBY")); list.HasMore;)
        {
            keys.Add((PropertyIn(list.Next("SORTBY")), !list.Accept("ASC") && list.Accept("DESC")));
        }

        // A LIMIT before it moves here, where the sorted properties exist.
        if (_limitAt is { } at)
        {
            _steps.RemoveAt(at);
        }

        ArrangeStep arrange = _arrange ??= new ArrangeStep();
        if (args.Accept("MAX") && args.Integer("MAX", max: settings.AggregateResultsMax) is > 0 and long max && _limitAt is null)
        {
            arrange.Count = max;
        }

        arrange.Order = (left, right) => keys.Select(key => Value.CompareForSort(left[key.Property], right[key.Property], key.IsDescending)).FirstOrDefault(static order => order != 0);
        _steps.Add(() =>
        {
            keys.ForEach(key => Use("@" + key.Property));
            return arrange;
        });
    }

    private void ParseLimit(Arguments args)
    {
        if (_arrange is null)
        {
            ArrangeStep arrange = _arrange = new ArrangeStep();
            _limitAt = _steps.Count;
            _steps.Add(() => arrange);
        }

        (_arrange.Offset, _arrange.Count) = QueryOptions.ParseLimit(args, settings.AggregateResultsMax);
    }

    private void ParseCursor(Arguments args)
    {
        Cursor = new CursorOptions(DefaultCursorCount, TimeSpan.FromSeconds(Limits.SearchCursorIdleSeconds));
        while (args.Peek() is { } next && (next.Is("COUNT") || next.Is("MAXIDLE")))
        {
            long number = args.Integer(args.Next(""), min: 1);
            Cursor = next.Is("COUNT") ? Cursor with { Count = (int)number }
                : Cursor with { Idle = TimeSpan.FromMilliseconds(Math.Min(number, Limits.SearchCursorIdleSeconds * 1000)) };
        }
    }
}
