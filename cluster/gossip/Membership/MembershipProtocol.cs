using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Cluster.Gossip.Identity;
using Marekvs.Cluster.Gossip.Wire;
using Microsoft.Extensions.Logging;

namespace Marekvs.Cluster.Gossip.Membership;

/// <summary>
/// Who is in the cluster, as one node comes to know it. Nodes tell each other in rounds what they know of all:
/// <code>
/// A -> B  SYN      digest of A
/// B -> A  SYN-ACK  digest of B, what A lacks
/// A -> B  ACK      what B lacks
/// </code>
/// A machine without sockets, timers or clock: datagrams and ticks go in, datagrams and views come out. Not for two
/// threads at once.
/// </summary>
internal sealed class MembershipProtocol
{
    private const int SettleRounds = 4;
    private const int AloneRounds = 6;
    private const long TombstonesKept = 60_000;
    private const ulong GenerationMax = 1UL << 61;

    /// <summary>The low bits of a generation differ between processes, so no two begin the same life.</summary>
    private const int NonceBits = 16;

    private readonly MembershipOptions _options;
    private readonly DatagramSeal _seal;
    private readonly Random _random;
    private readonly ILogger _logger;
    private readonly MemberMap _map;
    private readonly Liveness _liveness;
    private readonly Contacts _contacts;
    private readonly RegionAgreement _regions;
    private readonly RemovedMembers _removed;
    private readonly ViewBuilder _views;
    private readonly IncompatibilityLog _incompatibilities;
    private readonly NumberClaims _claims;
    private readonly ProtocolConflicts _protocols;
    private readonly Admission _admission;
    private readonly RecordWriter _writer = new(DatagramSeal.DatagramBytesMax);
    private readonly OwnGenerations _ownGenerations = new();
    private readonly HashSet<PeerAddress> _awaited;
    private readonly SortedSet<ushort> _unmet;

    // Remembered members that had left, and whose record this node has not seen since its start.
    private readonly SortedSet<ushort> _left;
    private ulong _foreignGeneration;
    private long _lastTick;
    private long _listened;
    private long? _listenedInVain;
    private long _retractedAt;
    private bool _tellsState;
    private bool _hasRead;

    /// <param name="options">Settings.</param>
    /// <param name="identity">The cluster that this node belongs to.</param>
    /// <param name="seal">The envelope of datagrams.</param>
    /// <param name="random">Chooses peers.</param>
    /// <param name="logger">Reports.</param>
    /// <param name="now">Milliseconds since 1970; later times need only not go back.</param>
    public MembershipProtocol(
        MembershipOptions options, ClusterIdentity identity, DatagramSeal seal, Random random, ILogger logger, long now)
    {
        (_options, _seal, _random, _logger) = (options, seal, random, logger);
        _lastTick = now;
        ulong generation = GenerationAfter(Math.Max(options.Memory.Generation, (ulong)now << NonceBits));
        _ownGenerations.Add(generation);
        _map = new MemberMap(new MemberRecord(options.Number, generation) { Heartbeat = 1 });
        _liveness = new Liveness(options.Interval, options.DownAfter);
        _awaited = [.. options.Memory.Peers];

        // A labelled restore may be a copy beside the cluster whose addresses the backup has.
        IReadOnlyList<PeerAddress> remembered = identity.RequiredTimeline is null ? options.Memory.Peers : [];
        _unmet = [.. (options.Memory.Members ?? options.Writers).Where(node => node != options.Number)];
        _left = [.. options.Memory.Left.Intersect(_unmet)];
        _contacts = new Contacts(options.Seeds, remembered, random);
        _regions = new RegionAgreement(options, _map, _unmet, logger);
        _removed = new RemovedMembers(options, identity, _map, _liveness, _unmet, logger, now);
        _incompatibilities = new IncompatibilityLog(logger);
        _views = new ViewBuilder(options.ClusterName, options.Replicas, _regions, _removed);
        _claims = new NumberClaims(options.Number, new ProcessAge((ulong)now, options.Nonce));
        _protocols = new ProtocolConflicts(logger);
        _admission = new Admission(options, identity, _map, _protocols, logger, now);
        Tally = new GossipTally(logger);
        PublishCandidacy(now);
        View = _views.Build(_map, _liveness, _unmet, Departed, now);
    }

    public GossipTally Tally { get; }

    /// <summary>The members as this node sees them.</summary>
    public ClusterView View { get; private set; }

    /// <summary>What this node tells of itself.</summary>
    public MemberRecord Self => _map.Self;

