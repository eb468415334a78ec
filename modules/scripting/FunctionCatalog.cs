using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Microsoft.Extensions.Logging;

namespace Marekvs.Modules.Scripting;

/// <summary>
/// The libraries of functions: a map of names to texts that all nodes share and that survives restarts. Each node
/// compiles them for itself.
/// </summary>
internal sealed class FunctionCatalog
{
    private readonly Lock _lock = new();
    private readonly ISharedMap _texts;
    private readonly InterpreterPool _interpreters;
    private readonly LibraryLoader _loader;
    private readonly ILogger _logger;
    private volatile FunctionSet _current = FunctionSet.Empty;

    // Whether a stored library is left out because of its function names. Any change may bring it back.
    private bool _hasConflict;

    /// <summary>Creates a catalog.</summary>
    /// <param name="texts">The libraries by name.</param>
    /// <param name="interpreters">Those that run functions.</param>
    /// <param name="loader">Lets libraries register their functions.</param>
    /// <param name="logger">Where libraries are reported that other nodes have and this one cannot take.</param>
    public FunctionCatalog(ISharedMap texts, InterpreterPool interpreters, LibraryLoader loader, ILogger logger)
    {
        (_texts, _interpreters, _loader, _logger) = (texts, interpreters, loader, logger);
        texts.OnKeysChange(Follow);
    }

    /// <summary>The libraries now.</summary>
    public FunctionSet Current => _current;

    /// <summary>Called after each change, here or elsewhere, with the new libraries (false) or with all of them (true).</summary>
    public Action<IEnumerable<FunctionLibrary>, bool>? Changed { get; set; }

    /// <summary>Waits for libraries that other nodes may have and this one has yet to hear of.</summary>
    /// <param name="name">The function that is wanted.</param>
    /// <returns>Null when there is nothing to wait for.</returns>
    public Task? Await(ReadOnlySpan<byte> name) =>
        Current.Find(name) is null && _texts.Refresh() is { IsCompleted: false } refreshed ? refreshed : null;

    /// <summary>Compiles a library and learns its functions.</summary>
    /// <param name="code">Its text.</param>
    /// <exception cref="ScriptException">It cannot be taken.</exception>
    public FunctionLibrary Read(ReadOnlySpan<byte> code)
    {
        FunctionLibrary library = FunctionLibrary.Compile(code);

        // In an interpreter of its own: what the library leaves behind goes with it.
        library.Functions = _loader.Load(_interpreters.MakeOne(), library).Functions;
        return library.Functions.Count > 0 ? library : throw new ScriptException("No functions registered");
    }

    /// <summary>Adds libraries, all of them or none.</summary>
    /// <param name="added">The libraries.</param>
    /// <param name="replaces">Whether they may take the place of others with their names.</param>
    /// <param name="describe">What is wrong when a name is taken.</param>
    /// <returns>Ends when the connected nodes have them too.</returns>
    /// <exception cref="ScriptException">A name is taken.</exception>
    public Task Add(IReadOnlyList<FunctionLibrary> added, bool replaces, Func<string, string> describe)
    {
        lock (_lock)
        {
            FunctionLibrary? taken = added.FirstOrDefault(library => _current.FindLibrary(library.Name) is not null);
            if (!replaces && taken is not null)
            {
                throw new ScriptException(describe(taken.Name));
            }

            string[] names = [.. added.Select(library => library.Name)];
            return Change(_current.Without(names).With(added), names, () => _texts.Change(added.ToDictionary(
                library => Encoding.Latin1.GetBytes(library.Name), library => (byte[]?)library.Code,
                BytesComparer.Instance)));
        }
    }

    /// <summary>Puts libraries in the place of all there are.</summary>
    /// <param name="libraries">The libraries.</param>
    /// <returns>As <see cref="Add"/>.</returns>
    public Task Replace(IReadOnlyList<FunctionLibrary> libraries)
    {
        lock (_lock)
        {
            return Change(FunctionSet.Empty.With(libraries), names: null, () => _texts.Replace(libraries.ToDictionary(
                library => Encoding.Latin1.GetBytes(library.Name), library => library.Code, BytesComparer.Instance)));
        }
    }

