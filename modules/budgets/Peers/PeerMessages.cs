using System.Text;
using Marekvs.Abstractions;
using Marekvs.Abstractions.Cluster;
using Marekvs.Abstractions.Crdt;
using Marekvs.Modules.Budgets.Records;

namespace Marekvs.Modules.Budgets.Peers;

/// <summary>The numbers reach the wire.</summary>
internal enum MessageKind : byte
{
    Survey = 1,
    Transfer = 2,
    Command = 3,
}

/// <summary>A peer's answer.</summary>
/// <param name="Body">Null if there is none.</param>
/// <param name="Error">Then, the error for the client.</param>
/// <param name="IsInDoubt">Whether the request may still have had its effect.</param>
internal readonly record struct Answer(byte[]? Body, string Error, bool IsInDoubt = false);

/// <summary>
/// The envelopes of requests and answers.
/// <code>
/// request   kind u8 | database varint | key, with its length | body
/// answer    0 | body,   or   1 | the error of a request that had no effect
/// </code>
/// </summary>
internal static class PeerMessages
{
    public static async Task<Answer> AskAsync(this IPeerChannel peers, ushort node, MessageKind kind, BudgetKey key, byte[] body)
    {
        var request = new RecordWriter();
        request.WriteByte((byte)kind);
        request.WriteNumber(key.Database);
        request.WriteSized(key.Bytes);
        request.WriteBytes(body);
        int milliseconds = Limits.BudgetPeerMillisecondsMax + (kind == MessageKind.Command ? Limits.BudgetWaitMillisecondsMax : 0);
        PeerAnswer answer = await peers.SendAsync(node, request.ToArray(), TimeSpan.FromMilliseconds(milliseconds));
        return answer.Bytes switch
        {
            [0, .. var bytes] => new Answer(bytes, ""),
            [1, .. var error] => new Answer(null, Encoding.UTF8.GetString(error)),
            _ => new Answer(null, BudgetErrors.Unreachable(node), answer.IsInDoubt),
        };
    }

    /// <exception cref="RecordFormatException">The request is invalid.</exception>
    public static (MessageKind Kind, BudgetKey Key, byte[] Body) ReadRequest(byte[] request)
    {
        var reader = new RecordReader(request);
        return ((MessageKind)reader.ReadByte(), new BudgetKey((int)reader.ReadNumber(int.MaxValue), reader.ReadSized()), reader.ReadRest().ToArray());
    }

    public static byte[] Success(byte[] body) => [0, .. body];

    public static byte[] Refusal(string error) => [1, .. Encoding.UTF8.GetBytes(error)];
}
