using System.Security.Cryptography;
using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Coordination;
using Marekvs.Host.Access;
using Marekvs.Host.Connections;
using Microsoft.Extensions.Logging;

namespace Marekvs.Host.ClusterWide;

/// <summary>
/// The users that all nodes share; they override a node's own users of the same names. Each is a multi-value register: an edit adds a
/// <see cref="UserVersion"/> under a new key and removes those that it has seen, so the map's timestamps never decide between edits.
/// A deleted user keeps a version for good.
/// <code>name | 16 random bytes -> version</code>
/// </summary>
internal sealed class ClusterUsers
{
    public const string MapName = "users";

    private const int IdBytes = 16;

    private readonly ISharedMap _map;
    private readonly ClientRegistry _clients;
    private readonly ILogger _logger;

    // Two locks, because the map calls Follow under a lock of its own, which an edit may need.
    private readonly Lock _editing = new();
    private readonly Lock _following = new();
    private volatile Dictionary<string, AppliedUser> _applied = [];
    private Session? _editor;

    public ClusterUsers(SharedMaps maps, ClientRegistry clients, ILogger logger) =>
        (_clients, _logger, _map) = (clients, logger, maps.Follow(MapName, Follow));

    /// <summary>The users that are not deleted, as lines of an ACL file.</summary>
    public IReadOnlyList<string> Lines =>
    [
        .. from user in _applied.OrderBy(user => user.Key, StringComparer.Ordinal)
           where !user.Value.Version.IsDeleted
           select $"user {AclWords.Of(user.Key)} {user.Value.Version.Rules}",
    ];

    /// <summary>The names of the users that are different on this node.</summary>
    public IEnumerable<string> Drift => _applied
        .Where(user => !user.Value.IsComplete || !AreEqual(Users.Find(user.Key)?.Rules, user.Value.Rules))
        .Select(user => user.Key).Order(StringComparer.Ordinal);

    private UserDirectory Users => _clients.Users;

    /// <summary>Creates or changes a user. One that is not cluster-wide yet starts from its rules on this node.</summary>
    /// <param name="name">The user.</param>
    /// <param name="words">The rules to apply.</param>
    /// <param name="caller">Its reply waits until the connected nodes have the change.</param>
    /// <returns>What is wrong, or null.</returns>
    /// <exception cref="SharedMapException">Nothing has changed.</exception>
    public string? Set(string name, IReadOnlyList<string> words, Session caller)
    {
        lock (_editing)
        {
            (UserVersion before, byte[][] seen, bool isComplete) = Read(name);
            AclRules rules = Parse(before, out _) ?? Users.NewRules();
            if (!isComplete && !words.Contains("reset", StringComparer.OrdinalIgnoreCase))
            {
                return "The user's rules name commands that this node lacks: change it on another node, or begin with 'reset'";
            }

            foreach (string word in words)
            {
                if (rules.Apply(word) is not AclMistake.None and var mistake)
                {
                    return $"Error in ACL SETUSER modifier '{word}': {mistake.Text()}";
                }
            }

            Write(seen, [(name, before.Next(rules))], caller);
            return null;
        }
    }

    /// <summary>Deletes users, also on nodes that alone have them.</summary>
    /// <returns>How many of them were cluster-wide or existed on this node.</returns>
    /// <exception cref="SharedMapException">Nothing has changed.</exception>
    public int Delete(IEnumerable<string> names, Session caller)
    {
        lock (_editing)
        {
            Dictionary<string, (UserVersion Version, byte[][] Keys, bool)> users = names.Distinct().ToDictionary(name => name, Read);
            int existing = users.Count(user => !user.Value.Version.IsDeleted || Users.Find(user.Key) is not null);
            Write(users.Values.SelectMany(user => user.Keys), users.Select(user => (user.Key, user.Value.Version.Next(rules: null))), caller);
            return existing;
        }
    }

    /// <summary>Returns a user to each node's own definition.</summary>
    /// <returns>Whether it was cluster-wide.</returns>
    /// <exception cref="SharedMapException">Nothing has changed.</exception>
    public bool Unset(string name, Session caller)
    {
        lock (_editing)
        {
            byte[][] seen = Read(name).Keys;
            Write(seen, [], caller);
            return seen.Length > 0;
        }
    }

    private static bool AreEqual(AclRules? one, AclRules? other) => one == other || UserVersion.Of(one).Rules == UserVersion.Of(other).Rules;

    private static UserVersion[] VersionsIn(IEnumerable<KeyValuePair<byte[], byte[]>> entries) =>
        [.. entries.Select(entry => UserVersion.Decode(entry.Value))];

