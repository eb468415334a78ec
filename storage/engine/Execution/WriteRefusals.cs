using System.Text;
using Marekvs.Abstractions.Resp;
using Marekvs.Storage.Engine.Journal;
using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Execution;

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

    /// <summary>An error with its code; empty when they may.</summary>
    /// <param name="onlyDeletes">Whether all that is written is to delete whole keys: that may take the last
    /// room.</param>
    /// <param name="ticket">Who asks; null for any client.</param>
    public ReadOnlySpan<byte> Find(bool onlyDeletes, CallTicket? ticket = null) =>
        _isReadOnly && ticket is null or { IsOfMaster: false, Reservation: null } ? RespErrors.ReadOnly
        : loads.IsUnderWay ? RespErrors.Loading
        : journal.IsWritable || (onlyDeletes && !journal.HasFailed) ? Volatile.Read(ref _reason)
        : journal.Refusal;

    /// <summary>Refuses writes of clients from now on, or no longer.</summary>
    /// <param name="reason">An error with its code, or null.</param>
    public void Set(string? reason) =>
        Volatile.Write(ref _reason, reason is null ? null : Encoding.UTF8.GetBytes(reason));
}
