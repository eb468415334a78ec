using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Cluster.Gossip.Reads;

/// <summary>A key, or the lease on a whole partition, that owners are asked for.</summary>
/// <param name="key">The key; without a name for a partition.</param>
/// <param name="lease">What there is of it here; null for a partition.</param>
/// <param name="owners">Whom to ask, the first one first.</param>
/// <param name="patientUntil">Up to when owners are looked for that can answer.</param>
internal sealed class KeyFetch(KeyName key, KeyLease? lease, Queue<ushort> owners, long patientUntil)
{
    public KeyName Key => key;

    public KeyLease? Lease => lease;

    /// <summary>Owners not asked yet.</summary>
    public Queue<ushort> Owners { get; set; } = owners;

    public long PatientUntil { get; private set; } = patientUntil;

    /// <summary>Up to when it is waited for, whatever keeps it: owners that are busy, or the disk. Only progress puts
    /// that off: a new piece of the key, or answers to earlier questions.</summary>
    public long HopefulUntil { get; set; }

    /// <summary>When an owner was first not believed, and where this node's journal ended then.</summary>
    public (long At, long Position)? Doubt { get; set; }

    /// <summary>The most pieces that one owner has sent.</summary>
    public uint Pieces { get; set; }

    /// <summary>Pins the local copy until it has been hashed for the next question.</summary>
    public KeptKey? Kept { get; set; }

    /// <summary>Calls that wait for it.</summary>
    public List<BringRequest> Waiting { get; } = [];

    /// <summary>The questions that were asked.</summary>
    public List<uint> Asked { get; } = [];

    /// <summary>When the next owner is asked.</summary>
    public long NextAt { get; set; }

    public bool IsOver { get; set; }

    /// <summary>An owner is there, and may be able to answer soon.</summary>
    public void Hope(long until) => PatientUntil = Math.Max(PatientUntil, Math.Min(until, HopefulUntil));
}

/// <summary>A question to one owner.</summary>
/// <param name="fetch">What is asked for.</param>
/// <param name="owner">Whom.</param>
/// <param name="askedAt">When.</param>
internal sealed class OwnerQuestion(KeyFetch fetch, LeaseSource owner, long askedAt)
{
    public KeyFetch Fetch => fetch;

    public LeaseSource Owner => owner;

    public long AskedAt => askedAt;

    /// <summary>Whether the waiting calls can be forwarded instead.</summary>
    public bool SkipsLarge { get; init; }

    /// <summary>The owner's when it was asked.</summary>
    public int Epoch { get; } = owner.Epoch;

    /// <summary>This node's origin when it asked, if the owner was known to have all that earlier ones wrote in the partition.</summary>
    public Origin? HasPastOf { get; init; }

    /// <summary>Pieces joined.</summary>
    public uint Pieces { get; set; }
}
