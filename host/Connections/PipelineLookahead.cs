using System.Runtime.CompilerServices;
using Marekvs.Abstractions.Commands;
using Marekvs.Host.Resp;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Connections;

/// <summary>Prefetches the keys of a pipeline in batches, and keeps their hashes for the commands. The commands are taken to be like
/// the last; a wrong guess costs only time.</summary>
internal ref struct PipelineLookahead
{
    private HashedKeys _keys;
    private int _next;

    // Where the commands end that were looked at.
    private int _end;

    /// <summary>Called before each command.</summary>
    /// <param name="keyspace">Has the keys.</param>
    /// <param name="session">Who sent it.</param>
    /// <param name="received">The input.</param>
    /// <param name="start">Where the command begins, if it lies there whole; otherwise -1.</param>
    /// <param name="end">Where it ends.</param>
    /// <returns>Its key, if that has been hashed.</returns>
    public HashedKey Advance(Keyspace keyspace, Session session, ReadOnlySpan<byte> received, int start, int end)
    {
        if (end > _end && end < received.Length)
        {
            Fetch(keyspace, session, received, start < 0 ? end : start);
        }

        return start >= 0 && end <= _end && _next < KeysAhead.Together ? _keys[_next++] : default;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Fetch(Keyspace keyspace, Session session, ReadOnlySpan<byte> received, int from)
    {
        bool writes = session.LastCommand?.Spec is { } last && (last.Has(CommandFlags.Write) || last.Has(CommandFlags.RunsCommands));
        KeysAhead keys = writes ? keyspace.LookAheadOfWrites() : keyspace.LookAhead();
        int keyAt = PipelineKeys.KeyAt(session);
        (_end, _next) = (from, 0);
        for (int i = 0; i < KeysAhead.Together && RespReader.TryPeek(received, ref _end, out ReadOnlySpan<byte> key, keyAt); i++)
        {
            _keys[i] = received.Overlaps(key, out int offset) ? new HashedKey(offset, keys.Add(key)) : default;
        }

        keys.Fetch();
    }

    [InlineArray(KeysAhead.Together)]
    private struct HashedKeys
    {
        private HashedKey _first;
    }
}
