using Marekvs.Abstractions;
using Marekvs.Storage.Engine.Causality;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Redo;

/// <summary>Pauses a sliced command while a cached key with counters has too many tombstones. They stay in memory until the key's owners have
/// all that was written to it here.</summary>
internal sealed class ResetBackpressure(KeyspaceData data, Presence presence)
{
    private const int TombstonesMin = 64;

    /// <summary>The command resumes when at most this part of the limit is left, since its next slice stops the pruning.</summary>
    private const int ResumePart = 8;

    /// <summary>Tombstones that outlast so many checks, although the owners have them, wait for something else.</summary>
    private const int IdleChecksMax = 25;

    private bool _isPaused;
    private int _idleChecks;
    private int _last;
    private int _lasting;

    /// <summary>Whether the next slice on a key has to wait; the key is locked.</summary>
    public bool Pauses(KeyEntry? entry)
    {
        if (entry?.Elements is not { HasCounters: true } elements || presence.IsWhole(entry.Partition))
        {
            return _isPaused = false;
        }

        // Each tombstone pins its key.
        int tombstones = Volatile.Read(ref entry.Pins);
        _idleChecks = _isPaused && tombstones >= _last && presence.IsSeen(entry) ? _idleChecks + 1 : 0;
        _lasting = _idleChecks == IdleChecksMax ? tombstones : Math.Min(_lasting, tombstones);
        _last = tombstones;
        long limit = Math.Max(TombstonesMin, Limits.WorkingBytes(data.Memory.BytesMax) / (Tombstone.Bytes + elements.AverageBytes));
        return _isPaused = tombstones - _lasting > (_isPaused ? limit / ResumePart : limit);
    }
}
