using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Hosting;
using Marekvs.Abstractions.Services;

namespace Marekvs.Host.Diagnostics;

/// <summary>
/// Books what calls cost: large ones are logged, and while somebody wants to know, each is put down to its keys.
/// Otherwise a small call costs one comparison here.
/// </summary>
/// <param name="time">The clock.</param>
internal sealed class CallAccounts(TimeProvider time) : IKeyCostFeed
{
    private const long LargeAtFirst = 1 << 20;

    [ThreadStatic]
    private static List<int>? s_keys;

    private readonly Lock _lock = new();
    private volatile IKeyCostObserver[] _subscribers = [];
    private long _noticeBytes = LargeAtFirst;

    /// <summary>The plugins that record large calls.</summary>
    public ICommandObserver[] Observers { get; set; } = [];

    /// <summary>Requests of at least this size are logged; negative: none.</summary>
    public long LargeRequestBytes { get; set => Change(ref field, value); } = LargeAtFirst;

    /// <summary>Replies of at least this size are logged; negative: none.</summary>
    public long LargeReplyBytes { get; set => Change(ref field, value); } = LargeAtFirst;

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
        foreach (ICommandObserver observer in Observers)
        {
            if (cost.RequestBytes >= BoundOf(LargeRequestBytes))
            {
                observer.OnLargeRequest(caller, args, cost.RequestBytes);
            }

            if (cost.ReplyBytes >= BoundOf(LargeReplyBytes))
            {
                observer.OnLargeReply(caller, args, cost.ReplyBytes);
            }
        }

        List<int> keys = s_keys ??= [];
        keys.Clear();
        if (WantsEveryCall && command.Keys.TryFind(args, keys) && keys.Count > 0)
        {
            foreach (IKeyCostObserver subscriber in _subscribers)
            {
                subscriber.Add(args, keys, cost);
            }
        }
    }

    public void Subscribe(IKeyCostObserver observer)
    {
        lock (_lock)
        {
            _subscribers = [.. _subscribers, observer];
            Reconsider();
        }
    }

    public void Unsubscribe(IKeyCostObserver observer)
    {
        lock (_lock)
        {
            _subscribers = [.. _subscribers.Where(other => other != observer)];
            Reconsider();
        }
    }

    /// <summary>Looks anew which calls are to be noticed.</summary>
    private void Reconsider()
    {
        // Under a lock, so that an older view never overwrites a newer one.
        lock (_lock)
        {
            Volatile.Write(
                ref _noticeBytes, WantsEveryCall ? 0 : Math.Min(BoundOf(LargeRequestBytes), BoundOf(LargeReplyBytes)));
        }
    }

    private bool WantsEveryCall => _subscribers.Length > 0;

    private static long BoundOf(long setting) => setting < 0 ? long.MaxValue : setting;

    private void Change(ref long setting, long value)
    {
        setting = value;
        Reconsider();
    }
}
