using Marekvs.Abstractions.Commands;
using Marekvs.Host.Resp;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Connections;

/// <summary>Prefetches the keys of a pipeline a few commands ahead of the one that runs. The commands are taken to be like the last;
/// a wrong guess costs only time.</summary>
internal ref struct PipelineLookahead
{
    private KeysAhead _keys;
    private int _keyAt;

    // Where the commands end that were looked at; 0 before the first.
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
        int steps = 1;
        if (end > _end)
        {
            if (end == received.Length)
            {
                return default;
            }

            bool writes = session.LastCommand?.Spec is { } last && (last.Has(CommandFlags.Write) || last.Has(CommandFlags.RunsCommands));
            _keys = writes ? keyspace.LookAheadOfWrites() : keyspace.LookAhead();
            (_keyAt, _end) = (PipelineKeys.KeyAt(session), start < 0 ? end : start);
            steps = start < 0 ? KeysAhead.Distance : KeysAhead.Distance + 1;
        }

        for (; steps > 0; steps--)
        {
            if (RespReader.TryPeek(received, ref _end, out ReadOnlySpan<byte> key, _keyAt) && received.Overlaps(key, out int offset))
            {
                _keys.Add(key, offset);
            }
            else
            {
                _keys.Skip();
            }
        }

        return start < 0 ? default : _keys.Fetched;
    }
}