    /// <summary>Removes a library.</summary>
    /// <param name="name">Its name.</param>
    /// <returns>As <see cref="Add"/>.</returns>
    /// <exception cref="ScriptException">There is none.</exception>
    public Task Remove(string name)
    {
        lock (_lock)
        {
            return _current.FindLibrary(name) is null
                ? throw new ScriptException("Library not found")
                : Change(
                    _current.Without([name]),
                    [name],
                    () => _texts.Change(new Dictionary<byte[], byte[]?>(BytesComparer.Instance)
                    {
                        [Encoding.Latin1.GetBytes(name)] = null,
                    }));
        }
    }

    private Task Change(FunctionSet next, string[]? names, Func<Task> write)
    {
        try
        {
            Task known = write();
            Take(next, names);
            if (_hasConflict)
            {
                Rebuild();
            }

            return known;
        }
        catch (SharedMapException error)
        {
            throw new ScriptException(error.Message);
        }
    }

    /// <summary>Another node has changed something, or the node has read what it kept.</summary>
    private void Follow(IReadOnlyCollection<byte[]>? keys)
    {
        lock (_lock)
        {
            if (keys is not null && !_hasConflict)
            {
                string[] names = [.. keys.Select(Encoding.Latin1.GetString)];
                FunctionSet next = AddStored(_current.Without(names), keys, out List<string> conflicts);
                if (conflicts.Count == 0)
                {
                    Take(next, names);
                    return;
                }
            }

            Rebuild();
        }
    }

    /// <summary>Reads all stored libraries. Both sides of a network partition may have loaded a function of the same name:
    /// every node keeps the library whose name comes first.</summary>
    private void Rebuild()
    {
        FunctionSet next = AddStored(
            FunctionSet.Empty, _texts.Entries.Keys.OrderBy(Encoding.Latin1.GetString, StringComparer.Ordinal), out List<string> conflicts);
        conflicts.ForEach(name => _logger.LogWarning("Library {Library} is left out: another has functions of the same names", name));
        _hasConflict = conflicts.Count > 0;
        Take(next, names: null);
    }

    private FunctionSet AddStored(FunctionSet set, IEnumerable<byte[]> keys, out List<string> conflicts)
    {
        conflicts = [];
        IReadOnlyDictionary<byte[], byte[]> texts = _texts.Entries;
        foreach (byte[] key in keys)
        {
            if (!texts.TryGetValue(key, out byte[]? code) || TryTake(Encoding.Latin1.GetString(key), code) is not { } library)
            {
                continue;
            }

            if (library.Functions.Any(function => set.Find(function.Name) is not null))
            {
                conflicts.Add(library.Name);
            }
            else
            {
                set = set.With([library]);
            }
        }

        return set;
    }

    private FunctionLibrary? TryTake(string name, byte[] code)
    {
        if (_current.FindLibrary(name) is { } known && known.Code.AsSpan().SequenceEqual(code))
        {
            return known;
        }

        try
        {
            return Read(code);
        }
        catch (ScriptException error)
        {
            _logger.LogError("Library {Library} cannot be loaded: {Reason}", name, error.Message);
            return null;
        }
    }

    /// <summary>Makes a set the current one.</summary>
    /// <param name="next">The set.</param>
    /// <param name="names">The libraries that have changed; null when any may have.</param>
    private void Take(FunctionSet next, string[]? names)
    {
        // A replica may replay changes on top of a later snapshot, where a freed name can belong to another library.
        // Sending everything whenever a name is freed makes it converge.
        bool freesNames = names is null || names.Any(name =>
            _current.FindLibrary(name) is { } old && old.Functions.Any(function => next.Find(function.Name)?.Library.Name != name));
        _current = next;
        Changed?.Invoke(freesNames ? next.Libraries : names!.Select(next.FindLibrary).OfType<FunctionLibrary>(), freesNames);

        // They hold functions of what is gone.
        _interpreters.Clear();
    }
}
