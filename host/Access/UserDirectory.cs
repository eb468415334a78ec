using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Host.Commands;
using Marekvs.Host.Connections;

namespace Marekvs.Host.Access;

/// <summary>
/// The users, and which of them each connection acts as. A connection whose user may do everything is never looked at
/// again; the others carry a flag that sends their commands here.
/// </summary>
internal sealed class UserDirectory
{
    /// <summary>The user of connections that have not authenticated as another.</summary>
    public const string DefaultName = "default";

    private readonly Lock _lock = new();
    private readonly ClientRegistry _clients;

    // Users that the cluster defines: its rules, and those that this node would have without them. Null: no such user.
    private readonly Dictionary<string, (AclRules? Shared, AclRules? Own)> _overridden = [];
    private CommandTable _table = new([]);
    private SortedDictionary<string, AclUser> _users = new(StringComparer.Ordinal);

    /// <summary>Creates a directory with the default user only, who may do everything.</summary>
    /// <param name="clients">All connections.</param>
    public UserDirectory(ClientRegistry clients)
    {
        _clients = clients;
        Default = new AclUser(DefaultName, FirstRules());
        _users.Add(DefaultName, Default);
        clients.Settings.RequirePassChanged = () => Set(DefaultName, RulesOfPassword(clients.Settings.RequirePass), out _);
    }

    /// <summary>The user of connections that have not authenticated as another; it is never removed.</summary>
    public AclUser Default { get; }

    /// <summary>The commands rules speak of.</summary>
    public CommandTable Table => _table;

    /// <summary>The file of <c>aclfile</c>, empty for none.</summary>
    public string FilePath { get; private set; } = "";

    /// <summary>The lines that the configuration has, as <see cref="Lines"/> gives them.</summary>
    public IReadOnlyList<string> KeptLines { get; set; } = [];

    /// <summary>What was refused.</summary>
    public AclLog Log { get; } = new();

    /// <summary>Whether new users may use every channel (<c>acl-pubsub-default</c>).</summary>
    public bool AllowsChannelsAtFirst { get; set; }

    /// <summary>Whether a connection must authenticate before it may run commands.</summary>
    public bool NeedsPassword => Default.Rules is { IsEnabled: false } or { NeedsNoPassword: false };

    /// <summary>The users by name.</summary>
    public IReadOnlyList<AclUser> All
    {
        get
        {
            lock (_lock)
            {
                return [.. _users.Values];
            }
        }
    }

    /// <summary>What a value of <c>requirepass</c> says of the default user.</summary>
    public static string[] RulesOfPassword(string password) => ["resetpass", password.Length == 0 ? "nopass" : AclWords.Of(">" + password)];

    /// <summary>The rules of a new user.</summary>
    public AclRules NewRules() => new(_table, AllowsChannelsAtFirst);

    /// <summary>Gives the directory its commands and first users.</summary>
    /// <param name="table">All commands; rules can be read from now on.</param>
    /// <param name="lines">Users, one a line, without the word <c>user</c>.</param>
    /// <param name="filePath">The file of users, empty for none.</param>
    /// <param name="mistakes">Receives what is wrong, without a secret in it.</param>
    public void Open(CommandTable table, IReadOnlyList<string> lines, string filePath, List<string> mistakes)
    {
        ArgumentNullException.ThrowIfNull(mistakes);
        _table = table;
        FilePath = filePath;
        Default.Rules = FirstRules();
        AclLines read = new();
        int number = 0;
        foreach (string line in lines)
        {
            read.Add("access.users", AclWords.Of($"user {line}"), ++number);
        }

        if (filePath.Length > 0)
        {
            read.AddFile(filePath);
        }

        Replace(read, mistakes);
        KeptLines = Lines();
    }

    /// <summary>The node's own users as <c>access.users</c> names them, one byte in each character. The default user is among them when
    /// its rules are others than those that <c>requirepass</c> gives it, so that a new password holds at the next start.
    /// </summary>
    public IReadOnlyList<string> Lines()
    {
        string first = FirstRules().ToText(isKept: true);
        lock (_lock)
        {
            return
            [
                .. from name in _users.Keys.Union(_overridden.Keys).Order(StringComparer.Ordinal)
                   let rules = OwnRules(name)?.ToText(isKept: true)
                   where rules is not null && (name != DefaultName || rules != first)
                   select $"{AclWords.Of(name)} {rules}",
            ];
        }
    }

    /// <summary>Why users cannot be written down and read again, or null.</summary>
    public string? FindUnwritable() => Find("") is null ? null : "the user with an empty name cannot be written; remove it first";

    /// <summary>Finds a user.</summary>
    /// <param name="name">Its name.</param>
    public AclUser? Find(string? name)
    {
        lock (_lock)
        {
            return name is null ? null : _users.GetValueOrDefault(name);
        }
    }

    /// <summary>Finds a user by what a client sent.</summary>
    /// <param name="name">The name.</param>
    public AclUser? Find(ReadOnlySpan<byte> name) => Find(AclWords.NameOf(name));

