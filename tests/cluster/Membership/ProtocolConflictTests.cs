using System.Buffers.Binary;
using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Cluster.Gossip.Identity;
using Marekvs.Cluster.Gossip.Membership;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Testing;

namespace Marekvs.Cluster.Tests.Membership;

/// <summary>A node with session 1 meets nodes of other peer protocols. The datagrams were recorded with commit b0a3bbe.</summary>
[TestClass]
public sealed class ProtocolConflictTests
{
    private const string Inquiry = "4D018640FC7D8D010000000000000000000000000000000000000000000000F9BE663A445BEBC73EFD5D7663EBA489";

    /// <summary>Its answer to <see cref="Inquiry"/>.</summary>
    private const string OldAnswer = "4D018740FC7D8DC959A938B4C3861801000000000000002200000000000000" +
        "010087A20FFAA2010000D4ED9D8FE637BC0F932142517FFB1CFF6A3BB34DD577C790";

    /// <summary>Its gossip to another process.</summary>
    private const string OldSyn = "4D018140FC7D8DC959A938B4C38618D0D833E186BEC6852000000000000000" +
        "0103010004D4DBF7FCE8FC8DDE0F000100D4DBA394FAC1BED10110140200D09DED8BFAC1BED101101500AC35C1A15D7C07216BE0E8480B2E9724";

    private const string Remedy = "stop all nodes, upgrade them to the same version, and start them again";

    private static readonly ClusterSecret Secret = ClusterSecret.Derive("hush", "test", "gossip");
    private static readonly PeerAddress Peer = SimulatedCluster.AddressOf(1);
    private static readonly PeerAddress Own = SimulatedCluster.AddressOf(2);

    private readonly RecordingLogger _log = new();
    private readonly List<OutgoingDatagram> _sent = [];
    private MembershipProtocol _node = null!;
    private ClusterIdentity _identity = null!;
    private long _now = 1000;

    /// <summary>That version accepts only datagrams with protocol byte 1, and an inquiry makes nobody a member.</summary>
    [TestMethod]
    public void OldPeer_GetsNothingThatItAccepts_ExceptTheInquiry()
    {
        Start(Affiliation.Legacy("test"));
        Run(5000);

        string[] accepted = [.. _sent.Where(sent => sent.Bytes[1] != PeerProtocol.Number).Select(sent => Convert.ToHexString(sent.Bytes))];
        Assert.AreEqual(Inquiry, accepted.Distinct().Single());
    }

    [TestMethod]
    [DataRow(1, "14 and 13 or lower")]
    [DataRow(15, "14 and 15")]
    public void NodeWithData_BesideAnotherProtocol_RefusesClients_UntilThatPeerStops(int protocol, string protocols)
    {
        Start(Affiliation.Legacy("test"));
        Run(50_000, () => Answer(protocol));

        Assert.HasCount(1, _node.View.Members);
        Assert.IsTrue(_node.HasProtocolConflict);
        Assert.Contains($"{protocols} cannot form one cluster: {Remedy}", _node.Refusal!);
        Assert.AreEqual(2, _log.Text.AsSpan().Count($"Refusing the node at {Peer}, because {_node.Refusal}"));

        Run(11_000);
        Assert.AreEqual((null, false, true), (_node.Refusal, _node.HasProtocolConflict, _node.IsSettled(_now)));
    }

    [TestMethod]
    public void EmptySeed_BesideAnOldNode_FoundsNoCluster_EvenAfterThatStops()
    {
        Start(Affiliation.None);
        Receive(Convert.FromHexString(OldSyn));
        Assert.AreEqual((Peer, Inquiry), (_sent.Single().To, Convert.ToHexString(_sent.Single().Bytes)));
        Receive(Convert.FromHexString(OldAnswer));
        Run(60_000);

        Assert.AreEqual(Affiliation.None, _identity.Current);
        Assert.Contains("a node with another peer protocol has answered", _log.Text);
    }