    /// <summary>Why this node must not serve, or null.</summary>
    public string? Refusal => _removed.Refusal ?? _claims.Refusal ?? _admission.RefusalAt(_lastTick) ??
        (SeeksCluster ? _protocols.RunningPeerAt(_lastTick) : null);

    /// <summary>Whether a node with another peer protocol was refused in the last seconds.</summary>
    public bool HasProtocolConflict => _protocols.HasNoticeAt(_lastTick);

    /// <summary>What to write down for the next life.</summary>
    public PeerMemory Memory => new(
        Math.Max(_map.Self.Generation, _foreignGeneration),
        [.. _map.Records.Where(r => r != Self && r.State != MemberState.Left).Select(r => r.Address)
            .OfType<PeerAddress>()])
    {
        Region = _regions.Committed,
        Removals = [.. _removed.Table],
        IsRemoved = _removed.IsSelfRemoved,
        Members =
        [
            .. _map.Records.Where(r => r != Self).Select(r => r.Number).Union(_unmet).Union(Departed).Order(),
        ],
        Left =
        [
            .. _map.Records.Where(r => r != Self && r.State == MemberState.Left).Select(r => r.Number).Union(_left),
        ],
    };

    /// <summary>See <see cref="Admission.IsAdmitted"/>.</summary>
    public bool IsAdmitted => _admission.IsAdmitted;

    private ushort[] Departed => _left.Count == 0 ? [] : [.. _left.Except(_unmet).Except(_removed.Nodes)];

    private int Room => _seal.BodyBytesMax - GossipCodec.FrameBytes;

    /// <summary>Whether this node is joining and sees no serving member. Beside running peers of another protocol it must not start
    /// to serve, since that would split the cluster. A stray node cannot stop members that serve, or nodes that join them.</summary>
    private bool SeeksCluster => Self.State == MemberState.Joining && !View.Members.Any(member => member.State == MemberState.Active);

    private bool HasMetAll => _awaited.Count == 0 && _options.Memory.Peers.Count > 0 &&
        _map.Records.All(r => r == Self || r.State == MemberState.Left || _liveness.IsAlive(r.Number));

    /// <summary>Whether the view can be relied on.</summary>
    public bool IsSettled(long now) => IsAdmitted && HasListened(now);

    /// <summary>This node says something of itself.</summary>
    public void Publish(MemberKey key, ReadOnlySpan<byte> value, long now)
    {
        if (_map.Self.Set(key, value))
        {
            Refresh(now);
        }
    }

    /// <summary>Takes record kinds into use that all members know, and tells which this node knows and uses.</summary>
    /// <param name="replica">This node.</param>
    /// <param name="now">The time.</param>
    /// <exception cref="ClusterException">The kinds do not fit into this node's record. Their size is constant.</exception>
    public void AgreeOnKinds(IReplica replica, long now)
    {
        KindAgreement.Settle(_map, replica.Kinds, _unmet.Count == 0 ? (ushort)0 : _unmet.Min, IsSettled(now), node => now - _liveness.HeardAt(node));
        byte[] fingerprint = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(fingerprint, replica.RecordFingerprint);
        Publish(MemberKey.Fingerprint, fingerprint, now);
        byte[] known = MemberKinds.Encode(replica.Kinds.Known);
        if (!Self.HasRoomFor(MemberKey.Kinds, known))
        {
            throw new ClusterException("The modules have more record kinds than gossip can announce: load fewer modules.");
        }

        Publish(MemberKey.Kinds, known, now);
    }

    /// <summary>This node takes back what it said.</summary>
    public void Retract(MemberKey key, long now)
    {
        if (_map.Self.Retract(key))
        {
            _retractedAt = now;
        }
    }

    /// <summary>This node enters another part of its life; the others hear of it with the next tick.</summary>
    public void Enter(MemberState state, long now)
    {
        Publish(MemberKey.State, [(byte)state], now);
        _tellsState = true;
    }

    /// <summary>Removes a member, named by its node ID or its forty digits. See <see cref="RemovedMembers.Remove"/>.</summary>
    /// <param name="name">The member.</param>
    /// <param name="partitionsAtRisk">Partitions whose last replica may be on a node that is down.</param>
    /// <param name="now">The time.</param>
    /// <param name="absent">Members for which data is retained, of which gossip may know nothing.</param>
    public string? Remove(string name, int partitionsAtRisk, long now, IEnumerable<ushort>? absent = null)
    {
        ushort node = _map.Records.Select(record => record.Number).Concat(_unmet).Concat(_left).Concat(_removed.Nodes)
            .Concat(absent ?? [])
            .FirstOrDefault(number => name == number.ToString(CultureInfo.InvariantCulture) || name == _views.IdOf(number));
        string? error = node == 0 ? $"ERR Unknown node {name}" : _removed.Remove(node, partitionsAtRisk, now);
        _tellsState |= error is null;
        Refresh(now);
        return error;
    }

