using System.Collections.Immutable;
using System.Text;

namespace Marekvs.Modules.Scripting;

/// <summary>An immutable set of libraries with their functions. A changed set shares its structure with the original.</summary>
internal sealed class FunctionSet
{
    private readonly ImmutableSortedDictionary<string, FunctionLibrary> _libraries;
    private readonly ImmutableDictionary<string, LibraryFunction> _functions;

    private FunctionSet(
        ImmutableSortedDictionary<string, FunctionLibrary> libraries, ImmutableDictionary<string, LibraryFunction> functions, long bytes) =>
        (_libraries, _functions, Bytes) = (libraries, functions, bytes);

    /// <summary>No libraries.</summary>
    public static FunctionSet Empty { get; } = new(
        ImmutableSortedDictionary.Create<string, FunctionLibrary>(StringComparer.Ordinal),
        ImmutableDictionary.Create<string, LibraryFunction>(StringComparer.OrdinalIgnoreCase),
        bytes: 0);

    /// <summary>The libraries by name.</summary>
    public IEnumerable<FunctionLibrary> Libraries => _libraries.Values;

    public int LibraryCount => _libraries.Count;

    /// <summary>The approximate size of the libraries.</summary>
    public long Bytes { get; }

    /// <summary>What the functions have set for later ones.</summary>
    public CommonSettings Settings { get; } = new();

    /// <summary>How many functions there are.</summary>
    public int Count => _functions.Count;

    /// <summary>Finds a library.</summary>
    /// <param name="name">Its name.</param>
    public FunctionLibrary? FindLibrary(string name) => _libraries.GetValueOrDefault(name);

    /// <summary>Finds a function.</summary>
    /// <param name="name">Its name in any case.</param>
    public LibraryFunction? Find(ReadOnlySpan<byte> name) => Find(Encoding.Latin1.GetString(name));

    /// <inheritdoc cref="Find(ReadOnlySpan{byte})"/>
    public LibraryFunction? Find(string name) => _functions.GetValueOrDefault(name);

    /// <summary>Adds libraries.</summary>
    /// <exception cref="ScriptException">The name of a library or a function is taken.</exception>
    public FunctionSet With(IEnumerable<FunctionLibrary> libraries) => libraries.Aggregate(this, (set, library) => set.With(library));

    /// <summary>Removes libraries, ignoring unknown names.</summary>
    public FunctionSet Without(IEnumerable<string> names) => names.Aggregate(this, (set, name) => set.Without(name));

    private FunctionSet With(FunctionLibrary library)
    {
        if (_libraries.ContainsKey(library.Name))
        {
            throw new ScriptException($"Library {library.Name} already exists");
        }

        var functions = _functions.ToBuilder();
        foreach (LibraryFunction function in library.Functions)
        {
            if (!functions.TryAdd(function.Name, function))
            {
                throw new ScriptException($"Function {function.Name} already exists");
            }
        }

        return new FunctionSet(_libraries.Add(library.Name, library), functions.ToImmutable(), Bytes + library.Bytes);
    }

    private FunctionSet Without(string name) => FindLibrary(name) is { } library
        ? new FunctionSet(
            _libraries.Remove(name), _functions.RemoveRange(library.Functions.Select(function => function.Name)), Bytes - library.Bytes)
        : this;
}
