using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Host.Access;

namespace Marekvs.Host.ClusterWide;

/// <summary>
/// One version of a cluster-wide user. Concurrent versions are merged without clocks, so that no revocation is lost.
/// <code>
/// version = 1 | revocations u64 | permission edits u64 | enabled u8 | permissions text | count varint x { credential text | toggles u64 }
/// text    = length varint | bytes
/// </code>
/// </summary>
/// <param name="Revocations">How often the user has been deleted or disabled.</param>
/// <param name="PermissionEdits">How often its permissions have changed.</param>
/// <param name="IsEnabled">Whether it is <c>on</c>.</param>
/// <param name="Permissions">Its other rules, except passwords; empty if it is deleted.</param>
/// <param name="Credentials">Each password hash or <c>nopass</c>, with how often it has been added or removed: a causal-length set,
/// whose members are those with an odd count.</param>
internal sealed record UserVersion(
    long Revocations, long PermissionEdits, bool IsEnabled, string Permissions, IReadOnlyList<(string Rule, long Toggles)> Credentials)
{
    private const byte Format = 1;
    private const string NoPassword = "nopass";

    /// <summary>A user that does not exist.</summary>
    public static UserVersion None { get; } = new(0, 0, IsEnabled: false, "", []);

    public bool IsDeleted => Permissions.Length == 0;

    /// <summary>The credentials that are valid. A password excludes a concurrent <c>nopass</c>.</summary>
    public IReadOnlyList<string> ValidCredentials
    {
        get
        {
            string[] valid = [.. Credentials.Where(one => long.IsOddInteger(one.Toggles)).Select(one => one.Rule).Order(StringComparer.Ordinal)];
            return valid.Length > 1 ? [.. valid.Where(rule => rule != NoPassword)] : valid;
        }
    }

    /// <summary>All rules, in a form that does not depend on the order in which passwords were added.</summary>
    public string Rules => string.Join(' ', [IsEnabled ? "on" : "off", .. ValidCredentials, Permissions]);

    /// <summary>The first version of a user.</summary>
    /// <param name="rules">Null if it does not exist.</param>
    public static UserVersion Of(AclRules? rules) => rules is null ? None : None.Next(rules);

    /// <summary>
    /// Merges concurrent versions. Deleting or disabling the user wins, and discards what was granted concurrently. Passwords merge
    /// one by one. The permissions are those that were edited most often.
    /// </summary>
    /// <param name="versions">At least one, in the same order on every node.</param>
    public static UserVersion Merge(IReadOnlyList<UserVersion> versions)
    {
        UserVersion winner = versions.MaxBy(version => (version.Revocations, version.PermissionEdits))!;
        IEnumerable<(string, long)> credentials =
            from version in versions
            from credential in version.Credentials
            where version.Revocations == winner.Revocations || long.IsEvenInteger(credential.Toggles)
            group credential.Toggles by credential.Rule into toggles
            select (toggles.Key, toggles.Max());
        return winner with
        {
            IsEnabled = versions.All(version => version.IsEnabled),
            Permissions = versions.Any(version => version.IsDeleted) ? "" : winner.Permissions,
            Credentials = [.. credentials],
        };
    }

    /// <summary>Decodes a version. One that this program cannot read counts as a disabled user.</summary>
    public static UserVersion Decode(byte[] bytes)
    {
        UserVersion unreadable = None with { Permissions = "-@all" };
        try
        {
            var reader = new RecordReader(bytes);
            if (reader.ReadByte() != Format)
            {
                return unreadable;
            }

            List<(string, long)> credentials = [];
            var version = new UserVersion(reader.ReadInt64(), reader.ReadInt64(), reader.ReadByte() != 0, ReadText(ref reader), credentials);
            for (int left = reader.ReadLength(); left > 0; left--)
            {
                credentials.Add((ReadText(ref reader), reader.ReadInt64()));
            }

            return version;
        }
        catch (RecordFormatException)
        {
            return unreadable;
        }
    }

    /// <summary>The version that follows this one.</summary>
    /// <param name="rules">The new rules; null to delete the user.</param>
    public UserVersion Next(AclRules? rules)
    {
        ILookup<bool, string> words = AclWords.Split(rules?.ToText(isKept: true) ?? "").Skip(1).ToLookup(word => word is NoPassword or ['#', ..]);
        string permissions = string.Join(' ', words[false]);
        HashSet<string> valid = [.. words[true]];
        List<(string Rule, long Toggles)> credentials =
        [
            .. Credentials.Select(one => (one.Rule, long.IsOddInteger(one.Toggles) == valid.Contains(one.Rule) ? one.Toggles : one.Toggles + 1)),
            .. words[true].Except(Credentials.Select(one => one.Rule)).Select(rule => (rule, 1L)),
        ];
        bool revokes = rules is null || (IsEnabled && !rules.IsEnabled);
        return new UserVersion(
            Revocations + (revokes ? 1 : 0), PermissionEdits + (permissions == Permissions ? 0 : 1), rules is { IsEnabled: true }, permissions,
            [.. credentials.Except(credentials.Where(one => !valid.Contains(one.Rule)).SkipLast(Limits.RemovedPasswordsMax))]);
    }

    public byte[] Encode()
    {
        var writer = new RecordWriter();
        writer.WriteByte(Format);
        writer.WriteInt64(Revocations);
        writer.WriteInt64(PermissionEdits);
        writer.WriteByte(IsEnabled ? (byte)1 : (byte)0);
        WriteText(writer, Permissions);
        writer.WriteLength(Credentials.Count);
        foreach ((string rule, long toggles) in Credentials)
        {
            WriteText(writer, rule);
            writer.WriteInt64(toggles);
        }

        return writer.ToArray();
    }

    private static string ReadText(ref RecordReader reader) => Encoding.Latin1.GetString(reader.ReadBytes(reader.ReadLength()));

    private static void WriteText(RecordWriter writer, string text)
    {
        writer.WriteLength(text.Length);
        writer.WriteBytes(AclWords.Bytes(text));
    }
}
