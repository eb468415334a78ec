using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;

namespace Marekvs.Modules.Diagnostics.Conflicts;

/// <summary>
/// Reads and clears the logs of all connected nodes as one. Only a key's owners find its conflicts, and some only one side finds.
/// <code>
/// request = operation u8 | IDs u64 to the end        answer = a list (see ConflictCodec)
/// </code>
/// </summary>
internal sealed class ClusterConflicts
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly ConflictRecorder _recorder;
    private readonly IPeerChannel _channel;

    public ClusterConflicts(ConflictRecorder recorder, IPeerRequests requests)
    {
        _recorder = recorder;
        _channel = requests.Open("conflicts", request => Task.Run(() => Answer(request)));
    }

    private enum Operation : byte
    {
        Index = 1,
        Read = 2,
        Clear = 3,
    }

    /// <summary>Lists all entries, without their elements and values.</summary>
    public Task<GatheredConflicts> IndexAsync() => AskAsync([_channel.Self, .. _channel.Members], [], Operation.Index, []);

    /// <summary>Reads entries of an index whole.</summary>
    public Task<GatheredConflicts> ReadAsync(GatheredConflicts index, IEnumerable<LoggedConflict> entries) =>
        AskAsync(index.Answered, index.Missing, Operation.Read, entries);

    /// <summary>Removes entries of an index.</summary>
    public Task<GatheredConflicts> ClearAsync(GatheredConflicts index, IEnumerable<LoggedConflict> entries) =>
        AskAsync(index.Answered, index.Missing, Operation.Clear, entries);

    private async Task<GatheredConflicts> AskAsync(ushort[] nodes, ushort[] missing, Operation operation, IEnumerable<LoggedConflict> entries)
    {
        var writer = new RecordWriter();
        writer.WriteByte((byte)operation);
        foreach (LoggedConflict entry in entries)
        {
            writer.WriteUInt64(entry.Id);
        }

        byte[] request = writer.ToArray();
        Dictionary<ulong, LoggedConflict> merged = [];
        bool[] hasAnswered = await Task.WhenAll(nodes.Select(node => AskAsync(node, request, merged))).ConfigureAwait(false);
        ushort[] answered = [.. nodes.Where((_, i) => hasAnswered[i])];
        return new GatheredConflicts(merged, answered, [.. missing.Concat(nodes.Except(answered)).Order()]);
    }

    /// <summary>Merges each answer as it arrives, so that the copies of an entry are not all in memory.</summary>
    private async Task<bool> AskAsync(ushort node, byte[] request, Dictionary<ulong, LoggedConflict> merged)
    {
        byte[]? answer = node == _channel.Self ? Answer(request)
            : _channel.IsConnected(node) ? (await _channel.SendAsync(node, request, Timeout).ConfigureAwait(false)).Bytes
            : null;
        try
        {
            lock (merged)
            {
                foreach (LoggedConflict entry in answer is null ? [] : ConflictCodec.Decode(answer))
                {
                    merged[entry.Id] = merged.TryGetValue(entry.Id, out LoggedConflict? other) ? LoggedConflict.Merge(other, entry) : entry;
                }
            }

            return answer is not null;
        }
        catch (RecordFormatException)
        {
            return false;
        }
    }

    private byte[]? Answer(byte[] request)
    {
        if (!_recorder.IsLoaded || request.Length % sizeof(ulong) != 1)
        {
            return null;
        }

        List<ulong> ids = [];
        for (var reader = new RecordReader(request.AsSpan(1)); reader.Remaining > 0;)
        {
            ids.Add(reader.ReadUInt64());
        }

        switch ((Operation)request[0])
        {
            case Operation.Index:
                return ConflictCodec.Encode(_recorder.Log.ToList().Select(static entry => entry with { Element = null, Value = null }));
            case Operation.Read:
                return ConflictCodec.Encode(ids.Select(_recorder.Log.Find).OfType<LoggedConflict>());
            case Operation.Clear:
                ids.ForEach(_recorder.Log.Clear);
                _recorder.File.Save(isUrgent: true);
                return ConflictCodec.Encode([]);
            default:
                return null;
        }
    }
}

/// <summary>The merged answers of the nodes.</summary>
/// <param name="Entries">By ID.</param>
/// <param name="Answered">The nodes that have answered.</param>
/// <param name="Missing">The members that have not.</param>
internal sealed record GatheredConflicts(Dictionary<ulong, LoggedConflict> Entries, ushort[] Answered, ushort[] Missing);
