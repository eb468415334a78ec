using System.Text;
using Marekvs.Abstractions.Resp;
using Marekvs.Abstractions.Services;
using Marekvs.Modules.Budgets.Records;

namespace Marekvs.Modules.Budgets.Commands;

/// <summary>What a command lacks at this node.</summary>
internal enum Need
{
    Nothing,

    /// <summary>The agreement of all members, for <c>BG.CREATE</c> and <c>BG.RECLAIM</c>.</summary>
    Members,

    /// <summary>To hold this node's account.</summary>
    Account,

    /// <summary>A larger share.</summary>
    Share,

    /// <summary>The node that issued the token.</summary>
    Issuer,
}

/// <summary>The result of trying a command under the key's lock.</summary>
/// <param name="Need">What it lacks.</param>
/// <param name="Reply">The reply, alike in RESP2 and RESP3. With a need, that for a caller who cannot wait.</param>
internal readonly record struct Outcome(Need Need, byte[] Reply)
{
    public static Outcome Ok => new(Need.Nothing, LateReplies.Simple("OK"));

    /// <summary>For <see cref="Need.Issuer"/>.</summary>
    public ushort Issuer { get; private init; }

    /// <summary>Whether the share has become small beside another node's.</summary>
    public bool IsLow { get; init; }

    public static Outcome Integer(long number) => new(Need.Nothing, Encoding.ASCII.GetBytes($":{number}\r\n"));

    /// <summary>An error that keeps the call's writes.</summary>
    public static Outcome Error(string error, Need need = Need.Nothing) => new(need, LateReplies.Error(error));

    public static Outcome At(ushort issuer) =>
        Error($"ERR the token is held by node {issuer}, which a transaction or script cannot ask", Need.Issuer) with { Issuer = issuer };

    public static Outcome Of(Receipt receipt)
    {
        var writer = new RespWriter(capacity: 128);
        writer.Array(3);
        writer.Bulk(receipt.Token.ToText());
        writer.Integer(receipt.Amount);
        writer.Integer(receipt.Token.Deadline);
        return new Outcome(Need.Nothing, writer.Written.ToArray());
    }
}
