using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Services;

namespace Marekvs.Host.Diagnostics;

/// <summary>
/// Books what calls cost: large ones are logged, and while somebody wants to know, each is put down to its keys and
/// their slots. Otherwise a small call costs one comparison here.
/// </summary>
/// <param name="time">The clock.</param>
/// <param name="excerpts">What logs show of a command.</param>
internal sealed class CallAccounts(TimeProvider time, CommandExcerpts excerpts)
{
    private const long LargeAtFirst = 1 << 20;

    [ThreadStatic]
    private static List<int>? s_keys;

    private readonly Lock _lock = new();
    private long _noticeBytes = LargeAtFirst;

    public CommandLog LargeRequests { get; } = new(excerpts);

    public CommandLog LargeReplies { get; } = new(excerpts);

    /// <summary>Requests of at least this size are logged; negative: none.</summary>
    public long LargeRequestBytes { get; set => Change(ref field, value); } = LargeAtFirst;

    /// <summary>Replies of at least this size are logged; negative: none.</summary>
    public long LargeReplyBytes { get; set => Change(ref field, value); } = LargeAtFirst;

    /// <summary>The search for hot keys that runs or ran last, or null.</summary>
    public HotKeySearch? HotKeys { get; set => Change(ref field, value); }

    /// <summary>What each slot has cost; null while that is not counted.</summary>
    public SlotCosts? Slots { get; set => Change(ref field, value); }

    /// <summary>Whether a call may have to be booked.</summary>
    public bool IsNoticed(CommandArgs args, int replyBytes) =>
        CallCost.SizeAtMost(args) + replyBytes >= Volatile.Read(ref _noticeBytes);

    /// <summary>Books a call. Those of a transaction are booked one by one, and a script as a whole.</summary>
    public void Book(Caller caller, CommandSpec command, CommandArgs args, long ticks, long replyBytes)
    {
        if (command.Has(CommandFlags.SkipSlowlog))
        {
            return;
        }

        var cost = new CallCost((long)(ticks * (1e9 / time.TimestampFrequency)), CallCost.SizeOf(args), replyBytes);
        if (cost.RequestBytes >= BoundOf(LargeRequestBytes))
        {
            LargeRequests.Add(caller, args, time.GetUtcNow().ToUnixTimeSeconds(), cost.RequestBytes);
        }

        if (cost.ReplyBytes >= BoundOf(LargeReplyBytes))
        {
            LargeReplies.Add(caller, args, time.GetUtcNow().ToUnixTimeSeconds(), cost.ReplyBytes);
        }

        List<int> keys = s_keys ??= [];
        keys.Clear();
        if (WantsEveryCall && command.Keys.TryFind(args, keys) && keys.Count > 0)
        {
            Slots?.Add(args, keys, cost);
            HotKeys?.Add(args, keys, cost);
        }
    }

    /// <summary>Looks anew which calls are to be noticed, as when a search has ended.</summary>
    public void Reconsider()
    {
        // Under a lock, so that an older view never overwrites a newer one.
        lock (_lock)
        {
            Volatile.Write(
                ref _noticeBytes, WantsEveryCall ? 0 : Math.Min(BoundOf(LargeRequestBytes), BoundOf(LargeReplyBytes)));
        }
    }

    private bool WantsEveryCall => Slots is not null || HotKeys is { IsActive: true };

    private static long BoundOf(long setting) => setting < 0 ? long.MaxValue : setting;

    private void Change<T>(ref T setting, T value)
    {
        setting = value;
        Reconsider();
    }
}
