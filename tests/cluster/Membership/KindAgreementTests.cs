using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Membership;

namespace Marekvs.Cluster.Tests.Membership;

/// <summary>Which record kinds may be written, and which nodes exchange data. A letter is a kind, a capital one in use.
/// </summary>
[TestClass]
public sealed class KindAgreementTests
{
    [TestMethod]
    [DataRow("Sb", "Sb", "Sb", "", DisplayName = "all know it")]
    [DataRow("Sb", "S", "Sb", "2", DisplayName = "one does not")]
    [DataRow("Sb", "SB", "Sb", "", DisplayName = "one uses it already")]
    public void Kind_IsTakenIntoUse_OnceAllKnowIt(string own, string second, string third, string lacking)
    {
        var kinds = new Kinds(own);
        KindAgreement.Settle(Map(own, second, third), kinds, unmet: 0, isSettled: true, static _ => 0);

        Assert.AreEqual(lacking, kinds.Lacking);
        Assert.AreEqual(lacking.Length == 0, kinds.Known.All(kind => kind.IsInUse));
    }

    [TestMethod]
    public void Kind_IsHeld_WhileSomebodyMayBeMissing()
    {
        var kinds = new Kinds("Sb");
        KindAgreement.Settle(Map("Sb", "Sb", "Sb"), kinds, unmet: 4, isSettled: true, static _ => 0);
        Assert.AreEqual("4", kinds.Lacking);
        KindAgreement.Settle(Map("Sb"), kinds, unmet: 0, isSettled: false, static _ => 0);
        Assert.IsFalse(kinds.Known.All(kind => kind.IsInUse));
    }

    [TestMethod]
    [DataRow("Sb", 0, "3", DisplayName = "it may be restarting")]
    [DataRow("Sb", KindAgreement.RestartMilliseconds, "", DisplayName = "it was removed")]
    [DataRow("SB", 0, "", DisplayName = "the kind is in use anyway")]
    public void Member_ThatHasLeft_HoldsAKindForAWhile(string second, long silence, string lacking)
    {
        MemberMap map = Map("Sb", second, "S");
        map.Find(3)!.Set(MemberKey.State, [(byte)MemberState.Left]);
        var kinds = new Kinds("Sb");
        KindAgreement.Settle(map, kinds, unmet: 0, isSettled: true, _ => silence);

        Assert.AreEqual((lacking, lacking.Length == 0), (kinds.Lacking, kinds.Known.All(kind => kind.IsInUse)));
    }

    [TestMethod]
    [DataRow("S", "S", null, true)]
    [DataRow("Sb", "S", null, true, DisplayName = "it knows less than is used nowhere")]
    [DataRow("S", "Sb", null, true)]
    [DataRow("SB", "S", null, false, DisplayName = "it could not take in what is written here")]
    [DataRow("S", "SB", null, false)]
    [DataRow("Sb", "SB", "Sb", true, DisplayName = "it took the kind into use a moment sooner")]
    [DataRow("Sb", "SB", "S", false, DisplayName = "through this node a third one would get what it does not know")]
    public void Nodes_ExchangeData_WhenEachKnowsWhatTheOtherUses(
        string own, string second, string? third, bool expected)
    {
        MemberMap map = third is null ? Map(own, second) : Map(own, second, third);

        Assert.AreEqual(expected, KindAgreement.IsCompatible(map, map.Find(2)!));
    }

    [TestMethod]
    public void Kinds_OfOneTagWithOtherMeaning_KeepNodesApart()
    {
        MemberMap map = Map("S", "S");
        var other = new KnownRecordKind((byte)'s', "other", 8, IsInUse: true);
        map.Find(2)!.Set(MemberKey.Kinds, MemberKinds.Encode([other]));

        Assert.IsFalse(KindAgreement.IsCompatible(map, map.Find(2)!));
    }

    /// <summary>Nodes 1, 2 and so on.</summary>
    private static MemberMap Map(params string[] members)
    {
        MemberRecord[] records = [.. members.Select((kinds, i) => Member((ushort)(i + 1), kinds))];
        var map = new MemberMap(records[0]);
        Array.ForEach(records[1..], map.Adopt);
        return map;
    }

    private static MemberRecord Member(ushort number, string kinds)
    {
        var record = new MemberRecord(number, 1);
        record.Set(MemberKey.State, [(byte)MemberState.Active]);
        record.Set(MemberKey.Kinds, MemberKinds.Encode(new Kinds(kinds).Known));
        return record;
    }

    private sealed class Kinds(string letters) : IRecordKinds
    {
        public IReadOnlyList<KnownRecordKind> Known { get; private set; } =
        [
            .. letters.Select(letter => new KnownRecordKind(
                (byte)char.ToLowerInvariant(letter), $"{letter}", 100, char.IsUpper(letter))),
        ];

        /// <summary>The number in the last refusal.</summary>
        public string Lacking { get; private set; } = "";

        public void Use(IReadOnlyList<byte> tags) =>
            Known = [.. Known.Select(kind => tags.Contains(kind.Tag) ? kind with { IsInUse = true } : kind)];

        public void Hold(byte tag, string reason) => Lacking = reason.Split(' ')[2];
    }
}