    /// <summary>One round.</summary>
    /// <param name="now">The time.</param>
    /// <param name="outbox">Receives what to send.</param>
    /// <param name="hasUnread">Whether datagrams have arrived that this node has not got round to.</param>
    public void Tick(long now, List<OutgoingDatagram> outbox, bool hasUnread = false)
    {
        if (_removed.IsSelfRemoved)
        {
            return;
        }

        ExcuseStandstill(now, hasUnread);
        if (_claims.Tick(now))
        {
            _logger.LogWarning("The other node with ID {Number} is no longer responding; this node serves again", Self.Number);
            BeginLife(_foreignGeneration);
        }

        foreach (PeerAddress rival in _claims.Rivals)
        {
            SendAge(GossipKind.Probe, rival, outbox);
        }

        Tally.Tell(now);
        if (_claims.GivesWay)
        {
            return;
        }

        Self.Heartbeat++;
        CheckLiveness(now);
        _incompatibilities.Check(View, now);
        StopAwaitingLeft();
        _regions.Tick();
        PublishCandidacy(now);
        if (_admission.TryFound(HasListened(now), now))
        {
            PublishCandidacy(now);
            _tellsState = true;
        }

        if (Self.HasTombstones && now - _retractedAt > TombstonesKept)
        {
            Self.Collect();
        }

        if (_tellsState)
        {
            TellState(outbox);
        }

        foreach (PeerAddress peer in SeeksCluster ? _contacts.Initial : [])
        {
            Send(peer, _seal.SealInquiry(peer), outbox);
        }

        foreach (PeerAddress peer in ChoosePeers())
        {
            SendSyn(peer, outbox);
        }

        Refresh(now);
    }

    /// <summary>A datagram arrived.</summary>
    /// <param name="from">Where from.</param>
    /// <param name="datagram">Its bytes, whoever made them.</param>
    /// <param name="now">The time.</param>
    /// <param name="outbox">Receives what to send.</param>
    public void Receive(PeerAddress from, ReadOnlySpan<byte> datagram, long now, List<OutgoingDatagram> outbox)
    {
        _hasRead = true;
        Tally.Received(datagram.Length);
        DatagramRefusal refusal = _seal.Open(from, datagram, out Letter letter);
        if (refusal == DatagramRefusal.None)
        {
            refusal = TryRead(from, letter, now, outbox);
        }
        else if (refusal == DatagramRefusal.OtherProtocol)
        {
            _protocols.Note(from, letter, now);
            if (letter is { IsAuthentic: true, IsBound: false } && SeeksCluster)
            {
                // A seed with an empty disk knows no other address to ask.
                Send(from, _seal.SealInquiry(from), outbox);
            }
        }
        else if (refusal == DatagramRefusal.Own && !IsAdmitted)
        {
            _admission.NoteOwn(from);
        }

        if (refusal != DatagramRefusal.None)
        {
            Tally.Refused(refusal, from);
        }
    }

    /// <summary>Whether all remembered peers have reported and all known ones are alive, or this node has gossiped for a few
    /// rounds, or nobody answers. Only time in which it listened counts.</summary>
    private bool HasListened(long now)
    {
        double interval = _options.Interval.TotalMilliseconds;
        if (_listenedInVain is { } before)
        {
            return HasMetAll || _listened - before >= SettleRounds * interval;
        }

        // Even without seeds an empty node listens: it may be the seed of a cluster, and have lost its disk.
        bool hasNobodyToAsk = IsAdmitted && _options.Seeds.Count == 0 && _options.Memory.Peers.Count == 0;
        double patience = IsAdmitted && _unmet.Count == 0 ? 0 : _options.AloneAfter.TotalMilliseconds;
        return hasNobodyToAsk || _listened + Math.Min(now - _lastTick, interval) >= Math.Max(AloneRounds * interval, patience);
    }