    /// <summary>Lets a connection act as a user when the password is right, else remembers the attempt.</summary>
    /// <param name="session">The connection.</param>
    /// <param name="name">The user's name.</param>
    /// <param name="password">The password.</param>
    /// <param name="command">The command it came with, as it was sent.</param>
    public bool TryAuthenticate(
        Session session, ReadOnlySpan<byte> name, ReadOnlySpan<byte> password, ReadOnlySpan<byte> command)
    {
        ArgumentNullException.ThrowIfNull(session);
        lock (_lock)
        {
            if (FindBy(name, password) is { } user)
            {
                session.ActAs(user);
                session.Authenticate();
                return true;
            }
        }

        Log.Add(session, Encoding.UTF8.GetString(name), AclReason.Password, command);
        return false;
    }

    /// <summary>Lets a connection act as the first enabled user that its certificate names; else it stays what it is, and
    /// the attempt is remembered.</summary>
    /// <param name="session">The connection.</param>
    /// <param name="names">The names, one at least.</param>
    public void AuthenticateCertified(Session session, IReadOnlyList<string> names)
    {
        lock (_lock)
        {
            if (names.Select(name => Find(name)).FirstOrDefault(user => user is { Rules.IsEnabled: true }) is { } named)
            {
                session.ActAs(named);
                session.Authenticate();
                return;
            }
        }

        Log.Add(session, names[0], AclReason.Certificate, Encoding.UTF8.GetBytes(names[0]));
    }

    /// <summary>Finds the user whose password somebody knows who has no connection to act on; else the attempt is
    /// remembered.</summary>
    /// <param name="client">Who asks, for the log.</param>
    /// <param name="name">The user's name.</param>
    /// <param name="password">The password.</param>
    public AclUser? Authenticate(string client, ReadOnlySpan<byte> name, ReadOnlySpan<byte> password)
    {
        if (FindBy(name, password) is { } user)
        {
            return user;
        }

        Log.Add(_clients, client, Encoding.UTF8.GetString(name), AclReason.Password, "AUTH"u8);
        return null;
    }

    /// <summary>Makes a connection what it is before anyone authenticated on it.</summary>
    /// <param name="session">The connection.</param>
    public void Reset(Session session)
    {
        ArgumentNullException.ThrowIfNull(session);
        lock (_lock)
        {
            session.ActAs(Default);
            session.Flags &= ~SessionFlags.Unauthenticated;
            session.Flags |= NeedsPassword ? SessionFlags.Unauthenticated : SessionFlags.None;
        }
    }

    /// <summary>Decides whether a connection may run a command; a refusal is remembered.</summary>
    /// <param name="session">The connection.</param>
    /// <param name="entry">The command.</param>
    /// <param name="args">Its arguments.</param>
    /// <param name="database">The database in which it is to run.</param>
    /// <param name="context">What surrounds it, when it is not the connection's own.</param>
    public AclDenial Check(
        Session session, CommandEntry entry, CommandArgs args, int database, string? context = null)
    {
        ArgumentNullException.ThrowIfNull(session);
        ArgumentNullException.ThrowIfNull(entry);
        AclDenial denial = session.User.Rules.Check(entry, args, database);
        if (!denial.IsNone)
        {
            ReadOnlySpan<byte> subject = denial.Reason switch
            {
                AclReason.Command => Encoding.ASCII.GetBytes(entry.DisplayName),
                AclReason.Database => Encoding.ASCII.GetBytes($"{denial.Argument}"),
                _ => args[denial.Argument],
            };
            Log.Add(session, session.User.Name, denial.Reason, subject, context);
        }

        return denial;
    }

    /// <summary>Creates or changes a user: every rule is applied, or none.</summary>
    /// <param name="name">The user.</param>
    /// <param name="words">The rules.</param>
    /// <param name="wrong">The rule that is wrong.</param>
    /// <param name="caller">The connection that asks; it gets its reply, whatever the rules say.</param>
    public AclMistake Set(string name, IReadOnlyList<string> words, out string wrong, Session? caller = null)
    {
        ArgumentNullException.ThrowIfNull(words);
        wrong = "";
        lock (_lock)
        {
            AclUser? user = Find(name);
            AclRules rules = user is null ? NewRules() : user.Rules.Clone(AllowsChannelsAtFirst);
            foreach (string word in words)
            {
                AclMistake mistake = rules.Apply(word);
                if (mistake != AclMistake.None)
                {
                    wrong = word;
                    return mistake;
                }
            }

            if (user is null)
            {
                _users.Add(name, new AclUser(name, rules));
            }
            else
            {
                user.Rules = rules;
                Refresh();
                CloseWhoMayNotListen(caller);
            }
        }

        return AclMistake.None;
    }

    /// <summary>Removes a user and closes the connections that act as it.</summary>
    /// <param name="name">The user; not the default one.</param>
    /// <param name="caller">The connection that asks; it gets its reply before it is closed.</param>
    /// <returns>False when there is none.</returns>
    public bool Remove(string? name, Session caller)
    {
        lock (_lock)
        {
            if (name is null || !_users.Remove(name, out AclUser? user))
            {
                return false;
            }

            CloseWhoActsAs([user], caller);
            return true;
        }
    }

