using System.Reflection;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Reads;
using Marekvs.Cluster.Gossip.Wire;
using Marekvs.Simulation.Tests.Ownership;

namespace Marekvs.Simulation.Tests.Reads;

/// <summary>What one thread of a simulation cannot show: copies come from the store late, and clients run while one is dropped.</summary>
[TestClass]
public sealed class StoredCopyTests : IDisposable
{
    private readonly Story _story = new();
    private readonly ReadOptions _options = new() { DropAfterMilliseconds = 0, SweepPartitions = 0 };
    private readonly LateCopies _copies = new();
    private readonly IReplica _replica = DispatchProxy.Create<IReplica, ReplicaProxy>();
    private readonly SimulatedNode _node;
    private readonly LeaseTable _table;
    private readonly CopyKeeper _keeper;

    public StoredCopyTests()
    {
        _node = _story.Client(3).Node;
        ((ReplicaProxy)_replica).Parts = (_node.Replica, _copies);
        _table = new LeaseTable(_options, seed: 1, new LockTable(_copies, _options, static () => { }), static () => { });
        var strays = new StrayCopies(_replica, _options, _table, _node.Keeper, _node.Reader.Read);
        _keeper = new CopyKeeper(_replica, _options, _table, _node.Keeper, strays, static () => { });
    }

    [TestMethod]
    public void IdleCopies_AreReadAFewAtATime_AndAllGo()
    {
        KeyLease[] leases = [.. Enumerable.Range(0, 3 * _options.DropsAheadMax).Select(Idle)];
        Tick();
        for (int round = 0; round < 3; round++)
        {
            Assert.HasCount(_options.DropsAheadMax, _copies.Coming);
            Tick();
        }

        Assert.AreEqual(0, _table.CountOf(leases[0].Key.Partition));
    }

    [TestMethod]
    public void Copy_ThatIsUsedWhileItIsRead_Stays()
    {
        KeyLease lease = Idle(0);
        Tick();
        lease.Use(1);
        Tick();
        Assert.IsTrue(IsLeased(lease));
    }

    [TestMethod]
    [DataRow(true)]
    [DataRow(false)]
    public void Lease_DoesNotCountWhileItsCopyIsDropped(bool goes)
    {
        KeyLease lease = Idle(0);
        List<bool> counted = [];
        _copies.Drop = () =>
        {
            counted.Add(IsLeased(lease));
            return goes;
        };
        Tick();
        Tick();
        Assert.AreEqual((false, !goes), (counted.Single(), IsLeased(lease)));
    }

    [TestMethod]
    public void Fetch_GoesOutWhenTheStoreHasAnswered_WithinTheSameMillisecond()
    {
        var outbox = new Queue<Outgoing>();
        var sources = new LeaseSources(_replica, _options, new ReplicaChoice(_options, _table), _node.Keeper);
        sources.Follow(_node.View);
        sources.Of(1).Connect(now: 0);
        var questions = new OwnerQuestions(_replica, _options, outbox, sources, _node.Keeper, _node.Replicator.Barrier, static () => { })
        {
            TryGiveUp = static (_, _) => throw new AssertFailedException("the owner is there"),
        };
        questions.Ask(Idle(0), now: 0);
        Assert.IsEmpty(outbox);
        _copies.Arrive();
        questions.Tick(now: 0);
        Assert.HasCount(1, outbox);
    }

    public void Dispose() => _story.Dispose();

    private bool IsLeased(KeyLease lease) => _table.IsLeased(lease.Key.Partition, lease.Key.Name);

    /// <summary>A copy that is due to go, under a lease that still lasts.</summary>
    private KeyLease Idle(int number)
    {
        KeyLease lease = _table.GetOrAdd(new KeyName(MovingCluster.PartitionOf(_story.KeyOf(1)), [(byte)number]));
        lease.Grant = new Grant(Source: null, Epoch: 0, Since: 0, Until: 1000);
        _keeper.LookAt(lease, 0);
        return lease;
    }

