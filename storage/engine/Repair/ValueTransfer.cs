using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Storage.Engine;

/// <summary>Sends a large value to a node that caches it, with a <see cref="ValueSender"/>. Unlike repair, a lease needs the value of one
/// moment, so any change starts the parts again.</summary>
internal sealed class ValueTransfer(KeyspaceData data, ColdReader reader, KeyName key, Action arrived) : IValueTransfer
{
    /// <summary>A value that changes more often is sent whole, or refused if it is too large for that.</summary>
    private const int RestartsMax = 8;

    private readonly RecordWriter _part = new();
    private readonly RecordDigests _digests = new(data.Types);
    private ValueSender? _sender;
    private ulong _digest;
    private int _restarts;
    private volatile bool _isReading;
    private bool _hasFailed;

    public bool IsReading => _isReading;

    public bool IsAbandoned { get; private set; }

    public bool IsRefused { get; private set; }

    /// <summary>Returns a key that is in memory, if it has a large value. Its shard is locked.</summary>
    public static KeyEntry? FindLarge(KeyspaceData data, KeyName key) =>
        data.ShardOf(key.Partition).Table.Find(data.HashOf(key.Name), key.Name) is { } entry && LargeValueRecord.IsNeeded(data, entry.Value) ? entry : null;

    public bool TryWrite(RecordWriter chunk, int bytesMax, out byte[]? rest)
    {
        rest = [];
        if (_isReading || IsAbandoned || IsRefused)
        {
            return false;
        }

        KeyEntry? entry = FindLarge(data, key);
        if (_hasFailed || entry is null or { Elements.IsPaged: true } || Follow(entry) is not { } sender)
        {
            GiveUp(entry);
            return false;
        }

        bool hasPart = _part.Length > 0;
        chunk.WriteBytes(_part.Written);
        _part.Clear();
        if (sender.HasUnsent(entry))
        {
            BeginRead(sender);
            return hasPart;
        }

        if (!hasPart)
        {
            List<StoredElement> records = new KeyRange(data, reader).Read(entry, from: [], bytesMax, out rest);
            if (rest is not null && KeyRange.HasValueFrom(data.Types, rest))
            {
                // Elements fill the chunk, and a later one would have the whole value.
                GiveUp(entry);
                return false;
            }

            KeyChunk.Write(chunk, key.Name, from: [], rest, data.RangeSweeps.Filter(key.Name, records), sender.WriteRecord);
        }

        return true;
    }

    private void GiveUp(KeyEntry? entry)
    {
        IsRefused = entry is not null && !LargeKeyLimits.MayLoadWhole(entry.Value, data.Memory.BytesMax);
        IsAbandoned = !IsRefused;
    }

    /// <summary>Starts again if the value has changed.</summary>
    /// <returns>Null if that has happened too often.</returns>
    private ValueSender? Follow(KeyEntry entry)
    {
        ulong digest = _digests.ChangeOf(entry, [data.Types.Single!.Kind.Tag], entry.Value, default);
        if (_sender is null || digest != _digest)
        {
            _restarts += _sender is null ? 0 : 1;
            (_sender, _digest) = (new ValueSender(data), digest);
            _part.Clear();
        }

        return _restarts <= RestartsMax ? _sender : null;
    }

    private void BeginRead(ValueSender sender)
    {
        (_hasFailed, _isReading) = (true, true);
        reader.Ask(() => Read(sender), () =>
        {
            _isReading = false;
            arrived();
        });
    }

    private void Read(ValueSender sender)
    {
        var supplies = new CallSupplies();
        try
        {
            if (reader.Bring(key.Partition, key.Name, supplies) is { } entry && sender.TryLoadPart(entry))
            {
                lock (data.ShardOf(key.Partition).Lock)
                {
                    sender.TryWritePart(entry, _part);
                }
            }

            _hasFailed = false;
        }
        finally
        {
            supplies.Release();
        }
    }
}