    private ILookup<string, KeyValuePair<byte[], byte[]>> EntriesByUser() =>
        _map.Entries.Where(entry => entry.Key.Length >= IdBytes).ToLookup(entry => Encoding.UTF8.GetString(entry.Key.AsSpan(..^IdBytes)));

    private (UserVersion Version, byte[][] Keys, bool IsComplete) Read(string name)
    {
        KeyValuePair<byte[], byte[]>[] entries = [.. EntriesByUser()[name]];
        (UserVersion version, bool isComplete) = Merge(entries.Length == 0 ? [UserVersion.Of(Users.Find(name)?.Rules)] : VersionsIn(entries));
        return (version, [.. entries.Select(entry => entry.Key)], isComplete);
    }

    /// <returns>The merged version, and whether this node has all commands that the versions name.</returns>
    private (UserVersion Version, bool IsComplete) Merge(UserVersion[] versions)
    {
        UserVersion merged = UserVersion.Merge(versions, version => Parse(version, out _)!);
        return (merged, merged.IsDeleted || versions.All(version => Parse(version, out bool isComplete) is null || isComplete));
    }

    private void Write(IEnumerable<byte[]> replaced, IEnumerable<(string Name, UserVersion Version)> versions, Session caller)
    {
        Dictionary<byte[], byte[]?> changes = replaced.ToDictionary(key => key, _ => (byte[]?)null);
        foreach ((string name, UserVersion version) in versions)
        {
            byte[] key = [.. Encoding.UTF8.GetBytes(name), .. RandomNumberGenerator.GetBytes(IdBytes)];
            changes[key] = version.Encode();
        }

        _editor = caller;
        caller.HoldReply(_map.Change(changes));
        _editor = null;
    }

    /// <summary>Applies the users whose versions have changed, and leaves local changes to the others in place.</summary>
    private void Follow()
    {
        Session? caller = _editing.IsHeldByCurrentThread ? _editor : null;
        lock (_following)
        {
            Dictionary<string, AppliedUser> applied = [];
            foreach (IGrouping<string, KeyValuePair<byte[], byte[]>> user in EntriesByUser())
            {
                byte[][] keys = [.. user.Select(entry => entry.Key)];
                applied[user.Key] = _applied.TryGetValue(user.Key, out AppliedUser? known) && known.Keys.SequenceEqual(keys, BytesComparer.Instance)
                    ? known
                    : Apply(user.Key, keys, VersionsIn(user), caller);
            }

            foreach (string name in _applied.Keys.Except(applied.Keys))
            {
                Users.EndOverride(name, caller);
                _logger.LogInformation("User {User} is no longer cluster-wide", name);
            }

            _applied = applied;
        }
    }

    private AppliedUser Apply(string name, byte[][] keys, UserVersion[] versions, Session? caller)
    {
        (UserVersion version, bool isComplete) = Merge(versions);
        AclRules? rules = Parse(version, out _);
        bool wasRevoked = !version.IsEnabled || version.Revocations > (_applied.GetValueOrDefault(name)?.Version.Revocations ?? 0);

        // A node that does not serve yet may have accepted a password that the cluster removed while it was away.
        bool wasOutdated = !_clients.Refusal.IsEmpty && !version.ValidCredentials.Contains("nopass") &&
            UserVersion.Of(Users.Find(name)?.Rules).ValidCredentials.Except(version.ValidCredentials).Any();
        Users.Override(name, rules, closesConnections: wasRevoked || wasOutdated, caller);
        _logger.LogInformation("Cluster-wide user {User} is {State}", name, version.IsDeleted ? "deleted" : version.IsEnabled ? "on" : "off");
        if (!version.IsDeleted && versions.Any(one => one.Permissions != version.Permissions))
        {
            _logger.LogWarning("User {User} was changed concurrently, and keeps only the permissions that all versions grant: see CLUSTER ACL LIST", name);
        }

        if (!isComplete)
        {
            _logger.LogWarning("Some rules of user {User} are ignored, because they name commands that this node lacks", name);
        }

        return new AppliedUser(keys, version, rules, isComplete);
    }

    /// <returns>Null for a deleted user. Rules that are invalid on this node are left out.</returns>
    private AclRules? Parse(UserVersion version, out bool isComplete)
    {
        isComplete = true;
        if (version.IsDeleted)
        {
            return null;
        }

        AclRules rules = Users.NewRules();
        foreach (string word in AclWords.JoinSelectors(AclWords.Split(version.Rules), out _) ?? [])
        {
            isComplete &= rules.Apply(word) == AclMistake.None;
        }

        return rules;
    }

    private sealed record AppliedUser(byte[][] Keys, UserVersion Version, AclRules? Rules, bool IsComplete);
}