    private void Tick()
    {
        _copies.Arrive();
        _keeper.Tick(now: 0, static _ => Assert.Fail("nothing is renewed"), static (_, _) => { });
    }

    /// <summary>A replica with other copies than its own.</summary>
    public class ReplicaProxy : DispatchProxy
    {
        internal (IReplica Replica, IKeyCopies Copies) Parts { get; set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            targetMethod?.ReturnType == typeof(IKeyCopies) ? Parts.Copies : targetMethod?.Invoke(Parts.Replica, args);
    }

    private sealed class LateCopies : IKeyCopies
    {
        public List<KeptKey> Coming { get; } = [];

        public Func<bool> Drop { get; set; } = static () => true;

        public long End => 0;

        public long LockRefusals => 0;

        public KeyEventKinds WantedEvents => KeyEventKinds.None;

        public void Arrive()
        {
            Coming.ForEach(kept => kept.Arrive());
            Coming.Clear();
        }

        public KeptKey Keep(ushort partition, byte[] name, Action arrived)
        {
            Coming.Add(new KeptKey(static () => { }));
            return Coming[^1];
        }

        public bool TryDrop(ushort partition, ReadOnlySpan<byte> name) => Drop();

        public bool IsAwaited(ushort partition, ReadOnlySpan<byte> name) => false;

        public ulong HashOf(ushort partition, ReadOnlySpan<byte> name) => 0;

        public Stamp DroppedThrough(ushort partition) => Stamp.Zero;

        public CopyWrites WrittenIn(ushort partition) => default;

        public bool MayDrop(ushort partition, ReadOnlySpan<byte> name) => true;

        public bool TryLock(ushort? partition) => true;

        public IDisposable? Freeze(ushort partition) => null;

        public bool IsLarge(KeyName key) => false;

        public IEnumerable<byte[]> EnumerateCopies(ushort partition) => [];

        public Task<bool> TrimAsync(KeyName key, Func<bool> isWanted, Action done) => Task.FromResult(false);

        public void Unlock(ushort? partition)
        {
        }

        public void CancelDrop(KeyName key)
        {
        }

        public long ReadChanges(long from, long bytesMax, ChangeTaker take) => throw new NotSupportedException();

        public Task ReadAhead(ushort partition, byte[] name, byte[] from, int bytesMax, Action arrived) =>
            throw new NotSupportedException();

        public void ReadRecord(ushort partition, ReadOnlySpan<byte> name, ReadOnlySpan<byte> record, RecordWriter chunk) =>
            throw new NotSupportedException();

        public void ReportOvertaken(ChangeTaker take) => throw new NotSupportedException();

        public PartitionSet TakeOvertaken(IReadOnlyList<Origin> writers) => throw new NotSupportedException();

        public IReadOnlyList<byte[]> ReadEarlyDeletes(ushort partition, ReadOnlySpan<byte> name) => throw new NotSupportedException();

        public void FetchGlanced(ReadOnlySpan<byte> bytes, ReadOnlySpan<Range> names) => throw new NotSupportedException();

        public Stamp? ReadGlanced(ReadOnlySpan<byte> name, bool isReplaced, Origin asker, RecordWriter record) =>
            throw new NotSupportedException();

        public Task? LoadGlanced(IReadOnlyList<byte[]> names) => throw new NotSupportedException();

        public bool AdmitGlanced(ReadOnlySpan<byte> record) => throw new NotSupportedException();

        public bool HasLargeValue(KeyName key) => throw new NotSupportedException();

        public Task<KeyListing?> ListAsync(KeyQuery query, Action arrived) => throw new NotSupportedException();

        public void UseFences(IKeyLeases? fences) => throw new NotSupportedException();

        public void UseLeases(IKeyLeases leases) => throw new NotSupportedException();

        public void Notify(KeyEvent happened) => throw new NotSupportedException();

        public void ReportEvents(KeyEventKinds kinds, Action<KeyEvent, ushort> report) => throw new NotSupportedException();
    }
}
