using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Services;

namespace Marekvs.Modules.Diagnostics;

/// <summary>A call that took long, or was large.</summary>
/// <param name="Id">Its number, never given twice.</param>
/// <param name="At">When it ended, in unix seconds.</param>
/// <param name="Amount">Microseconds or bytes.</param>
/// <param name="Arguments">What was sent, cut to what an entry may hold.</param>
/// <param name="ArgumentCount">How many there were before.</param>
/// <param name="Caller">Who sent it.</param>
internal sealed record CommandLogEntry(
    long Id, long At, long Amount, IReadOnlyList<byte[]> Arguments, int ArgumentCount, Caller Caller);

/// <summary>Remembers calls that stand out in one way, the newest first (SLOWLOG, COMMANDLOG).</summary>
/// <param name="excerpts">What is shown of a command.</param>
internal sealed class CommandLog(CommandExcerpts excerpts)
{
    private readonly Lock _lock = new();
    private readonly LinkedList<CommandLogEntry> _entries = new();
    private long _nextId;

    /// <summary>How many entries are kept; older ones go when the next comes.</summary>
    public long LengthMax { get; set; } = 128;

    /// <summary>How many entries there are.</summary>
    public int Count
    {
        get
        {
            lock (_lock)
            {
                return _entries.Count;
            }
        }
    }

    /// <summary>How many calls were remembered since the start.</summary>
    public long Total => Volatile.Read(ref _nextId);

    /// <summary>Remembers a call.</summary>
    /// <param name="caller">Who sent it.</param>
    /// <param name="args">What was sent; secrets are left out.</param>
    /// <param name="at">When it ended, in unix seconds.</param>
    /// <param name="amount">Microseconds or bytes.</param>
    public void Add(Caller caller, CommandArgs args, long at, long amount)
    {
        long lengthMax = LengthMax;
        if (lengthMax == 0)
        {
            return;
        }

        List<byte[]> shown = excerpts.Of(caller, args);
        lock (_lock)
        {
            _entries.AddFirst(new CommandLogEntry(_nextId++, at, amount, shown, args.Count, caller));
            while (_entries.Count > lengthMax)
            {
                _entries.RemoveLast();
            }
        }
    }

    /// <summary>The newest entries.</summary>
    /// <param name="count">How many at most.</param>
    public IReadOnlyList<CommandLogEntry> Newest(long count)
    {
        lock (_lock)
        {
            return [.. _entries.Take((int)Math.Clamp(count, 0, int.MaxValue))];
        }
    }

    /// <summary>Forgets all entries.</summary>
    public void Reset()
    {
        lock (_lock)
        {
            _entries.Clear();
        }
    }
}
