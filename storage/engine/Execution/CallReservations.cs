using Marekvs.Abstractions.Records;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Execution;

/// <summary>Makes a call wait for the commands that have reserved its keys.</summary>
/// <remarks>A stalled command lets deletes through, because they may be the only way to free the disk.</remarks>
internal sealed class CallReservations(KeyReservations reservations, ColdNeeds needs, CallNotices notices)
{
    private Reservation? _own;
    private bool _writes;
    private bool _onlyDeletes;

    /// <summary>Whether the running call has to check its keys.</summary>
    public bool AreChecked { get; private set; }

    /// <summary>Whether the handler has asked to run in slices.</summary>
    public bool WantsSlices { get; set; }

    /// <summary>Whether a command of a transaction or script has asked for slices, and has had to run in memory.</summary>
    public bool WereSlicesDenied { get; set; }

    /// <summary>A call begins; its shards are locked.</summary>
    /// <returns>Whether it has to be described with <see cref="Describe"/>.</returns>
    public bool Begin()
    {
        WantsSlices = WereSlicesDenied = false;
        return AreChecked = reservations.All.Length > 0;
    }

    public void Describe(Reservation? own, bool writes, bool onlyDeletes) => (_own, _writes, _onlyDeletes) = (own, writes, onlyDeletes);

    public void Check(ReadOnlySpan<byte> stored)
    {
        foreach (Reservation reservation in reservations.All)
        {
            if (reservation != _own && reservation.Excludes(stored, _writes))
            {
                byte[] name = stored.ToArray();
                Meet(reservation, written => written.AsSpan().SequenceEqual(name));
            }
        }
    }

    /// <param name="space">The space to flush; null for all.</param>
    public bool AllowsFlush(int? space)
    {
        foreach (Reservation reservation in AreChecked ? reservations.All : [])
        {
            Meet(reservation, written => space is null || StoredName.SpaceOf(written) == space);
        }

        return needs.Obstacle is null;
    }

    private void Meet(Reservation reservation, Predicate<byte[]> isDeleted)
    {
        if (!_onlyDeletes || reservation is not { Refusal: not null, Deleted: { } deleted })
        {
            needs.Obstacle ??= reservation;
            return;
        }

        foreach ((int index, _) in reservation.Written.Index().Where(key => isDeleted(key.Item)))
        {
            notices.Add(() => deleted(index));
        }
    }
}
