using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;

namespace Marekvs.Storage.Engine;

/// <summary>How a call that ended well becomes true: its entry in the journal, then everything that follows from it.
/// </summary>
/// <param name="data">The data.</param>
/// <param name="context">What is applied.</param>
/// <param name="journal">The journal.</param>
/// <param name="changes">Concludes what a call has changed.</param>
/// <param name="expiry">Removes what a call found past its deadline.</param>
/// <param name="entryBytesMax">Bytes that one entry of the journal may have.</param>
internal sealed class CallCommit(
    KeyspaceData data, CausalContext context, JournalLog journal, ChangeCommit changes, Expiry expiry,
    int entryBytesMax)
{
    private readonly FlushCommit _flushes = new(data, context, changes);
    private readonly byte[] _tooLarge = Encoding.ASCII.GetBytes(string.Create(
        CultureInfo.InvariantCulture,
        $"ERR a command or a transaction may change at most {entryBytesMax} bytes; nothing was changed"));

    /// <summary>What a call is told that changes more than one entry of the journal holds.</summary>
    public ReadOnlySpan<byte> TooLarge => _tooLarge;

    /// <summary>Appends the call's entry to the journal: from then on it has happened.</summary>
    /// <param name="call">The call.</param>
    /// <param name="writes">Whether its command may write.</param>
    /// <param name="ticket">Learns where the entry ends.</param>
    /// <param name="first">The first of its shards.</param>
    /// <param name="freesSpace">See <see cref="WriteRefusals.FreesSpace"/>.</param>
    /// <returns>Why the journal cannot take it, as an error; empty when it has. If the call needs another thread
    /// afterwards (<see cref="ColdNeeds.IsOfThread"/>), it is to run again there.</returns>
    public ReadOnlySpan<byte> Append(
        EngineCall call, bool writes, CallTicket ticket, Shard first, bool freesSpace = false)
    {
        CallEffects effects = call.Effects;
        if (effects.Records == 0)
        {
            return [];
        }

        if (effects.Refusal is { } refusal)
        {
            return refusal;
        }

        call.Expiry.CarryDeadlines();
        if (effects.Body.Length > entryBytesMax - JournalEntry.HeaderBytes)
        {
            return _tooLarge;
        }

        Invariant.That(writes, "only a command whose row says so writes");
        long end = journal.TryAppend(
            effects.Body.Written, effects.Records, call.Dot.Stamp, context.ClosedStamp(first), context.Origin,
            freesSpace, mayWait: !ticket.MustNotBlock);
        if (end < 0)
        {
            call.Needs.IsOfThread = end == JournalLog.WouldWait;
            return journal.Refusal;
        }

        ticket.JournalPosition = end;
        ticket.LastPartition = effects.Touched.Count > 0 ? effects.Touched[0].Partition : null;
        if (context.Cluster.Fences is { } fences)
        {
            NoteWritten(call, fences, end);
        }

        return [];
    }

    /// <summary>After the commit: derived state, waiting calls, notifications, expiry.</summary>
    public void Conclude(EngineCall call)
    {
        if (call.Flushes.HasAny)
        {
            call.Flushes.Commit(flush => _flushes.Apply(flush, isOwn: true));
        }

        call.Publication?.Apply(call.Effects);
        if (call.CompletesDelete)
        {
            changes.Conclude(call.Effects, ChangeCause.Peer);
            return;
        }

        if (call.Dot != default || !call.Effects.IsEmpty)
        {
            ConcludeChanges(call);
        }

        foreach (KeyEntry entry in call.Expired)
        {
            expiry.TryReap(call, entry, call.Moment.Passed);
        }

        call.Notices.Tell(call.Session, call.Flushes.HasAny);
    }

    private void ConcludeChanges(EngineCall call)
    {
        int created = 0;
        changes.Conclude(call.Effects, ChangeCause.Client, call);
        foreach (TouchedKey key in CollectionsMarshal.AsSpan(call.Effects.Changed))
        {
            call.NoteWritten(key.Entry);
            call.Notices.AddChange(key.Entry);
            if (key.IsNew)
            {
                call.Notices.AddNew(created++, key.Entry.NameSpan);
            }
        }
    }

    /// <summary>Records what locks, multi-key reads and forwarding need to know of a write in a sharded cluster.</summary>
    private void NoteWritten(EngineCall call, IKeyLeases cluster, long end)
    {
        foreach (KeyEntry entry in call.Effects.Touched)
        {
            cluster.NoteWritten(entry.Partition, end);
            if (call.Effects.Touched.Count > 1)
            {
                context.Transactions.Add(entry.Partition, entry.Hash, call.Dot);
            }

            if (!entry.IsHidden && data.IsTooLargeToCache(entry))
            {
                cluster.LargeKeys?.Announce(new KeyName(entry.Partition, entry.Name));
            }
        }

        if (call.Flushes.HasAny)
        {
            context.Transactions.AddFlush(call.Dot);
        }
    }
}
