using Marekvs.Abstractions.Resp;

namespace Marekvs.Abstractions.Commands;

/// <summary>Computes the reply of a command on the thread pool, without any lock. See <see cref="CommandCall.ReplyLater"/>.</summary>
/// <param name="reply">Receives one whole reply. A <see cref="Hosting.QueryException"/> replaces it with that error.</param>
/// <param name="cancellation">Cancelled when the client disconnects, is killed or is unblocked.</param>
public delegate Task LongRead(RespWriter reply, CancellationToken cancellation);