    private void PublishCandidacy(long now)
    {
        if (_admission.FindCandidacy() is not Candidacy candidacy)
        {
            Retract(MemberKey.Candidacy, now);
        }
        else if (Self.Set(MemberKey.Candidacy, [(byte)candidacy]) && candidacy > Candidacy.None && _listenedInVain is not null)
        {
            // Other candidates need a few rounds to learn of this one.
            _listenedInVain = _listened;
        }
    }

    private DatagramRefusal TryRead(
        PeerAddress from, in Letter letter, long now, List<OutgoingDatagram> outbox)
    {
        try
        {
            return Read(from, letter, now, outbox);
        }
        catch (RecordFormatException)
        {
            return DatagramRefusal.Malformed;
        }
    }

    private DatagramRefusal Read(PeerAddress from, in Letter letter, long now, List<OutgoingDatagram> outbox)
    {
        switch (letter.Kind)
        {
            case var _ when _removed.IsSelfRemoved:
                return DatagramRefusal.None;
            case GossipKind.Inquiry:
                Send(GossipKind.Protocol, from, [], outbox);
                return DatagramRefusal.None;
            case GossipKind.Protocol:
                return DatagramRefusal.None;
            case GossipKind.Probe:
                SendAge(GossipKind.Claim, from, outbox);
                return DatagramRefusal.None;
            case GossipKind.Syn when !letter.IsBound && !_claims.GivesWay:
                Send(GossipKind.Bind, from, [], outbox);
                return DatagramRefusal.None;
            case not GossipKind.Syn when !letter.IsBound:
                return DatagramRefusal.Unbound;
            case GossipKind.Claim:
                ReadClaim(from, letter.Body, now);
                return DatagramRefusal.None;
            case GossipKind.Rival:
                ReadRival(letter.Body, now);
                return DatagramRefusal.None;
            case not (GossipKind.Syn or GossipKind.SynAck or GossipKind.Ack or GossipKind.Bind):
                return DatagramRefusal.Malformed;
            case var _ when _claims.GivesWay:
                return DatagramRefusal.None;
            case GossipKind.Bind:
                SendSyn(from, outbox);
                return DatagramRefusal.None;
            default:
                return ReadBody(from, letter.Kind, GossipCodec.Read(letter.Body), now, outbox);
        }
    }

    private DatagramRefusal ReadBody(PeerAddress from, GossipKind kind, GossipBody body, long now, List<OutgoingDatagram> outbox)
    {
        (bool wasAdmitted, int known) = (IsAdmitted, _map.Records.Count);
        if (!_admission.TryAccept(from, body, remembersPeers: _unmet.Count > 0, now))
        {
            if (kind == GossipKind.Syn)
            {
                // Only the ID, so that the other side logs the conflict too.
                SendBody(GossipKind.Ack, from, isWhole: false, [], [], outbox);
            }

            return DatagramRefusal.OtherId;
        }

        Reconcile(from, kind, body, now, outbox);
        if (!wasAdmitted && (_map.Records.Count > known || body.Digest.Any(line => _map.Find(line.Number) is null)))
        {
            // Rounds spent among other empty nodes say nothing about the members that this sender knows.
            _listenedInVain = _listened;
        }

        return DatagramRefusal.None;
    }

    private void Reconcile(
        PeerAddress from, GossipKind kind, GossipBody body, long now, List<OutgoingDatagram> outbox)
    {
        _listenedInVain ??= _listened;
        bool isNews = false;
        foreach (MemberDelta delta in body.Deltas.Where(delta => !_removed.Excludes(delta)))
        {
            isNews |= _removed.Merge(delta);
            isNews |= Apply(from, delta, now, outbox);
        }

        foreach (DigestLine line in body.Digest)
        {
            isNews |= Observe(line, now);
        }

        if (isNews)
        {
            Refresh(now);
        }

        if (_awaited.Count > 0 && body.IsWhole && body.Digest.All(IsKnown))
        {
            _awaited.Remove(from);
        }

        if (kind == GossipKind.Syn)
        {
            // What the other lacks comes first: it may be a newcomer that knows nobody.
            List<MemberDelta> deltas = _map.DeltasFor(body, Room / 2, _random);
            List<DigestLine> digest = _map.Digest(Room - deltas.Sum(GossipCodec.Length), _random, out bool isWhole);
            SendBody(GossipKind.SynAck, from, isWhole, digest, deltas, outbox);
        }
        else if (kind == GossipKind.SynAck)
        {
            List<MemberDelta> deltas = _map.DeltasFor(body, Room, _random);
            if (deltas.Count > 0)
            {
                SendBody(GossipKind.Ack, from, isWhole: false, [], deltas, outbox);
            }
        }
    }

