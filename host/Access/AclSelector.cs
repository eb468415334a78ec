using System.Globalization;
using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Host.Commands;

namespace Marekvs.Host.Access;

/// <summary>
/// A set of commands with the keys and channels they may be run on. Each user has one of its own and may have others
/// in parentheses; a command is allowed when one of them allows it as a whole.
/// </summary>
internal sealed class AclSelector
{
    private const string DatabasesRule = "db=";

    private readonly List<KeyPattern> _keys;
    private readonly List<string> _channels;
    private readonly CommandGrants _commands;
    private bool _allKeys;
    private bool _allChannels;

    /// <summary>The databases that may be touched; null: all.</summary>
    private SortedSet<int>? _databases;

    /// <summary>Allows nothing, in any database.</summary>
    /// <param name="table">All commands.</param>
    /// <param name="allChannels">Allows every channel (<c>acl-pubsub-default</c>).</param>
    public AclSelector(CommandTable table, bool allChannels)
        : this(new CommandGrants(table), [], [], allKeys: false, allChannels)
    {
    }

    private AclSelector(
        CommandGrants commands, List<KeyPattern> keys, List<string> channels, bool allKeys, bool allChannels)
    {
        _commands = commands;
        _keys = keys;
        _channels = channels;
        _allKeys = allKeys;
        _allChannels = allChannels;
    }

    /// <summary>Whether it allows every command on everything.</summary>
    public bool IsUnrestricted => _commands.IsEverything && _allKeys && _allChannels && _databases is null;

    public bool AllowsEveryCommand => _commands.IsEverything;

    /// <summary>Whether it allows every key to be read.</summary>
    public bool ReadsEveryKey =>
        _allKeys || _keys.Exists(pattern => pattern.Pattern == "*" && (pattern.Rights & KeyRights.Read) != 0);

    /// <summary>The patterns of the keys on which it gives a right.</summary>
    public IEnumerable<string> PatternsWith(int database, KeyRights right) =>
        _databases?.Contains(database) == false ? []
        : _allKeys ? ["*"] : _keys.Where(pattern => (pattern.Rights & right) != 0).Select(static pattern => pattern.Pattern);

    /// <summary>The rules about commands.</summary>
    public string Commands => _commands.ToString();

    /// <summary>The rules about keys.</summary>
    public string Keys => _allKeys ? "~*" : string.Join(' ', _keys);

    /// <summary>The rules about channels.</summary>
    public string Channels => _allChannels ? "&*" : string.Join(' ', _channels.Select(channel => "&" + channel));

    /// <summary>The rule about databases; empty when all are allowed.</summary>
    public string Databases => _databases is null ? ""
        : _databases.Count == 0 ? "resetdbs"
        : DatabasesRule + string.Join(',', _databases);

    /// <summary>A selector that allows only what all of several allow. A pattern is kept if each of them covers it.</summary>
    public static AclSelector Intersect(AclSelector[] all)
    {
        IEnumerable<KeyPattern> keys =
            from pattern in all.SelectMany(one => one._keys).Select(key => key.Pattern).Order(StringComparer.Ordinal)
            from rights in new[] { KeyRights.All, KeyRights.Read, KeyRights.Write }
            let key = new KeyPattern(pattern, rights)
            where all.All(one => one.Covers(key))
            select key;
        IEnumerable<string> channels = all.SelectMany(one => one._channels).Distinct().Where(channel => all.All(one => one.Covers(channel)));
        SortedSet<int>[] databases = [.. all.Select(one => one._databases).OfType<SortedSet<int>>()];
        return new AclSelector(
            CommandGrants.Intersect([.. all.Select(one => one._commands)]), [.. keys.DistinctBy(key => key.Pattern)],
            [.. channels.Order(StringComparer.Ordinal)], all.All(one => one._allKeys), all.All(one => one._allChannels))
        {
            _databases = databases.Length == 0 ? null : [.. databases[0].Where(number => databases.All(set => set.Contains(number)))],
        };
    }

    /// <summary>Whether this certainly allows all that another selector does.</summary>
    public bool Covers(AclSelector other) => _commands.Covers(other._commands) &&
        (other._allKeys ? _allKeys : other._keys.TrueForAll(Covers)) &&
        (other._allChannels ? _allChannels : other._channels.TrueForAll(Covers)) &&
        (_databases is null || other._databases?.IsSubsetOf(_databases) == true);

    /// <summary>A copy to change.</summary>
    public AclSelector Clone() => new(_commands.Clone(), [.. _keys], [.. _channels], _allKeys, _allChannels)
    {
        _databases = _databases is null ? null : [.. _databases],
    };

    /// <summary>Applies one rule.</summary>
    /// <param name="word">The rule.</param>
    public AclMistake Apply(string word)
    {
        switch (word.ToLowerInvariant())
        {
            case "allkeys" or "~*":
                _keys.Clear();
                _allKeys = true;
                return AclMistake.None;
            case "resetkeys":
                _keys.Clear();
                _allKeys = false;
                return AclMistake.None;
            case "allchannels" or "&*":
                _channels.Clear();
                _allChannels = true;
                return AclMistake.None;
            case "resetchannels":
                _channels.Clear();
                _allChannels = false;
                return AclMistake.None;
            case "alldbs":
                _databases = null;
                return AclMistake.None;
            case "resetdbs":
                _databases = [];
                return AclMistake.None;
            case ['d', 'b', '=', .. string numbers]:
                return AddDatabases(numbers);
            case "allcommands":
                _commands.SetAll(true);
                return AclMistake.None;
            case "nocommands":
                _commands.SetAll(false);
                return AclMistake.None;
            default:
                return word[0] switch
                {
                    '~' or '%' => AddKeys(word),
                    '&' => AddChannel(word),
                    '+' or '-' => _commands.Apply(word),
                    _ => AclMistake.Syntax,
                };
        }
    }

