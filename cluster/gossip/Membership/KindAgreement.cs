using System.Globalization;
using Marekvs.Abstractions.Cluster;

namespace Marekvs.Cluster.Gossip.Membership;

/// <summary>
/// Lets nodes with different modules stay in one cluster: a record kind is written once all
/// members know it, those that are down included. From then on a node that does not know it is left out.
/// </summary>
internal static class KindAgreement
{
    /// <summary>A node also leaves when it is restarted, perhaps with the same modules. So it counts for this long afterwards.</summary>
    public const long RestartMilliseconds = 600_000;

    /// <summary>Whether this node may exchange data with a member: each knows what the other one uses, and nobody else
    /// would be left out by that.</summary>
    /// <param name="map">All members, as this node knows them.</param>
    /// <param name="other">One of them.</param>
    public static bool IsCompatible(MemberMap map, MemberRecord other)
    {
        if (other == map.Self)
        {
            return true;
        }

        (MemberKinds own, MemberKinds theirs) = (map.Self.Kinds, other.Kinds);
        return own.Used.All(kind => theirs.Knows(kind.Key, kind.Value)) &&
            theirs.Used.All(kind => own.Uses(kind.Key)
                ? own.Knows(kind.Key, kind.Value)
                : own.Knows(kind.Key, kind.Value) && WhoLacks(map, kind.Key, kind.Value) is null);
    }

    /// <summary>Takes kinds into use that everybody knows, and says of the others who does not.</summary>
    /// <param name="map">All members, as this node knows them.</param>
    /// <param name="kinds">The kinds of this node.</param>
    /// <param name="unmet">A member that has yet to be heard of, or 0.</param>
    /// <param name="isSettled">Whether it is known who the members are.</param>
    /// <param name="silenceOf">The milliseconds since a member was last heard of.</param>
    public static void Settle(MemberMap map, IRecordKinds kinds, ushort unmet, bool isSettled, Func<ushort, long> silenceOf)
    {
        KnownRecordKind[] held = [.. kinds.Known.Where(kind => !kind.IsInUse)];
        if (held.Length == 0 || !isSettled)
        {
            return;
        }

        List<byte> agreed = [];
        foreach (KnownRecordKind kind in held)
        {
            ushort lacking = unmet != 0 ? unmet : (WhoLacks(map, kind.Tag, kind.Hash) ?? WhoMayReturnWithout(map, kind, silenceOf))?.Number ?? 0;
            if (lacking == 0)
            {
                agreed.Add(kind.Tag);
                continue;
            }

            kinds.Hold(kind.Tag, string.Create(
                CultureInfo.InvariantCulture,
                $"ERR node {lacking} does not know \"{kind.Name}\" records yet, so none can be written: " +
                $"run the same version and modules on all nodes"));
        }

        if (agreed.Count > 0)
        {
            kinds.Use(agreed);
        }
    }

    private static MemberRecord? WhoLacks(MemberMap map, byte tag, ushort hash) =>
        Others(map).FirstOrDefault(member => !member.Kinds.Knows(tag, hash));

    /// <summary>Nobody, once another member uses the kind: it is too late then.</summary>
    private static MemberRecord? WhoMayReturnWithout(MemberMap map, KnownRecordKind kind, Func<ushort, long> silenceOf) =>
        Others(map).Any(member => member.Kinds.Uses(kind.Tag))
            ? null
            : map.Records.FirstOrDefault(member => member != map.Self &&
                !member.Kinds.Knows(kind.Tag, kind.Hash) && silenceOf(member.Number) < RestartMilliseconds);

    private static IEnumerable<MemberRecord> Others(MemberMap map) =>
        map.Records.Where(record => record != map.Self && record.State != MemberState.Left);
}