    /// <summary>Whether this node knows as much of a node as somebody else.</summary>
    private bool IsKnown(DigestLine line) => line.Number == Self.Number ||
        (_map.Find(line.Number) is { } record && (record.Generation > line.Generation ||
            (record.Generation == line.Generation && record.Version >= line.Version)));

    /// <returns>Whether a node is back.</returns>
    private bool Observe(DigestLine line, long now)
    {
        MemberRecord? record = _map.Find(line.Number);
        if (record is null || record == Self || record.Generation != line.Generation ||
            line.Heartbeat <= record.Heartbeat)
        {
            return false;
        }

        // The first heartbeat heard of may be the last one that was sent.
        bool isFirst = record.Heartbeat == 0;
        record.Heartbeat = line.Heartbeat;
        bool isBack = !isFirst && _liveness.Heard(line.Number, now);
        if (isBack && record.State != MemberState.Left)
        {
            _logger.LogInformation("Node {Node} at {Address} is up", line.Number, record.Address);
        }

        return isBack;
    }

    /// <returns>Whether it was new.</returns>
    private bool Apply(PeerAddress from, MemberDelta delta, long now, List<OutgoingDatagram> outbox)
    {
        if (delta.Number == Self.Number)
        {
            MeetNamesake(delta, now);
            return false;
        }

        MemberRecord? record = _map.Find(delta.Number);
        if (record?.Generation == delta.Generation)
        {
            return record.Apply(delta);
        }

        bool isLater = record is null ? _map.Records.Count < MemberMap.MembersMax : delta.Generation > record.Generation;
        var fresh = new MemberRecord(delta.Number, delta.Generation);
        if (!isLater || delta.After != 0 || !fresh.Apply(delta))
        {
            return false;
        }

        if (record is { Address: PeerAddress before } && fresh.Address == from && before != from &&
            _liveness.IsAlive(record.Number) && record.State != MemberState.Left)
        {
            SendRival(from, before, outbox);
        }

        _map.Adopt(fresh);
        _unmet.Remove(delta.Number);
        _left.Remove(delta.Number);
        _liveness.Met(delta.Number, now);
        return true;
    }

    /// <summary>Somebody is said to have this node's number: an earlier life of it, or another live process.</summary>
    private void MeetNamesake(MemberDelta delta, long now)
    {
        if (_ownGenerations.Contains(delta.Generation) || delta.Generation >= GenerationMax)
        {
            return;
        }

        var namesake = new MemberRecord(delta.Number, delta.Generation);
        if (delta.After == 0 && namesake.Apply(delta) && namesake.Address is PeerAddress address &&
            address != Self.Address)
        {
            _claims.Suspect(address, now);
        }

        _foreignGeneration = Math.Max(_foreignGeneration, delta.Generation);
        if (delta.Generation > Self.Generation)
        {
            BeginLife(delta.Generation);
        }
    }

    private ulong GenerationAfter(ulong generation) =>
        (((generation >> NonceBits) + 1) << NonceBits) | (_options.Nonce & ((1UL << NonceBits) - 1));

    private void BeginLife(ulong after)
    {
        MemberRecord next = Self.Reborn(GenerationAfter(Math.Max(after, Self.Generation)));
        next.Heartbeat = Self.Heartbeat;
        _ownGenerations.Add(next.Generation);
        _map.Become(next);
    }

    private void ReadClaim(PeerAddress from, ReadOnlySpan<byte> body, long now)
    {
        var reader = new RecordReader(body);
        if (reader.ReadUInt16() != Self.Number)
        {
            return;
        }

        var age = new ProcessAge(reader.ReadUInt64(), reader.ReadUInt64());
        if (_claims.Claimed(from, age, now))
        {
            _logger.LogError(
                "Another live node, at {Address}, has node ID {Number}; {Who}", from, Self.Number,
                _claims.GivesWay ? "it is older, so this one stops serving" : "it is younger and must not serve");
        }
    }

    private void ReadRival(ReadOnlySpan<byte> body, long now)
    {
        var reader = new RecordReader(body);
        ushort port = reader.ReadUInt16();
        string host = Encoding.UTF8.GetString(reader.ReadRest());
        if (PeerAddress.IsHost(host) && port != 0 && new PeerAddress(host, port) != Self.Address)
        {
            _claims.Suspect(new PeerAddress(host, port), now);
        }
    }

