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

    /// <summary>Creates a catalog.</summary>
    /// <param name="texts">The libraries by name.</param>
    /// <param name="interpreters">Those that run functions.</param>
    /// <param name="loader">Lets libraries register their functions.</param>
    /// <param name="logger">Where libraries are reported that other nodes have and this one cannot take.</param>
    public FunctionCatalog(ISharedMap texts, InterpreterPool interpreters, LibraryLoader loader, ILogger logger)
    {
        (_texts, _interpreters, _loader, _logger) = (texts, interpreters, loader, logger);
        texts.OnChange(Follow);
    }

    /// <summary>The libraries now.</summary>
    public FunctionSet Current => _current;

    /// <summary>Told of the libraries whenever they have changed, here or elsewhere.</summary>
    public Action<FunctionSet>? Changed { get; set; }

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

            IEnumerable<FunctionLibrary> kept = _current.Libraries
                .Where(old => added.All(library => library.Name != old.Name));
            var next = new FunctionSet(kept.Concat(added));
            return Change(next, () => _texts.Change(added.ToDictionary(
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
            return Change(new FunctionSet(libraries), () => _texts.Replace(libraries.ToDictionary(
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
                    new FunctionSet(_current.Libraries.Where(library => library.Name != name)),
                    () => _texts.Change(new Dictionary<byte[], byte[]?>(BytesComparer.Instance)
                    {
                        [Encoding.Latin1.GetBytes(name)] = null,
                    }));
        }
    }

    private Task Change(FunctionSet next, Func<Task> write)
    {
        try
        {
            Task known = write();
            Take(next);
            return known;
        }
        catch (SharedMapException error)
        {
            throw new ScriptException(error.Message);
        }
    }

    /// <summary>Another node has changed something, or the node has read what it kept.</summary>
    private void Follow()
    {
        lock (_lock)
        {
            var libraries = new List<FunctionLibrary>();
            var names = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
            foreach ((string name, byte[] code) in _texts.Entries
                .Select(entry => (Encoding.Latin1.GetString(entry.Key), entry.Value))
                .OrderBy(entry => entry.Item1, StringComparer.Ordinal))
            {
                if (TryTake(name, code) is not { } library)
                {
                    continue;
                }

                // Nodes that were cut off from each other may both have taken a function of one name: all keep the
                // library whose name comes first.
                if (library.Functions.Any(function => names.Contains(function.Name)))
                {
                    _logger.LogWarning("Library {Library} is left out: another has functions of the same names", name);
                    continue;
                }

                names.UnionWith(library.Functions.Select(function => function.Name));
                libraries.Add(library);
            }

            Take(new FunctionSet(libraries));
        }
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
            _logger.LogError("Library {Library} cannot be taken: {Reason}", name, error.Message);
            return null;
        }
    }

    private void Take(FunctionSet next)
    {
        _current = next;
        Changed?.Invoke(next);

        // They hold functions of what is gone.
        _interpreters.Clear();
    }
}
