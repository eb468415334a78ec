using Marekvs.Abstractions.Crdt;
using Marekvs.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Marekvs.Storage.Engine.Tests;

/// <summary>What is here, and what may go.</summary>
[TestClass]
public sealed class PresenceTests
{
    private const ushort Node = 1;
    private const ushort Given = 7;

    private readonly ClusterKnowledge _cluster = new();
    private readonly HeldPartitions _held = new();
    private readonly Presence _presence;

    public PresenceTests()
    {
        var time = new JumpingTimeProvider(DateTimeOffset.UnixEpoch);
        var clock = new HybridClock(time, Stamp.Zero);
        var types = new KeyTypeCatalog();
        var jobs = new JobScheduler(isInline: true, NullLogger.Instance);
        var data = new KeyspaceData(
            types, clock, new DeadlineClock(time, clock), shards: 1, hashSeed: 1, memoryMax: 1 << 20,
            residentElementsMax: 100, jobs)
        {
            RangeSweeps = new RangeSweeps(jobs.Trims),
            HiddenSweeps = new HiddenSweeps(jobs.Trims),
            Kinds = new KindsInUse(types, path: null, isNew: true, NullLogger.Instance),
        };
        var applied = new AppliedTable();
        _presence = new Presence(_cluster, _held, applied, new CopyStamps(data, Stamp.Zero), Node);
        _held.Set([Given], isHeld: false);
        applied.Detach(Given, new Dot(Stamp.Zero, new Origin(Node, 1)));
    }

    [TestMethod]
    public void IsHere_WithoutLeases_IsSoOfEverything()
    {
        Assert.IsTrue(_presence.IsHere(Given));
        Assert.IsTrue(_presence.IsHere(Given, "k"u8));
        Assert.IsFalse(_presence.IsPartial);
        Assert.IsFalse(_presence.MayGo(KeyOf(Given)));
    }

    [TestMethod]
    public void IsHere_WithLeases_IsSoOfWhatIsHeldOrLeased()
    {
        _cluster.Leases = new OneLease();
        Assert.IsTrue(_presence.IsHere(Given + 1));
        Assert.IsFalse(_presence.IsHere(Given));
        Assert.IsTrue(_presence.IsHere(Given, "leased"u8));
        Assert.IsFalse(_presence.IsHere(Given, "k"u8));
    }

    [TestMethod]
    public void MayGo_ACopyThatTheOwnersKnow_AndNothingElse()
    {
        _cluster.Leases = new OneLease();
        KeyEntry copy = KeyOf(Given);
        Assert.IsTrue(_presence.MayGo(copy));
        Assert.IsFalse(_presence.MayGo(KeyOf(Given + 1)), "it is held");
        _presence.NoteWritten(copy, new Stamp(OneLease.Seen + 1));
        Assert.IsFalse(_presence.MayGo(copy), "the owners have yet to hear of a write");
    }

    private static KeyEntry KeyOf(ushort partition) => new([.. "k"u8], hash: 1, partition);

    /// <summary>Grants a lease on one key.</summary>
    private sealed class OneLease : StubLeases
    {
        public const ulong Seen = 10;

        public override bool IsLeased(ushort partition, ReadOnlySpan<byte> name) => name.SequenceEqual("leased"u8);

        public override Stamp SeenThrough(ushort partition) => new(Seen);
    }
}
