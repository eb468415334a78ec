using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Modules.Streams;

/// <summary>What XNACK is asked for: <c>SILENT|FAIL|FATAL IDS count id [id ...] [RETRYCOUNT count] [FORCE]</c>.</summary>
internal struct ReleaseOptions
{
    private const int ModeAt = 3;

    private bool _isSilent;
    private ulong? _deliveries;

    /// <summary>The argument that is the first id.</summary>
    internal int FirstId { get; private set; }

    internal int Ids { get; private set; }

    /// <summary>Whether entries that are not pending become so.</summary>
    internal bool Forces { get; private set; }

    internal static bool TryParse(CommandArgs args, out ReleaseOptions options, out Reply error)
    {
        options = new ReleaseOptions
        {
            _isSilent = args[ModeAt].Is("SILENT"u8),
            _deliveries = args[ModeAt].Is("FATAL"u8) ? PendingEntry.DeliveriesMax : null,
        };
        bool isMode = options._isSilent || options._deliveries is not null || args[ModeAt].Is("FAIL"u8);
        error = isMode ? default : Reply.Error("ERR mode must be SILENT, FAIL, or FATAL"u8);
        for (int i = ModeAt + 1; i < args.Count && !error.IsError; i++)
        {
            error = options.Take(args, ref i);
        }

        error = !error.IsError && options.Ids == 0 ? Reply.Error("ERR syntax error, expected IDS keyword"u8) : error;
        return !error.IsError;
    }

    /// <summary>How often a released entry counts as delivered.</summary>
    internal readonly ulong DeliveriesAfter(ulong before) => _deliveries ?? (_isSilent && before > 0 ? before - 1 : before);

    /// <returns>What is wrong with the option, if anything.</returns>
    private Reply Take(CommandArgs args, scoped ref int i)
    {
        bool hasMore = i + 1 < args.Count;
        if (hasMore && args[i].Is("IDS"u8))
        {
            if (!RedisNumber.TryParseInt64(args[++i], out long count) || count is < 1 or > int.MaxValue)
            {
                return Reply.Error("ERR numids must be a positive integer"u8);
            }

            if (count >= args.Count - i)
            {
                return Reply.Error("ERR number of IDs doesn't match numids"u8);
            }

            (FirstId, Ids) = (i + 1, (int)count);
            i += Ids;
            return default;
        }

        if (hasMore && args[i].Is("RETRYCOUNT"u8))
        {
            bool isNumber = RedisNumber.TryParseInt64(args[++i], out long count);
            _deliveries = (ulong)count;
            return !isNumber ? Reply.Error(RespErrors.NotInteger)
                : count < 0 ? Reply.Error("ERR Invalid RETRYCOUNT value, must be >= 0"u8)
                : default;
        }

        Forces = args[i].Is("FORCE"u8);
        return Forces ? default : Reply.Error((byte[])[.. "ERR Unrecognized XNACK option '"u8, .. args[i], .. "'"u8]);
    }
}
