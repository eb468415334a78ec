using System.Numerics;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Commands;

namespace Marekvs.Storage.Engine;

/// <summary>The shards a call has to enter, as a mask with bit i for shard i. All are entered in the order of their
/// index, so that two calls cannot wait for each other.</summary>
internal sealed class ShardLocks(Shard[] shards)
{
    /// <summary>How many shards a mask can name.</summary>
    public const int ShardsMax = 64;

    /// <summary>How long a thread waits for a shard before it looks whether a script is in it.</summary>
    private const int PatienceMilliseconds = 1;

    /// <summary>It first spins for about 50 µs, because waking it would cost the holder more than a command does.</summary>
    private const int Attempts = 64;

    private const int SpinsPerAttempt = 20;
    private const int AttemptsPerYield = 16;

    /// <summary>All shards.</summary>
    public ulong All { get; } = ulong.MaxValue >> (ShardsMax - shards.Length);

    /// <summary>The first shard of a mask.</summary>
    public Shard First(ulong mask) => shards[BitOperations.TrailingZeroCount(mask)];

    /// <summary>The shard of a key.</summary>
    public ulong Of(ReadOnlySpan<byte> name) => 1UL << ShardOf(name).Index;

    /// <summary>The shards of a command's keys; 0 when it has none.</summary>
    /// <param name="command">The row.</param>
    /// <param name="args">The arguments.</param>
    /// <param name="indexes">Scratch.</param>
    /// <param name="ahead">Takes the keys too.</param>
    public ulong Of(CommandSpec command, CommandArgs args, List<int> indexes, ref KeysAhead ahead)
    {
        if (EntersAll(command, args))
        {
            return All;
        }

        indexes.Clear();
        ulong mask = 0;
        if (command.Keys.TryFind(args, indexes))
        {
            foreach (int index in indexes)
            {
                mask |= 1UL << ShardOf(KeyHash.PartitionOf(ahead.Add(args[index]))).Index;
                if (mask == All && command.Has(CommandFlags.RunsCommands))
                {
                    // Scripts name all keys that they may need, and use few: the rest is not worth fetching.
                    break;
                }
            }
        }

        return mask;
    }

    /// <summary>Puts a call aside when another that waited for one of its keys has its turn there; the locks are held.
    /// </summary>
    /// <param name="mask">Where the keys are.</param>
    /// <param name="command">The row.</param>
    /// <param name="args">The arguments.</param>
    /// <param name="names">Makes the stored names of keys.</param>
    /// <param name="space">That of the call's database.</param>
    /// <param name="ticket">The call's.</param>
    /// <returns>False when the call may run.</returns>
    public bool HoldBack(ulong mask, CommandSpec command, CommandArgs args, CallNames names, int space, CallTicket ticket)
    {
        // Who has its turn at one key does not wait for another's at the next: two could wait for each other.
        if (!HasTurns(mask) || ticket.HasTurn || EntersAll(command, args))
        {
            return false;
        }

        ticket.KeyIndexes.Clear();
        command.Keys.TryFind(args, ticket.KeyIndexes);
        foreach (int index in ticket.KeyIndexes)
        {
            ReadOnlySpan<byte> name = names.In(space, args[index]);
            if (ShardOf(name).Waiters.HoldBack(name, ticket))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Enters a shard for a client's call.</summary>
    /// <returns>False if the call is parked: until a long script has ended, or to move to a thread that may block.</returns>
    public static bool TryEnter(Shard shard, CallTicket ticket)
    {
        while (!shard.Lock.TryEnter() && !Contend(shard))
        {
            if (shard.Queue.TryWait(ticket))
            {
                return false;
            }

            if (ticket.MustNotBlock)
            {
                ticket.TakesLong = true;
                ticket.Park();
                ticket.Resume();
                return false;
            }
        }

        shard.Queue.Acquisitions++;
        return true;
    }

    /// <summary>Enters shards for a client's call.</summary>
    /// <returns>False when none was entered, and the call is parked.</returns>
    public bool TryEnter(ulong mask, CallTicket ticket)
    {
        for (ulong left = mask; left != 0; left &= left - 1)
        {
            if (!TryEnter(First(left), ticket))
            {
                Leave(mask & ~left);
                return false;
            }
        }

        return true;
    }

    /// <summary>Enters a single shard, whichever is free.</summary>
    /// <param name="ticket">The call's.</param>
    /// <param name="mask">The shard.</param>
    /// <returns>False when none was entered, and the call is parked.</returns>
    public bool TryEnterAny(CallTicket ticket, out ulong mask)
    {
        foreach (Shard shard in shards)
        {
            if (shard.Lock.TryEnter())
            {
                shard.Queue.Acquisitions++;
                mask = 1UL << shard.Index;
                return true;
            }
        }

        mask = 1;
        return TryEnter(mask, ticket);
    }

    /// <summary>What runs in the shards entered may take as long as it likes.</summary>
    public void BeginLong(ulong mask)
    {
        for (; mask != 0; mask &= mask - 1)
        {
            First(mask).Queue.Begin();
        }
    }

    /// <summary>Leaves shards after <see cref="BeginLong"/>, and lets those go on that were parked meanwhile.</summary>
    public void LeaveLong(ulong mask)
    {
        List<IKeyWaiter>? waiting = null;
        for (ulong left = mask; left != 0; left &= left - 1)
        {
            if (First(left).Queue.End() is { } more)
            {
                waiting = [.. waiting ?? [], .. more];
            }
        }

        Leave(mask);
        waiting?.ForEach(static call => call.Resume());
    }

    public void Enter(ulong mask)
    {
        int highest = Array.FindLastIndex(shards, static shard => shard.Lock.IsHeldByCurrentThread);
        for (; mask != 0; mask &= mask - 1)
        {
            Shard shard = First(mask);
            Invariant.That(
                shard.Lock.IsHeldByCurrentThread || shard.Index >= highest, "shards are locked in ascending order");
            shard.Lock.Enter();
        }
    }

    public void Leave(ulong mask)
    {
        for (; mask != 0; mask &= mask - 1)
        {
            First(mask).Lock.Exit();
        }
    }

    private static bool Contend(Shard shard)
    {
        shard.Queue.CountContender(1);
        bool isEntered = Spin(shard.Lock) || shard.Lock.TryEnter(PatienceMilliseconds);
        shard.Queue.CountContender(-1);
        return isEntered;
    }

    private static bool Spin(Lock held)
    {
        for (int attempt = 0; attempt < Attempts; attempt++)
        {
            Thread.SpinWait(SpinsPerAttempt);
            if (held.TryEnter())
            {
                return true;
            }

            if (attempt % AttemptsPerYield == 1)
            {
                // The holder may be waiting for this core.
                Thread.Yield();
            }
        }

        return false;
    }

    private static bool EntersAll(CommandSpec command, CommandArgs args) =>
        command.Has(CommandFlags.WholeKeyspace) || command.Keys.HasUnnamed?.Invoke(args) == true;

    private Shard ShardOf(ReadOnlySpan<byte> name) => ShardOf(KeyspaceData.PartitionOf(name));

    private Shard ShardOf(ushort partition) => shards[Shard.IndexOf(partition, shards.Length)];

    private bool HasTurns(ulong mask)
    {
        for (; mask != 0; mask &= mask - 1)
        {
            if (First(mask).Waiters.Turns > 0)
            {
                return true;
            }
        }

        return false;
    }
}
