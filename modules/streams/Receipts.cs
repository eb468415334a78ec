using Marekvs.Abstractions.Modules;
using Marekvs.Abstractions.Records;

namespace Marekvs.Modules.Streams;

/// <summary>What a stream remembers of its producers: under which id it has added the entry of each idempotent id. A
/// receipt outlives its entry, and goes when its time is up or its producer has too many.</summary>
/// <param name="key">The stream.</param>
/// <param name="defaults">The window of a stream that has none yet.</param>
internal readonly ref struct Receipts(Key key, IdempotencyDefaults defaults)
{
    private readonly Key _key = key;

    internal ProducerWindow Window => ProducerWindow.Find(_key) ?? new(0, defaults.Seconds, defaults.IdsMax, 0, 0);

    /// <summary>The id of the entry that has a receipt.</summary>
    internal StreamId? Find(byte[] name) =>
        _key.TryGet(StreamRecords.Receipt, name, out ElementValue value) ? StreamId.FromBytes(value.Payload) : null;

    internal void Add(byte[] name, StreamId id)
    {
        ProducerWindow window = Window;
        _key.Put(StreamRecords.Receipt, name, id.ToBytes(), new PutOptions(window.DeadlineOf(id)));
        (window with { Added = window.Added + 1 }).Save(_key);
        if (_key.CountOf(StreamRecords.Receipt) > window.IdsMax)
        {
            ForgetOldest(StreamRecords.ProducerPrefix(StreamRecords.ProducerIn(name)), window.IdsMax);
        }
    }

    internal void CountDuplicate()
    {
        ProducerWindow window = Window;
        (window with { Duplicates = window.Duplicates + 1 }).Save(_key);
    }

    /// <summary>Sets the bounds that are given; when one changes, all receipts are forgotten.</summary>
    internal void Configure(long? seconds, long? idsMax)
    {
        ProducerWindow before = Window;
        ProducerWindow after = before with { Seconds = seconds ?? before.Seconds, IdsMax = idsMax ?? before.IdsMax };
        if (after != before)
        {
            StreamRecords.RemoveWith(_key, StreamRecords.Receipt, prefix: default);
        }

        (after with { Generation = _key.Dot.Stamp.Value }).Save(_key);
    }

    /// <summary>How many producers have receipts, and how many there are.</summary>
    internal (long Producers, long Receipts) Count()
    {
        (long producers, long receipts) = (0, 0);
        byte[]? prefix = null;
        for (ElementCursor walk = _key.Scan(StreamRecords.Receipt); walk.MoveNext(); receipts++)
        {
            if (prefix is null || !walk.Element.StartsWith(prefix))
            {
                prefix = StreamRecords.ProducerPrefix(StreamRecords.ProducerIn(walk.Element));
                producers++;
            }
        }

        return (producers, receipts);
    }

    private void ForgetOldest(byte[] prefix, long kept)
    {
        long excess = StreamRecords.CountWith(_key, StreamRecords.ReceiptsByAge.Kind, prefix) - kept;
        List<byte[]> oldest = [];
        ElementCursor walk = _key.Scan(StreamRecords.ReceiptsByAge.Kind, prefix);
        while (oldest.Count < excess && walk.MoveNext())
        {
            oldest.Add(StreamRecords.ReceiptOf(walk.Element));
        }

        foreach (byte[] name in oldest)
        {
            _key.Remove(StreamRecords.Receipt, name);
        }
    }
}
