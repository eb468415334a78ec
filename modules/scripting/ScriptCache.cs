using System.Collections.Concurrent;
using Marekvs.Abstractions;

namespace Marekvs.Modules.Scripting;

/// <summary>
/// The scripts that this node knows, by their digest. Those that SCRIPT LOAD brought stay until SCRIPT FLUSH; of those
/// that EVAL brought the least used make room for others. All are gone when the node stops.
/// </summary>
internal sealed class ScriptCache
{
    /// <summary>The script that this thread ran last: who sends the same text again and again with EVAL needs no digest
    /// of it.</summary>
    [ThreadStatic]
    private static Script? _last;

    private readonly Lock _lock = new();

    /// <summary>The scripts that may be evicted.</summary>
    private readonly List<Script> _passing = [];
    private ConcurrentDictionary<ScriptDigest, Script> _scripts = new();
    private volatile CommonSettings _settings = new();
    private long _uses = 1;
    private long _bytes;
    private long _evicted;

    /// <summary>How many scripts there are.</summary>
    public int Count => _scripts.Count;

    /// <summary>Bytes they take, about.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Scripts that made room for others.</summary>
    public long Evicted => Volatile.Read(ref _evicted);

    /// <summary>Finds a script.</summary>
    /// <param name="digest">Its digest.</param>
    /// <returns>The script, or null.</returns>
    public Script? Find(ScriptDigest digest)
    {
        if (!_scripts.TryGetValue(digest, out Script? script))
        {
            return null;
        }

        Use(script);
        return script;
    }

    /// <summary>Finds a script by its text.</summary>
    /// <param name="source">The text.</param>
    /// <returns>The script, or null when it has yet to be compiled.</returns>
    public Script? Find(ReadOnlySpan<byte> source)
    {
        if (_last is { } last && source.SequenceEqual(last.Source) &&
            _scripts.GetValueOrDefault(last.Digest) == last)
        {
            Use(last);
            return last;
        }

        return _last = Find(ScriptDigest.Of(source));
    }

    /// <summary>Finds or compiles a script.</summary>
    /// <param name="source">Its text.</param>
    /// <param name="isLoaded">Whether it is to stay until SCRIPT FLUSH.</param>
    /// <exception cref="ScriptException">It cannot be compiled.</exception>
    public Script Take(ReadOnlySpan<byte> source, bool isLoaded)
    {
        Script script = Find(source) ?? Add(Script.Compile(source, ScriptDigest.Of(source), _settings));
        if (isLoaded && !script.IsLoaded)
        {
            lock (_lock)
            {
                _passing.Remove(script);
                script.IsLoaded = true;
            }
        }

        return _last = script;
    }

    /// <summary>Forgets all scripts, and what they have set for later ones.</summary>
    public void Clear()
    {
        lock (_lock)
        {
            _scripts = new ConcurrentDictionary<ScriptDigest, Script>();
            _settings = new CommonSettings();
            _passing.Clear();
            _bytes = 0;
        }
    }

    private Script Add(Script script)
    {
        lock (_lock)
        {
            if (script.Settings != _settings)
            {
                // A flush has come while it was compiled.
                return script;
            }

            Script kept = _scripts.GetOrAdd(script.Digest, script);
            if (kept == script)
            {
                Use(script);
                _bytes += script.Bytes;
                _passing.Add(script);
                if (_passing.Count > Limits.EvalScriptsMax)
                {
                    EvictOne();
                }
            }

            return kept;
        }
    }

    private void EvictOne()
    {
        Script oldest = _passing[0];
        foreach (Script script in _passing)
        {
            oldest = script.UsedAt < oldest.UsedAt ? script : oldest;
        }

        _scripts.TryRemove(oldest.Digest, out _);
        _bytes -= oldest.Bytes;
        _passing.Remove(oldest);
        _evicted++;
    }

    /// <summary>About when is enough: threads may use the same number.</summary>
    private void Use(Script script)
    {
        long now = Volatile.Read(ref _uses);
        if (script.UsedAt != now)
        {
            Volatile.Write(ref _uses, now + 1);
            script.UsedAt = now + 1;
        }
    }
}
