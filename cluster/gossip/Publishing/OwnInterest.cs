using Marekvs.Abstractions;
using Marekvs.Abstractions.Messaging;
using Marekvs.Cluster.Gossip.Wire;

namespace Marekvs.Cluster.Gossip.Publishing;

/// <summary>
/// What this node's clients listen to, and what the others have been told of it. What is new is told at once, for who
/// waits for a message must get it; what has ended is told some time later and all together, for it costs only a message
/// that nobody waits for. Any thread changes it, one tells.
/// </summary>
/// <param name="rounds">Acknowledges what is new.</param>
internal sealed class OwnInterest(AnnouncementRounds rounds)
{
    /// <summary>Time between two times that everything is told because something has ended.</summary>
    public const long ResendMilliseconds = 1000;

    private readonly Lock _lock = new();
    private readonly Dictionary<ulong, Use> _hashes = [];
    private readonly Dictionary<byte[], Use> _prefixes = new(BytesComparer.Instance);
    private readonly HashSet<ulong> _newHashes = [];
    private readonly HashSet<byte[]> _newPrefixes = new(BytesComparer.Instance);
    private int _sentHashes;
    private int _sentPrefixes;
    private InterestFilter? _sentFilter;
    private bool _hasEnded;
    private long _sentAllAt;

    public AnnouncementRounds Rounds => rounds;

    /// <summary>Channels and patterns of which the others may be told.</summary>
    public int Count
    {
        get
        {
            lock (_lock)
            {
                return _hashes.Count + _prefixes.Count;
            }
        }
    }

    /// <summary>The first client begins to listen to something, or the last one has stopped.</summary>
    public void Change(SubscriptionKind kind, byte[] name, bool isListening)
    {
        lock (_lock)
        {
            _hasEnded |= kind == SubscriptionKind.Pattern
                ? Change(_prefixes, _newPrefixes, PatternPrefix.Of(name), isListening)
                : Change(_hashes, _newHashes, ChannelHash.Of(kind, name), isListening);
        }
    }

    /// <inheritdoc cref="IMessageRelay.WhenAnnounced"/>
    public Task WhenAnnounced(SubscriptionKind kind, byte[] name)
    {
        lock (_lock)
        {
            Use use = kind == SubscriptionKind.Pattern
                ? _prefixes.GetValueOrDefault(PatternPrefix.Of(name))
                : _hashes.GetValueOrDefault(ChannelHash.Of(kind, name));
            return use.Announced ?? Task.CompletedTask;
        }
    }

    /// <summary>What there is to tell the others.</summary>
    /// <param name="all">Somebody must be told everything.</param>
    /// <param name="now">The time.</param>
    /// <returns>A message for all connected peers, or null.</returns>
    public byte[]? Next(bool all, long now)
    {
        lock (_lock)
        {
            bool isDue = (_hasEnded || HasOutgrown) && now - _sentAllAt >= ResendMilliseconds;
            if (all || isDue || !MayAdd)
            {
                _sentAllAt = now;
                return Everything().Encode(MessageKind.Interest);
            }

            if (_newHashes.Count + _newPrefixes.Count == 0)
            {
                return null;
            }

            var more = new InterestMessage([.. _newHashes], null, [.. _newPrefixes]);
            _sentHashes += _newHashes.Count;
            _sentPrefixes += _newPrefixes.Count;
            ForgetNews();
            return more.Encode(MessageKind.MoreInterest);
        }
    }

    /// <summary>Whether what is new may be added to what was told: lists are bounded.</summary>
    private bool MayAdd => _newHashes.Count <= InterestMessage.HashesMax &&
        (_sentFilter is not null || _sentHashes + _newHashes.Count <= InterestMessage.HashesMax) &&
        _sentPrefixes + _newPrefixes.Count <= InterestMessage.PrefixesMax;

    /// <summary>Whether the filter that was told has become too full to be of use.</summary>
    private bool HasOutgrown => _sentFilter is { BitsLog: < InterestFilter.BitsLogMax } filter &&
        _sentHashes > 2 * filter.Room;

    private InterestMessage Everything()
    {
        _sentFilter = null;
        _sentHashes = _hashes.Count;
        if (_hashes.Count > InterestMessage.HashesMax)
        {
            _sentFilter = InterestFilter.For(_hashes.Count);
            foreach (ulong hash in _hashes.Keys)
            {
                _sentFilter.Add(hash);
            }
        }

        bool areTooMany = _prefixes.Count > InterestMessage.PrefixesMax;
        _sentPrefixes = areTooMany ? 1 : _prefixes.Count;
        _hasEnded = false;
        ForgetNews();
        return new InterestMessage(
            _sentFilter is null ? _hashes.Keys : [], _sentFilter, areTooMany ? [[]] : _prefixes.Keys);
    }

    private void ForgetNews()
    {
        _newHashes.Clear();
        _newPrefixes.Clear();
    }

    /// <returns>Whether what was told is no longer so.</returns>
    private bool Change<T>(Dictionary<T, Use> uses, HashSet<T> fresh, T what, bool isListening)
        where T : notnull
    {
        Use before = uses.GetValueOrDefault(what);
        if (isListening)
        {
            uses[what] = new Use(before.Count + 1, before.Announced ?? rounds.Join());
            if (before.Count == 0)
            {
                fresh.Add(what);
            }

            return false;
        }

        if (before.Count > 1)
        {
            uses[what] = before with { Count = before.Count - 1 };
            return false;
        }

        uses.Remove(what);
        return !fresh.Remove(what) && before.Count == 1;
    }

    /// <summary>The number of names with one hash or prefix, and the round that announces it.</summary>
    private readonly record struct Use(int Count, Task? Announced);
}
