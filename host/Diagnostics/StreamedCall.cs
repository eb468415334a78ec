using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Services;
using Marekvs.Storage.Engine;

namespace Marekvs.Host.Diagnostics;

/// <summary>A call whose reply comes in parts: it is booked when the size of all is known.</summary>
internal sealed class StreamedCall(Caller caller, CommandSpec command, KeptArguments args, long ticks)
{
    /// <summary>The parts so far.</summary>
    public long ReplyBytes { get; set; }

    public void BookIn(CallAccounts accounts) => accounts.Book(caller, command, args.Value, ticks, ReplyBytes);
}