    /// <summary>Gives a user the cluster's rules, which then also take precedence over the file.</summary>
    /// <param name="name">The user.</param>
    /// <param name="rules">Null to remove it; not for the default user.</param>
    /// <param name="closesConnections">Whether those who are logged in as the user are disconnected.</param>
    /// <param name="caller">The connection that asks, if any.</param>
    public void Override(string name, AclRules? rules, bool closesConnections, Session? caller)
    {
        lock (_lock)
        {
            _overridden[name] = (rules, OwnRules(name));
            Put(name, rules, closesConnections, caller);
        }
    }

    /// <summary>Gives a user this node's own rules again.</summary>
    public void EndOverride(string name, Session? caller)
    {
        lock (_lock)
        {
            AclRules? own = OwnRules(name);
            _overridden.Remove(name);
            Put(name, own, closesConnections: own is null, caller);
        }
    }

    /// <summary>Reads the file again. Users keep their connections; those that are gone lose them.</summary>
    /// <param name="caller">The connection that asks.</param>
    /// <param name="mistakes">Receives what is wrong; nothing is changed then.</param>
    public void Load(Session caller, List<string> mistakes)
    {
        AclLines read = new();
        read.AddFile(FilePath);
        lock (_lock)
        {
            List<AclUser> gone = Replace(read, mistakes);
            CloseWhoActsAs(gone, caller);
            CloseWhoMayNotListen(caller);
        }
    }

    /// <summary>Puts users in the place of all there are. The default user stays, and is as at first when it is not
    /// among them. Cluster-wide users keep the cluster's rules.</summary>
    private List<AclUser> Replace(AclLines read, List<string> mistakes)
    {
        int mistakesBefore = mistakes.Count;
        Dictionary<string, AclRules> rules = read.Resolve(NewRules, mistakes);
        if (mistakes.Count > mistakesBefore)
        {
            return [];
        }

        lock (_lock)
        {
            SortedDictionary<string, AclUser> users = new(StringComparer.Ordinal) { [DefaultName] = Default };
            rules.TryAdd(DefaultName, FirstRules());
            foreach ((string name, (AclRules? shared, _)) in _overridden.ToArray())
            {
                rules.Remove(name, out AclRules? fromFile);
                _overridden[name] = (shared, fromFile);
                if (shared is not null)
                {
                    rules[name] = shared;
                }
            }

            foreach ((string name, AclRules own) in rules)
            {
                AclUser user = _users.GetValueOrDefault(name) ?? new AclUser(name, own);
                user.Rules = own;
                users[name] = user;
            }

            List<AclUser> gone = [.. _users.Values.Where(user => !users.ContainsKey(user.Name))];
            _users = users;
            Refresh();
            return gone;
        }
    }

    /// <summary>A local change to a cluster-wide user makes the changed rules the node's own.</summary>
    private AclRules? OwnRules(string name)
    {
        AclRules? current = Find(name)?.Rules;
        return _overridden.TryGetValue(name, out (AclRules? Shared, AclRules? Own) rules) && current == rules.Shared ? rules.Own : current;
    }

    private void Put(string name, AclRules? rules, bool closesConnections, Session? caller)
    {
        AclUser? user = Find(name);
        if (rules is null)
        {
            _users.Remove(name);
        }
        else
        {
            _users[name] = user ??= new AclUser(name, rules);
            user.Rules = rules;
        }

        Refresh();
        Close(session => closesConnections && session.User == user && session.IsAuthenticated, caller);
        CloseWhoMayNotListen(caller);
    }

    /// <summary>Finds the user who has a password, in a time that does not tell who there is.</summary>
    private AclUser? FindBy(ReadOnlySpan<byte> name, ReadOnlySpan<byte> password)
    {
        AclUser? user = Find(name);
        return (user ?? Default).Rules.Accepts(password) ? user : null;
    }

    private void Refresh()
    {
        foreach (Session session in _clients.Sessions)
        {
            session.RefreshAccess();
        }
    }

    private void CloseWhoActsAs(List<AclUser> users, Session caller) =>
        Close(session => users.Contains(session.User), caller);

    /// <summary>Closes the connections that listen to what their user may no longer listen to.</summary>
    private void CloseWhoMayNotListen(Session? caller) =>
        Close(session => session.IsSubscribed && !session.User.Rules.Allows(session.Subscriptions), caller);

    private void Close(Func<Session, bool> condition, Session? caller)
    {
        foreach (Session session in _clients.Sessions.Where(condition))
        {
            if (session == caller)
            {
                session.CloseAfterReply();
            }
            else
            {
                session.Kill();
            }
        }
    }

    private AclRules FirstRules()
    {
        AclRules rules = NewRules();
        foreach (string word in RulesOfPassword(_clients.Settings.RequirePass).Concat(["on", "allcommands", "allkeys", "allchannels"]))
        {
            rules.Apply(word);
        }

        return rules;
    }
}
