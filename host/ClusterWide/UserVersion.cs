using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Host.Access;

namespace Marekvs.Host.ClusterWide;

/// <summary>
/// One version of a cluster-wide user. Concurrent versions are merged without clocks, so that no revocation is lost.
/// <code>
/// version = 1 | revocations u64 | unused u64 | enabled u8 | permissions text | count varint x { credential text | toggles u64 }
/// text    = length varint | bytes
/// </code>
/// </summary>
/// <param name="Revocations">How often the user has been deleted or disabled.</param>
/// <param name="IsEnabled">Whether it is <c>on</c>.</param>
/// <param name="Permissions">Its other rules, except passwords; empty if it is deleted.</param>
/// <param name="Credentials">Each password hash or <c>nopass</c>, with how often it has been added or removed: those with an odd
/// count are valid.</param>
internal sealed record UserVersion(long Revocations, bool IsEnabled, string Permissions, IReadOnlyList<(string Rule, long Toggles)> Credentials)
{
    private const byte Format = 1;
    private const string NoPassword = "nopass";

    /// <summary>A user that does not exist.</summary>
    public static UserVersion None { get; } = new(0, IsEnabled: false, "", []);

    public bool IsDeleted => Permissions.Length == 0;

    /// <summary>The valid password hashes, or <c>nopass</c> alone.</summary>
    public IReadOnlyList<string> ValidCredentials =>
        [.. Credentials.Where(one => long.IsOddInteger(one.Toggles)).Select(one => one.Rule).Order(StringComparer.Ordinal)];

    /// <summary>All rules, in a form that does not depend on the order in which passwords were added.</summary>
    public string Rules => string.Join(' ', [IsEnabled ? "on" : "off", .. ValidCredentials, Permissions]);

    /// <summary>The first version of a user.</summary>
    /// <param name="rules">Null if it does not exist.</param>
    public static UserVersion Of(AclRules? rules) => rules is null ? None : None.Next(rules);

    /// <summary>
    /// Merges concurrent versions so that every revocation wins. The user exists, is on, needs no password and has a permission only if
    /// all versions say so. A password is valid unless a version has removed it, or the user was deleted or disabled concurrently.
    /// </summary>
    /// <param name="versions">At least one. Order and repetition do not affect <see cref="Rules"/>.</param>
    /// <param name="parse">Reads the rules of a version that is not deleted.</param>
    public static UserVersion Merge(UserVersion[] versions, Func<UserVersion, AclRules> parse)
    {
        // A version with nopass accepts every password, so it revokes none.
        UserVersion[] deciding = Array.FindAll(versions, version => version.ValidCredentials is not [NoPassword]) is [_, ..] some ? some : versions;
        long revocations = deciding.Max(version => version.Revocations);
        HashSet<string> valid = [.. deciding.Where(version => version.Revocations == revocations).SelectMany(version => version.ValidCredentials)];
        valid.ExceptWith(deciding.SelectMany(version => version.Credentials).Where(one => long.IsEvenInteger(one.Toggles)).Select(one => one.Rule));
        string permissions =
            versions.Any(version => version.IsDeleted) ? ""
            : versions.All(version => version.Permissions == versions[0].Permissions) ? versions[0].Permissions
            : Of(AclRules.Intersect([.. versions.Select(parse)])).Permissions;
        return new UserVersion(
            versions.Max(version => version.Revocations), versions.All(version => version.IsEnabled), permissions,
            [.. versions.SelectMany(version => version.Credentials).GroupBy(one => one.Rule, (rule, same) => Toggle(same.Max(), valid))]);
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
            (long revocations, _) = (reader.ReadInt64(), reader.ReadInt64());
            var version = new UserVersion(revocations, reader.ReadByte() != 0, ReadText(ref reader), credentials);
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
            .. Credentials.Select(one => Toggle(one, valid)),
            .. words[true].Except(Credentials.Select(one => one.Rule)).Select(rule => (rule, 1L)),
        ];
        bool revokes = rules is null || (IsEnabled && !rules.IsEnabled);
        return new UserVersion(
            Revocations + (revokes ? 1 : 0), rules is { IsEnabled: true }, permissions,
            [.. credentials.Except(credentials.Where(one => !valid.Contains(one.Rule)).SkipLast(Limits.RemovedPasswordsMax))]);
    }

    public byte[] Encode()
    {
        var writer = new RecordWriter();
        writer.WriteByte(Format);
        writer.WriteInt64(Revocations);
        writer.WriteInt64(0);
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

    private static (string Rule, long Toggles) Toggle((string Rule, long Toggles) credential, HashSet<string> valid) =>
        long.IsOddInteger(credential.Toggles) == valid.Contains(credential.Rule) ? credential : (credential.Rule, credential.Toggles + 1);

    private static string ReadText(ref RecordReader reader) => Encoding.Latin1.GetString(reader.ReadBytes(reader.ReadLength()));

    private static void WriteText(RecordWriter writer, string text)
    {
        writer.WriteLength(text.Length);
        writer.WriteBytes(AclWords.Bytes(text));
    }
}
