using System.Text;
using Marekvs.Abstractions.Commands;
using Marekvs.Abstractions.Resp;

namespace Marekvs.Storage.Engine;

/// <summary>Why clients may not write now.</summary>
internal sealed class WriteRefusals(JournalLog journal, StoreLoads loads)
{
    private byte[]? _reason;
    private volatile bool _isReadOnly;

    /// <summary>Whether only the master that is followed may write.</summary>
    public bool IsReadOnly
    {
        get => _isReadOnly;
        set => _isReadOnly = value;
    }

    /// <summary>Whether a command only deletes keys or removes elements, and so may run on a full disk.</summary>
    public static bool FreesSpace(CommandSpec command) => command.OnlyDeletes ||
        ((command.Flags & (CommandFlags.Write | CommandFlags.DenyOom)) == CommandFlags.Write &&
            (command.Keys.FirstUse & command.Keys.RestUse & KeyUse.Delete) != 0);

    /// <summary>An error with its code; empty when they may.</summary>
    /// <param name="freesSpace">See <see cref="FreesSpace"/>.</param>
    /// <param name="ticket">Who asks; null for any client.</param>
    public ReadOnlySpan<byte> Find(bool freesSpace, CallTicket? ticket = null) =>
        _isReadOnly && ticket is null or { IsOfMaster: false, Reservation: null } ? RespErrors.ReadOnly
        : loads.IsUnderWay ? RespErrors.Loading
        : journal.IsWritable || (freesSpace && !journal.HasFailed) ? Volatile.Read(ref _reason)
        : journal.Refusal;

    /// <summary>Refuses writes of clients from now on, or no longer.</summary>
    /// <param name="reason">An error with its code, or null.</param>
    public void Set(string? reason) =>
        Volatile.Write(ref _reason, reason is null ? null : Encoding.UTF8.GetBytes(reason));
}