    [TestMethod]
    [DataRow(false, DisplayName = "recorded elsewhere")]
    [DataRow(true, DisplayName = "without the secret")]
    public void UnprovenDatagrams_CauseOnlyANotice_WhichExpires(bool isForged)
    {
        byte[] datagram = Convert.FromHexString(isForged ? OldAnswer : OldSyn);
        datagram[^1] ^= isForged ? (byte)1 : (byte)0;
        Start(Affiliation.None);
        Run(20_000, () => datagram);

        Assert.AreEqual((null, true, AffiliationStage.Member), (_node.Refusal, _node.HasProtocolConflict, _identity.Current.Stage));
        Assert.AreEqual(1, _log.Text.AsSpan().Count(Remedy));
        Assert.AreEqual(!isForged, _sent.Exists(sent => sent.To == Peer));
        Run(11_000);
        Assert.IsFalse(_node.HasProtocolConflict);
    }

    [TestMethod]
    public void ReplayedAnswer_DoesNotProlongTheRefusal()
    {
        Start(Affiliation.Legacy("test"));
        Run(5000, () => Convert.FromHexString(OldAnswer));
        Assert.IsNotNull(_node.Refusal);
        Run(6000, () => Convert.FromHexString(OldAnswer));
        Assert.IsNull(_node.Refusal);
    }

    [TestMethod]
    public void ActiveNode_KeepsServing_AndSendsNoInquiries()
    {
        Start(Affiliation.Legacy("test"));
        _node.Enter(MemberState.Active, _now);
        Run(5000, () => Answer(protocol: 1));

        Assert.AreEqual((null, true), (_node.Refusal, _node.HasProtocolConflict));
        Assert.IsTrue(_sent.TrueForAll(sent => sent.Bytes[1] == PeerProtocol.Number));
    }

    /// <summary>A later version depends on this answer to find out about this one.</summary>
    [TestMethod]
    public void Inquiry_IsAnsweredInTheOwnProtocol_ToTheSessionOfItsSender()
    {
        var asker = new DatagramSeal(Secret, "test", static () => 2);
        Start(Affiliation.Legacy("test"));
        Receive(asker.SealInquiry(Peer));

        Assert.AreEqual(DatagramRefusal.None, asker.Open(Peer, _sent.Single().Bytes, out Letter answer));
        Assert.AreEqual((PeerProtocol.Number, true, false), (answer.Protocol, answer.IsBound, _node.HasProtocolConflict));
    }

    /// <summary>An empty node is the only seed, and so would found a cluster.</summary>
    private void Start(Affiliation stored)
    {
        var options = new MembershipOptions { Number = 2, ClusterName = "test", Seeds = [stored.IsDecided ? Peer : Own] };
        _identity = new ClusterIdentity(stored, new IdentityOptions(), static _ => true, _log);
        _node = new MembershipProtocol(options, _identity, new DatagramSeal(Secret, "test", static () => 1), new Random(1), _log, _now);
        byte[] ports = new byte[8];
        BinaryPrimitives.WriteUInt16LittleEndian(ports, Own.Port);
        _node.Publish(MemberKey.Host, Encoding.UTF8.GetBytes(Own.Host), _now);
        _node.Publish(MemberKey.Ports, ports, _now);
    }

    /// <summary>The recorded answer with another protocol byte and a fresh counter.</summary>
    private byte[] Answer(int protocol)
    {
        byte[] datagram = Convert.FromHexString(OldAnswer);
        datagram[1] = (byte)protocol;
        BinaryPrimitives.WriteInt64LittleEndian(datagram.AsSpan(DatagramSeal.HeaderBytes - sizeof(long)), _now);
        Secret.Sign(datagram.AsSpan(..^ClusterSecret.TagBytes), datagram.AsSpan(^ClusterSecret.TagBytes));
        return datagram;
    }

    private void Receive(byte[] datagram) => _node.Receive(Peer, datagram, _now, _sent);

    private void Run(int milliseconds, Func<byte[]>? arrival = null)
    {
        for (long end = _now + milliseconds; _now < end; _now += 500)
        {
            _node.Tick(_now, _sent);
            if (arrival is not null)
            {
                Receive(arrival());
            }
        }
    }
}
