using Marekvs.Storage.Engine.Resident;

namespace Marekvs.Storage.Engine.Execution;

/// <summary>An expired key that a call deletes in steps before its handler runs again: see <see cref="ExpiredCounters"/>.</summary>
internal sealed class ExpiredKey(CallTicket ticket, byte[] name) : ICallObstacle
{
    public byte[] Name => name;

    /// <summary>The suffix of the next element; null when the key is done.</summary>
    public byte[]? Next { get; set; } = [];

    public byte[]? Refusal => null;

    public void Park(IKeyWaiter call)
    {
        // Each step is subject to backpressure.
        ticket.HasWaitedForMemory = ticket.HasWaitedForPeers = false;
        ticket.ExpiredKey = Next is null ? null : this;
        call.Park();
        call.Resume();
    }
}
