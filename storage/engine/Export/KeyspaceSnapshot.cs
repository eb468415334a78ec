using Marekvs.Abstractions;
using Marekvs.Abstractions.Crdt;
using Marekvs.Abstractions.Rdb;
using Marekvs.Abstractions.Records;
using Marekvs.Abstractions.Storage;
using Marekvs.Storage.Engine.Causality;
using Marekvs.Storage.Engine.Export;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine;

/// <summary>All keys as they were at one moment. They are read from the store, past memory and its locks.</summary>
public sealed class KeyspaceSnapshot : IDisposable
{
    /// <summary>After so many rows the reader hears something, even if they have made no key yet.</summary>
    private const int RowsInSilenceMax = 100_000;

    private readonly KeyTypeCatalog _types;
    private readonly TimeProvider _time;
    private readonly int[] _spaces;
    private readonly (long Keys, long KeysWithDeadline)[] _sizes;
    private readonly Dictionary<byte[], CellEnding> _doubts = new(BytesComparer.Instance);
    private readonly Dictionary<string, long> _leftOut = [];

    /// <summary>Takes what the store does not know of the moment; all shards are entered.</summary>
    internal KeyspaceSnapshot(KeyspaceData data, CausalContext context, TimeProvider time)
    {
        (_types, _time, _spaces, Passed) = (data.Types, time, data.Databases.Spaces, context.Times.Read().Passed);
        _sizes = Array.ConvertAll(_spaces, space => context.Presence.Count(data, space));
        foreach ((KeyEntry entry, _) in data.Tombstones.All())
        {
            if (entry is { HasDoubtedDeadline: true, IsDropped: false })
            {
                _doubts[entry.Name] = entry.Doubt!;
            }
        }
    }

    /// <summary>Keys written.</summary>
    public long Keys { get; private set; }

    /// <summary>Keys that were not, by the name of their type: it has no RDB form.</summary>
    public IReadOnlyDictionary<string, long> LeftOut => _leftOut;

    /// <summary>Keys with deadlines up to here are not in it.</summary>
    internal long Passed { get; }

    /// <summary>The records of the store, once it has all of the moment.</summary>
    internal IStoreScan? Rows { get; set; }

    /// <summary>Writes all keys, once.</summary>
    /// <param name="file">Receives them.</param>
    /// <param name="openScratch">Makes a file in which one large collection at a time is laid aside.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="StorageException">The store failed.</exception>
    /// <exception cref="IOException">One of the files did.</exception>
    public void WriteTo(RdbFileWriter file, Func<FileStream> openScratch, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(file);
        foreach ((int database, (long keys, long keysWithDeadline)) in _sizes.Index().Where(size => size.Item.Keys > 0))
        {
            file.WriteSize(database, keys, keysWithDeadline);
        }

        using var records = new SnapshotRecords(openScratch);
        var call = new SnapshotCall(_types, records, _time);
        for (long rows = 0; Rows!.MoveNext();)
        {
            cancellation.ThrowIfCancellationRequested();
            ReadOnlySpan<byte> name = StorageKeys.NameIn(Rows.Key, out ReadOnlySpan<byte> suffix);
            if (rows == 0 || !name.SequenceEqual(call.Name))
            {
                Write(call, file);
                byte[] next = name.ToArray();
                call.Begin(next, _doubts.GetValueOrDefault(next));
            }

            if (suffix.IsEmpty)
            {
                ElementBundle.Read(Rows.Value).ForEach(element => call.Add(element.Suffix, element.State));
            }
            else
            {
                call.Add(suffix, RecordState.Read(Rows.Value));
            }

            if (++rows % RowsInSilenceMax == 0)
            {
                file.KeepAlive();
            }
        }

        Write(call, file);
    }

    /// <summary>Lets the store forget the moment.</summary>
    public void Dispose() => Rows?.Dispose();

    private void Write(SnapshotCall call, RdbFileWriter file)
    {
        Key key = call.Key;
        int database = Array.IndexOf(_spaces, StoredName.SpaceOf(call.Name));
        if (key.Type is not { } type || key.Deadline <= Passed || database < 0)
        {
            return;
        }

        if (type.Rdb is null)
        {
            _leftOut[type.Name] = _leftOut.GetValueOrDefault(type.Name) + 1;
            return;
        }

        file.WriteKey(database, key);
        Keys++;
    }
}