    /// <summary>Decides about a command.</summary>
    /// <param name="entry">The command.</param>
    /// <param name="args">Its arguments.</param>
    /// <param name="keys">Where its keys are.</param>
    /// <param name="database">Where it runs.</param>
    public AclDenial Check(CommandEntry entry, CommandArgs args, List<int> keys, int database)
    {
        if (!_commands.Allows(entry, args))
        {
            return new AclDenial(AclReason.Command);
        }

        if (_databases is not null &&
            DatabaseUse.FindForbidden(entry.Spec, args, keys.Count > 0, database, _databases) is { } forbidden)
        {
            return new AclDenial(AclReason.Database, forbidden);
        }

        for (int i = 0; !_allKeys && i < keys.Count; i++)
        {
            if (!AllowsKey(args[keys[i]], KeyPattern.Needed(entry.Spec.UseOf(args, i))))
            {
                return new AclDenial(AclReason.Key, keys[i]);
            }
        }

        return _allChannels ? default : CheckChannels(entry.Spec, args);
    }

    /// <summary>All rules.</summary>
    /// <param name="isKept">Whether they are to be read again. The pattern * is then told from a right to all keys, which
    /// takes no pattern behind it.</param>
    public string ToText(bool isKept)
    {
        string keys = _allKeys || !isKept ? Keys : string.Join(' ', _keys.Select(key => $"{key}" is "~*" ? "%RW~*" : $"{key}"));
        StringBuilder text = new();
        text.Append(keys).Append(keys.Length > 0 ? " " : "");
        text.Append(_allChannels ? "" : "resetchannels ");
        text.Append(Channels).Append(Channels.Length > 0 ? " " : "");
        text.Append(Databases).Append(Databases.Length > 0 ? " " : "");
        return text.Append(Commands).ToString();
    }

    private bool Covers(KeyPattern key) => _allKeys || _keys.Exists(own => own.Covers(key));

    /// <summary>Literally, as for PSUBSCRIBE.</summary>
    private bool Covers(string channel) => _allChannels || _channels.Contains(channel);

    private AclDenial CheckChannels(CommandSpec spec, CommandArgs args)
    {
        if (spec.Channels.First == 0)
        {
            return default;
        }

        List<int> channels = [];
        spec.Channels.TryFind(args, channels);
        foreach (int argument in channels)
        {
            if (!AllowsChannel(args[argument], spec.HasChannelPatterns))
            {
                return new AclDenial(AclReason.Channel, argument);
            }
        }

        return default;
    }

    private bool AllowsKey(ReadOnlySpan<byte> key, KeyRights needed)
    {
        foreach (KeyPattern pattern in _keys)
        {
            if (pattern.Allows(key, needed))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Decides about a channel. A pattern must be allowed word for word: whether one is narrower than another
    /// cannot be told.</summary>
    /// <param name="channel">The channel or pattern.</param>
    /// <param name="isPattern">Which of the two.</param>
    public bool AllowsChannel(ReadOnlySpan<byte> channel, bool isPattern)
    {
        if (_allChannels)
        {
            return true;
        }

        foreach (string allowed in _channels)
        {
            byte[] bytes = AclWords.Bytes(allowed);
            if (isPattern ? channel.SequenceEqual(bytes) : GlobPattern.Matches(bytes, channel))
            {
                return true;
            }
        }

        return false;
    }

    private AclMistake AddKeys(string word)
    {
        if (_allKeys)
        {
            return AclMistake.KeysAfterAll;
        }

        if (KeyPattern.Parse(word) is not { } added)
        {
            return AclMistake.Syntax;
        }

        int at = _keys.FindIndex(pattern => pattern.Pattern == added.Pattern);
        if (at < 0)
        {
            _keys.Add(added);
        }
        else
        {
            _keys[at] = new KeyPattern(added.Pattern, added.Rights | _keys[at].Rights);
        }

        return AclMistake.None;
    }

    /// <summary>Allows these databases only, or these too where some are allowed already.</summary>
    private AclMistake AddDatabases(string numbers)
    {
        SortedSet<int> databases = [.. _databases ?? []];
        foreach (string text in numbers.Split(','))
        {
            if (!int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number))
            {
                return AclMistake.Syntax;
            }

            databases.Add(number);
        }

        _databases = databases;
        return AclMistake.None;
    }

    private AclMistake AddChannel(string word)
    {
        if (_allChannels)
        {
            return AclMistake.ChannelsAfterAll;
        }

        if (AclWords.HasSpaces(word))
        {
            return AclMistake.Syntax;
        }

        if (!_channels.Contains(word[1..]))
        {
            _channels.Add(word[1..]);
        }

        return AclMistake.None;
    }
}
