using System.Globalization;
using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Diagnostics.Conflicts;

/// <summary>The options of a CONFLICTS command, and the keys that its user may access.</summary>
internal sealed class ConflictQuery
{
    private const int CountMax = 1000;
    private const string AllKinds = "all";

    private readonly Dictionary<int, int> _databaseOfSpace = [];
    private readonly Dictionary<(int Database, bool ForWriting), IReadOnlyList<byte[]>?> _allowed = [];
    private readonly ISession _session;
    private byte[]? _pattern;
    private string? _label;
    private long? _database;
    private long _since;
    private ulong? _id;

    /// <param name="call">The command.</param>
    /// <param name="includesRoutine">Whether routine entries match without a KIND.</param>
    public ConflictQuery(in CommandCall call, bool includesRoutine)
    {
        (_session, _label) = (call.Session, includesRoutine ? AllKinds : null);
        for (int database = 0; database < call.Keyspace.Databases; database++)
        {
            _databaseOfSpace[call.Keyspace.SpaceOf(database)] = database;
        }
    }

    public int Count { get; private set; } = 10;

    /// <summary>The page has the entries before this <see cref="PositionOf"/>; 0 for the first.</summary>
    public UInt128 Cursor { get; private set; }

    /// <summary>Orders entries by the time of the losing write.</summary>
    public static UInt128 PositionOf(LoggedConflict entry) => new(entry.Loser.Dot.Stamp.Value, entry.Id);

    /// <summary>Reads the options.</summary>
    /// <returns>The error, or null.</returns>
    public string? Read(CommandArgs args, bool isPaged)
    {
        for (int i = 2; i < args.Count; i += 2)
        {
            if ((i + 1 == args.Count ? "syntax error" : Read(Encoding.Latin1.GetString(args[i]).ToUpperInvariant(), args[i + 1], isPaged)) is { } error)
            {
                return $"ERR {error}";
            }
        }

        return null;
    }

    /// <summary>The database that the key is in now; -1 if this node has too few.</summary>
    public int DatabaseOf(LoggedConflict entry) => _databaseOfSpace.GetValueOrDefault(StoredName.SpaceOf(entry.Key), -1);

    /// <summary>Whether an entry matches the options, and the user may read its key.</summary>
    public bool Matches(LoggedConflict entry) =>
        (_id is { } id ? entry.Id == id : _label is not null || !entry.IsRoutine) && (_label is null or AllKinds || entry.Label == _label) &&
        entry.Loser.Time >= _since && (_database is null || DatabaseOf(entry) == _database) &&
        (_pattern is null || GlobPattern.Matches(_pattern, StoredName.ForClients(entry.Key))) && IsAllowed(entry, forWriting: false);

    public bool IsAllowed(LoggedConflict entry, bool forWriting)
    {
        int database = DatabaseOf(entry);
        if (database < 0)
        {
            return false;
        }

        if (!_allowed.TryGetValue((database, forWriting), out IReadOnlyList<byte[]>? patterns))
        {
            _allowed[(database, forWriting)] = patterns = _session.AllowedKeys(database, forWriting);
        }

        return patterns?.Any(pattern => GlobPattern.Matches(pattern, StoredName.ForClients(entry.Key))) != false;
    }

    private string? Read(string option, ReadOnlySpan<byte> value, bool isPaged)
    {
        bool isNumber = RedisNumber.TryParseInt64(value, out long number) && number >= 0;
        switch (option)
        {
            case "MATCH":
                _pattern = value.ToArray();
                return GlobPattern.IsTooComplex(value) ? "the pattern is too complex" : null;
            case "KIND":
                string kind = Encoding.Latin1.GetString(value);
                _label = LoggedConflict.Labels.Append(AllKinds).FirstOrDefault(label => label.Equals(kind, StringComparison.OrdinalIgnoreCase));
                return _label is null ? $"KIND must be one of {string.Join(", ", LoggedConflict.Labels)}, {AllKinds}" : null;
            case "DB":
                _database = number;
                return isNumber && number < _databaseOfSpace.Count ? null : "DB index is out of range";
            case "SINCE":
                _since = number;
                return isNumber ? null : "SINCE must be a Unix time in milliseconds";
            case "ID":
                _id = ulong.TryParse(value, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong id) ? id : null;
                return _id is null ? "invalid conflict ID" : null;
            case "COUNT" when isPaged:
                Count = (int)Math.Min(number, CountMax);
                return isNumber && number is > 0 and <= CountMax ? null : $"COUNT must be between 1 and {CountMax}";
            case "CURSOR" when isPaged:
                bool isCursor = UInt128.TryParse(value, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out UInt128 cursor);
                Cursor = cursor;
                return isCursor ? null : "invalid cursor";
            default:
                return "syntax error";
        }
    }
}
