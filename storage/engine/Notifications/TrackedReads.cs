using Marekvs.Abstractions.Commands;

namespace Marekvs.Storage.Engine;

/// <summary>
/// What the commands of one call have read, for a session that keeps what it reads and wants to be told when that changes.
/// Of keys that the call went on to write it is told, so they are tracked before the changes are; all others after them.
/// </summary>
internal sealed class TrackedReads
{
    private readonly List<(CommandSpec Command, KeptArguments Args)> _commands = [];

    /// <summary>Begins a call.</summary>
    public void Clear()
    {
        if (_commands.Count > 0)
        {
            _commands.Clear();
        }
    }

    /// <summary>Notes a command that has run.</summary>
    public void Add(CommandSpec command, CommandArgs args) => _commands.Add((command, new KeptArguments(args)));

    /// <summary>Lets the session track what was read.</summary>
    /// <param name="session">The session.</param>
    /// <param name="areWrittenLater">Whether keys that the call wrote afterwards are meant, or all others.</param>
    public void Track(ISession session, bool areWrittenLater)
    {
        for (int i = 0; i < _commands.Count; i++)
        {
            (CommandSpec command, KeptArguments args) = _commands[i];
            if (command.Has(CommandFlags.ReadOnly) && IsWrittenAfter(i) == areWrittenLater)
            {
                session.Track(command, args.Value);
            }
        }
    }

    private bool IsWrittenAfter(int index)
    {
        var read = new List<int>();
        var written = new List<int>();
        CommandArgs args = _commands[index].Args.Value;
        _commands[index].Command.Keys.TryFind(args, read);
        for (int i = index + 1; i < _commands.Count; i++)
        {
            (CommandSpec later, KeptArguments laterArgs) = _commands[i];
            written.Clear();
            if (later.Has(CommandFlags.Write) && (later.Has(CommandFlags.WholeKeyspace) ||
                (later.Keys.TryFind(laterArgs.Value, written) && HaveOneInCommon(args, read, laterArgs.Value, written))))
            {
                return true;
            }
        }

        return false;
    }

    private static bool HaveOneInCommon(CommandArgs left, List<int> leftKeys, CommandArgs right, List<int> rightKeys)
    {
        foreach (int one in leftKeys)
        {
            foreach (int other in rightKeys)
            {
                if (left[one].SequenceEqual(right[other]))
                {
                    return true;
                }
            }
        }

        return false;
    }
}
