using System.Text;

namespace Marekvs.Modules.Scripting;

/// <summary>All libraries at one moment, with their functions. Which they are never changes.</summary>
internal sealed class FunctionSet
{
    private const int NameBytesMax = 256;

    private readonly Dictionary<string, FunctionLibrary> _libraries;
    private readonly Dictionary<string, LibraryFunction> _functions = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, LibraryFunction>.AlternateLookup<ReadOnlySpan<char>> _lookup;

    /// <summary>Puts libraries together.</summary>
    /// <param name="libraries">The libraries, each name once.</param>
    /// <exception cref="ScriptException">Two of them have a function of the same name.</exception>
    public FunctionSet(IEnumerable<FunctionLibrary> libraries)
    {
        _libraries = libraries.ToDictionary(library => library.Name, StringComparer.Ordinal);
        _lookup = _functions.GetAlternateLookup<ReadOnlySpan<char>>();
        foreach (LibraryFunction function in _libraries.Values.SelectMany(library => library.Functions))
        {
            if (!_functions.TryAdd(function.Name, function))
            {
                throw new ScriptException($"Function {function.Name} already exists");
            }
        }
    }

    /// <summary>No libraries.</summary>
    public static FunctionSet Empty { get; } = new([]);

    /// <summary>The libraries by name.</summary>
    public IReadOnlyCollection<FunctionLibrary> Libraries => _libraries.Values;

    /// <summary>What the functions have set for later ones.</summary>
    public CommonSettings Settings { get; } = new();

    /// <summary>How many functions there are.</summary>
    public int Count => _functions.Count;

    /// <summary>Finds a library.</summary>
    /// <param name="name">Its name.</param>
    public FunctionLibrary? FindLibrary(string name) => _libraries.GetValueOrDefault(name);

    /// <summary>Finds a function.</summary>
    /// <param name="name">Its name in any case.</param>
    public LibraryFunction? Find(ReadOnlySpan<byte> name)
    {
        if (name.Length > NameBytesMax)
        {
            string text = Encoding.Latin1.GetString(name);
            return _functions.GetValueOrDefault(text);
        }

        Span<char> characters = stackalloc char[NameBytesMax];
        int length = Encoding.Latin1.GetChars(name, characters);
        return _lookup.TryGetValue(characters[..length], out LibraryFunction? function) ? function : null;
    }
}