    /// <summary>Silence counts only while this node asks and listens: not the time by which a round is late, and no round
    /// in which it read nothing of what had arrived.</summary>
    private void ExcuseStandstill(long now, bool hasUnread)
    {
        long counted = hasUnread && !_hasRead ? 0 : (long)_options.Interval.TotalMilliseconds;
        _liveness.Excuse(Math.Max(0, now - _lastTick - counted), now);
        _listened += Math.Min(now - _lastTick, counted);
        (_lastTick, _hasRead) = (now, false);
    }

    private void CheckLiveness(long now)
    {
        foreach (ushort node in _liveness.Check(now))
        {
            if (_map.Find(node) is { State: not MemberState.Left } record)
            {
                _logger.LogWarning("Node {Node} at {Address} is down or cut off from this node", node, record.Address);
            }
        }
    }

    /// <summary>A member that had left holds nothing up once all others are met. No member is ever forgotten here: only
    /// an operator knows that it will not serve again.</summary>
    private void StopAwaitingLeft()
    {
        if (_left.Count > 0 && HasMetAll)
        {
            _unmet.ExceptWith(_left);
        }
    }

    private HashSet<PeerAddress> ChoosePeers()
    {
        List<PeerAddress> live = [];
        List<PeerAddress> down = [];
        List<PeerAddress> distant = [];
        foreach (MemberRecord record in _map.Records)
        {
            if (record != Self && record.Address is PeerAddress address && record.State != MemberState.Left)
            {
                (_liveness.IsAlive(record.Number) ? live : down).Add(address);
                if (_liveness.IsAlive(record.Number) && View.IsInOtherRegion(record.Number))
                {
                    distant.Add(address);
                }
            }
        }

        HashSet<PeerAddress> chosen = _contacts.Choose(live, down, [.. _admission.UrgentContacts(live)], distant);
        if (Self.Address is PeerAddress own)
        {
            chosen.Remove(own);
        }

        return chosen;
    }

    /// <summary>Everybody shall know at once; who misses it hears of it in the usual way.</summary>
    private void TellState(List<OutgoingDatagram> outbox)
    {
        _tellsState = false;
        MemberDelta self = Self.DeltaAfter(0);
        foreach (MemberRecord record in _map.Records)
        {
            if (record != Self && _liveness.IsAlive(record.Number) && record.Address is PeerAddress address &&
                _seal.IsBoundTo(address))
            {
                SendBody(GossipKind.Ack, address, isWhole: false, [], [self], outbox);
            }
        }
    }

    private void Refresh(long now) => View = _views.Build(_map, _liveness, _unmet, Departed, now);

    private void SendSyn(PeerAddress to, List<OutgoingDatagram> outbox)
    {
        List<DigestLine> digest = _map.Digest(Room, _random, out bool isWhole);
        SendBody(GossipKind.Syn, to, isWhole, digest, [], outbox);
    }

    private void SendBody(
        GossipKind kind, PeerAddress to, bool isWhole, List<DigestLine> digest, List<MemberDelta> deltas,
        List<OutgoingDatagram> outbox)
    {
        _writer.Clear();
        GossipCodec.Write(_writer, new GossipBody(_admission.Own, isWhole, digest, deltas));
        Send(kind, to, _writer.Written, outbox);
    }

    private void SendRival(PeerAddress to, PeerAddress rival, List<OutgoingDatagram> outbox)
    {
        byte[] host = Encoding.UTF8.GetBytes(rival.Host);
        byte[] body = new byte[2 + host.Length];
        BinaryPrimitives.WriteUInt16LittleEndian(body, rival.Port);
        host.CopyTo(body, 2);
        Send(GossipKind.Rival, to, body, outbox);
    }

    private void SendAge(GossipKind kind, PeerAddress to, List<OutgoingDatagram> outbox)
    {
        Span<byte> body = stackalloc byte[18];
        BinaryPrimitives.WriteUInt16LittleEndian(body, Self.Number);
        BinaryPrimitives.WriteUInt64LittleEndian(body[2..], _claims.Age.Since);
        BinaryPrimitives.WriteUInt64LittleEndian(body[10..], _claims.Age.Nonce);
        Send(kind, to, body, outbox);
    }

    private void Send(GossipKind kind, PeerAddress to, ReadOnlySpan<byte> body, List<OutgoingDatagram> outbox) =>
        Send(to, _seal.Seal(kind, to, body), outbox);

    private void Send(PeerAddress to, byte[] datagram, List<OutgoingDatagram> outbox)
    {
        Tally.Sent(datagram.Length);
        outbox.Add(new OutgoingDatagram(to, datagram));
    }
}
