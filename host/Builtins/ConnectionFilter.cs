using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Host.Connections;

namespace Marekvs.Host.Builtins;

/// <summary>Chooses connections, as CLIENT LIST and CLIENT KILL describe them: those that meet every condition.</summary>
/// <param name="caller">The connection that asks.</param>
/// <param name="databases">How many databases there are.</param>
/// <param name="kills">Whether it is for CLIENT KILL, which spares the caller unless told, and is stricter about ids.
/// </param>
internal sealed class ConnectionFilter(Session caller, int databases, bool kills)
{
    private const string SyntaxError = "syntax error";
    private const string Negation = "NOT-";

    // Of Redis and Valkey; no connection here has some of them.
    private const string KnownFlags = "ABEIMNOPRSTUbcdeirtux";

    private readonly List<Predicate<Session>> _conditions = [];
    private List<long>? _named;
    private bool? _skipsCaller;
    private string _option = "";

    private bool IsNegated => _option.StartsWith(Negation, StringComparison.Ordinal);

    /// <summary>Reads the options, which begin at argument 2.</summary>
    /// <returns>Null, or what is wrong.</returns>
    public string? Read(CommandArgs args)
    {
        string? mistake = null;
        for (int i = 2; mistake is null && i < args.Count; i += 2)
        {
            _option = Encoding.ASCII.GetString(args[i]).ToUpperInvariant();
            mistake = i + 1 == args.Count ? SyntaxError
                : _option is "ID" or "NOT-ID" ? RequireId(args, ref i)
                : Add(args[i + 1]);
        }

        return mistake;
    }

    /// <summary>The connections the filter chooses; in the order of their ids, or as these were named.</summary>
    public IReadOnlyList<Session> Choose() =>
    [
        .. (_named?.Select(caller.Clients.Find).OfType<Session>() ?? caller.Clients.Sessions).Where(session =>
            !((_skipsCaller ?? kills) && session == caller) && _conditions.TrueForAll(condition => condition(session))),
    ];

    private string? Add(ReadOnlySpan<byte> value)
    {
        string text = Encoding.UTF8.GetString(value);
        return (IsNegated ? _option[Negation.Length..] : _option) switch
        {
            "ADDR" => Require(session => session.RemoteAddress == text),
            "LADDR" => Require(session => session.LocalAddress == text),
            "IP" => Require(session => HostOf(session.RemoteAddress) == text),
            "NAME" => RequireName(text, session => session.Name),
            "LIB-NAME" => RequireName(text, session => session.LibraryName),
            "LIB-VER" => RequireName(text, session => session.LibraryVersion),
            "TYPE" => RequireType(text),
            "USER" => caller.Clients.Users.Find(value) is { } user
                ? Require(session => session.User == user)
                : $"No such user '{text}'",
            "DB" => RequireDatabase(value),
            "FLAGS" => RequireLetters(text, "flags", KnownFlags, ConnectionLine.FlagsOf),
            "CAPA" => RequireLetters(text, "capa", ConnectionClient.FollowsRedirects, session => session.Capabilities),
            "MAXAGE" when !IsNegated => RequireSeconds(value, session => session.CreatedAt),
            "IDLE" when !IsNegated => RequireSeconds(value, session => session.LastInteraction),
            "SKIPME" when !IsNegated => SkipCaller(text.ToLowerInvariant()),
            _ => SyntaxError,
        };
    }

    /// <summary>Takes as many numbers as follow.</summary>
    private string? RequireId(CommandArgs args, ref int at)
    {
        List<long> ids = [];
        for (int i = at + 1; i < args.Count && RedisNumber.TryParseInt64(args[i], out long id); i++)
        {
            ids.Add(id);
        }

        at += ids.Count - 1;
        if (kills && (ids.Count == 0 || ids.Min() < 1))
        {
            return "client-id should be greater than 0";
        }

        // A last word cannot be an option.
        if (!kills && (ids.Count == 0 || at + 3 == args.Count))
        {
            return "Invalid client ID";
        }

        if (!kills && !IsNegated)
        {
            _named = ids;
        }

        HashSet<long> set = [.. ids];
        return Require(session => set.Contains(session.Id));
    }

    private string? RequireName(string name, Func<Session, string> nameOf) =>
        Require(session => name.Length > 0 && nameOf(session) == name);

    private string? RequireType(string type) => type.ToLowerInvariant() switch
    {
        "normal" => Require(session => !session.IsSubscribed && !session.IsReplica),
        "pubsub" => Require(session => session.IsSubscribed),
        "replica" or "slave" => Require(session => session.IsReplica),
        "master" or "primary" => Require(_ => false),
        _ => $"Unknown client type '{type}'",
    };

    private string? RequireDatabase(ReadOnlySpan<byte> value) =>
        !RedisNumber.TryParseInt64(value, out long number) ? $"{_option} is not an integer or out of range"
        : number < 0 || number >= databases ? $"{_option} number should be between 0 and {databases - 1}"
        : Require(session => session.Database == number);

    private string? RequireLetters(string letters, string what, string known, Func<Session, string> lettersOf)
    {
        HashSet<char> wanted = [.. letters];
        return wanted.IsSubsetOf(known)
            ? Require(session => wanted.IsSubsetOf(lettersOf(session)))
            : $"Unknown {what} found in the {(IsNegated ? _option : "provided")} filter: {letters}";
    }

    private string? RequireSeconds(ReadOnlySpan<byte> value, Func<Session, long> since)
    {
        string name = _option.ToLowerInvariant();
        return !RedisNumber.TryParseInt64(value, out long seconds) ? $"{name} is not an integer or out of range"
            : seconds <= 0 ? $"{name} should be greater than 0"
            : Require(session => caller.Clients.Time.GetElapsedTime(since(session)).TotalSeconds >= seconds);
    }

    private string? SkipCaller(string word)
    {
        _skipsCaller = word == "yes";
        return word is "yes" or "no" ? null : SyntaxError;
    }

    /// <summary>Adds the condition of the option being read, in which there was no mistake.</summary>
    private string? Require(Predicate<Session> condition)
    {
        _conditions.Add(IsNegated ? session => !condition(session) : condition);
        return null;
    }

    private static string HostOf(string address) => address[..address.LastIndexOf(':')].Trim('[', ']');
}
